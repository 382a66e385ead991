// The list of a customer's events in the portal, and the deliveries of each.
import {
  html,
  useApi,
  useList,
  useInterval,
  useMemo,
  useParams,
  plural,
  query,
  ApiText,
  Link,
  Text,
  Time,
  TimeUntil,
} from '../kit.js';
import {
  ActionButton,
  Badge,
  Empty,
  ErrorNote,
  Loaded,
  Modal,
  NoMatches,
  Panel,
  TimeRange,
  timeFilter,
  Warnings,
} from '../components/parts.js';
import {StoredSince} from '../lists/stored-since.js';
import {confirmedRequest} from '../components/ask-first.js';
import {Json} from '../components/code.js';
import {Table} from '../lists/table.js';
import {Excerpt, bestFirst} from '../lists/excerpt.js';
import {TextFilter, useFilterInputs} from '../lists/text-filter.js';
import {DeliveryFilters} from '../pages/events/event-filters.js';
import {Outcome, outcomeOf} from '../pages/events/event-outcome.js';
import {resendResult} from '../pages/attempts/attempt.js';
import {useCurrentEvents} from '../pages/search/current-events.js';
import {useEventSearch} from '../pages/search/event-search.js';
import {outcomes, skipReason, willResend} from '../text/words.js';
import {mergeFound, searchesFor} from './portal-search.js';

const noFilter = {q: '', event: '', event_id: '', status: '', webhook: '', range: '', since: '', until: ''};
const heads = [
  ['Event', 290],
  ['Payload', 0],
  ['Deliveries', 190],
  ['Time', 130],
];

export function PortalEvents() {
  const [params, setParams] = useParams();
  const inputs = useFilterInputs();
  const text = (params.q ?? params.event_id ?? '').trim();

  const {data: own = [], reload} = useApi('/api/webhooks', {allPages: true});
  useInterval(10000, reload); // their states say what deliveries wait for
  const webhooks = Object.fromEntries(own.map(w => [w.id, w]));

  const open = (e, options) => setParams({open: e.id}, options);
  const row = (e, props) =>
    html`<${Row} key=${e.id} e=${e} text=${text} webhooks=${webhooks} props=${props}
      onOpen=${() => open(e, {push: true})}/>`;
  const table = list => html`<div class="event-list">
    <${Table} list=${list} heads=${heads} row=${row} openId=${params.open} onStep=${open}/></div>`;
  const drawer = onChange => {
    const close = () => {
      setParams({open: ''});
      onChange(params.open);
    };
    return params.open && html`<${EventDrawer} id=${params.open} webhooks=${webhooks} onClose=${close}/>`;
  };
  const shared = {params, table, drawer, onClear: () => setParams(noFilter)};

  // Other filters make another search, so that it shows no rows of the last one.
  const searchKey = JSON.stringify([text, ...Object.keys(noFilter).map(name => params[name])]);
  return html`<div class="page">
    <div class="head"><div class="grow">
      <h1>Events</h1>
      <p class="sub">The events for your webhooks, ${text ? 'best matches' : 'newest'} first</p></div></div>
    <div class="filters" role="search">
      <${TextFilter} type="search" class="portal-search" label="Order number or event ID" maxlength="128"
        placeholder="Order number or event ID" value=${text} onChange=${q => setParams({q, event_id: ''})}/>
      <${TextFilter} ...${inputs.event} label="Event type" placeholder="Event type" value=${params.event}
        onChange=${event => setParams({event})}/>
      <${DeliveryFilters} params=${params} onChange=${setParams}/>
      <${TimeRange} params=${params} onChange=${setParams}/>
    </div>
    ${text ? html`<${Found} key=${searchKey} text=${text} ...${shared}/>` : html`<${Newest} ...${shared}/>`}
  </div>`;
}

const filterOf = params => ({
  event: params.event,
  summary: params.status,
  webhook_id: params.webhook,
  ...timeFilter(params),
});

function Newest({params, table, drawer, onClear}) {
  const filter = filterOf(params);
  const list = useList('/api/events' + query(filter));
  useInterval(10000, list.reload);

  const empty = () =>
    Object.values(filter).some(Boolean)
      ? html`<${NoMatches} what="events" onClear=${onClear}><${StoredSince} at=${list.storedSince}/></>`
      : html`<${Panel}><${Empty} title="No events yet"><p>Every event for your webhooks appears here.</p></></>`;
  return html`<${Loaded} of=${list}>${() => (list.rows.length === 0 && !list.more ? empty() : table(list))}</>
    ${drawer(list.reload)}`;
}

// Found lists the event whose ID is the text, and the events that have it as a reference.
function Found({text, params, table, drawer, onClear}) {
  // The range of a search stays while it is open, or it would begin again every minute.
  const filter = useMemo(() => filterOf(params), []);
  const [first, second] = searchesFor(text).map(wanted => '/api/events' + query({...filter, ...wanted}));
  const search = useEventSearch(first);
  const byId = useApi(second ?? null);

  const found = useMemo(
    () => bestFirst(mergeFound(search.rows, byId.data ?? []), text),
    [search.rows, byId.data],
  );
  const [rows, reloadEvent] = useCurrentEvents(found);
  const error = search.error ?? byId.error;
  const retry = search.error ? search.searchFurther : byId.reload;
  const isSearching = search.isSearching || (Boolean(second) && byId.loading);
  const isComplete = search.isComplete && !isSearching && !error;
  const hasNone = isComplete && rows.length === 0 && !search.warnings;

  const back = search.searchedSince && html`back to <${Time} exact at=${search.searchedSince}/>`;
  const progress = () => {
    if (isSearching) return html`Searching … ${back}`;
    if (isComplete) return plural(rows.length, 'event') + ' found';
    return back && html`Searched ${back}`;
  };
  return html`<${Warnings} all=${search.warnings}/>
    ${error && html`<${ErrorNote} error=${error} retry=${retry}/>`}
    ${rows.length > 0 && table({rows})}
    <div class=${hasNone ? 'unseen' : 'progress'}><span class="soft" role="status">${progress()}</span>
      ${
        search.cursor &&
        !error &&
        html`<button class="plain" aria-disabled=${isSearching} onClick=${() => isSearching || search.searchFurther()}>
          Search further</button>`
      }</div>
    ${
      hasNone &&
      html`<${NoMatches} what="events" onClear=${onClear}>
        <p>Enter the whole number or ID. An event that hasn’t been sent yet may be found only by its ID.</p>
        <${StoredSince} at=${search.storedSince}/></>`
    }
    ${drawer(reloadEvent)}`;
}

const Row = ({e, text, webhooks, props, onOpen}) => html`<tr ...${props} onClick=${onOpen}>
  <td><button class="plain" aria-haspopup="dialog"><${Text}>${e.event}</></button>
    <div class="soft small mono clip">${e.id}</div></td>
  <td>${(e.data || e.sent_body || e.erased_at) && html`<${Excerpt} e=${e} text=${text}/>`}</td>
  <td><${Outcome} of=${outcomeOf(e, webhooks)}/></td>
  <td><${Time} at=${e.accepted_at}/></td></tr>`;

function EventDrawer({id, webhooks, onClose}) {
  const found = useApi('/api/events' + query({event_id: id}));
  useInterval(2000, found.reload);

  const e = found.data?.[0];
  const delivery = d =>
    html`<${Delivery} key=${d.id} e=${e} d=${d} webhook=${webhooks[d.webhook_id]} onChange=${found.reload}/>`;
  const noData = e?.erased_at
    ? 'Erased. The event can’t be sent again.'
    : 'Open the attempts to see what was sent.';
  const details = () => html`
    <dl class="small"><dt>Event ID</dt><dd class="mono"><${Text}>${e.id}</></dd>
      <dt>Time</dt><dd><${Time} exact at=${e.accepted_at}/></dd></dl>
    <div><h3>Deliveries</h3><div class="stack tight">${e.deliveries.map(delivery)}</div></div>
    <div><h3>Payload</h3>${e.data ? html`<${Json} value=${e.data}/>` : html`<p class="soft">${noData}</p>`}</div>`;

  return html`<${Modal} drawer title=${e?.event ?? 'Event'} onClose=${onClose}>
    <${Loaded} of=${found}>${() => (e ? details() : html`<p>This event was not found.</p>`)}</></>`;
}

/**
 * waitOf says what a waiting delivery waits for. action is the label of the button that ends the wait, if a customer
 * can end it.
 * @returns {{reason: string, next?: string, action?: string}}
 */
function waitOf(d, state) {
  const isScheduled = Date.parse(d.next_attempt_at) > Date.now();
  if (state?.summary === 'paused' || state?.summary === 'off') return {reason: state.reason};
  if (state?.name === 'on_hold' || state?.name === 'retry_after')
    return {reason: state.reason, action: 'Try now'};
  if (isScheduled && d.status === 'retrying')
    return {reason: 'The last attempt failed.', next: 'Next attempt', action: 'Try now'};
  if (isScheduled) return {reason: 'The sender delays this event.', next: 'It is due'};
  return {reason: state?.reason || 'It waits for its turn, or is being sent right now.'};
}

function Delivery({e, d, webhook, onChange}) {
  const name = webhook?.name ?? 'Webhook';
  const wait = outcomes[d.status] === outcomes.waiting && waitOf(d, webhook?.state);
  const canResend = !e.erased_at && d.status !== 'cancelled'; // only the sender can resend what it has skipped
  const action = wait ? wait.action : canResend && 'Resend';
  const resend = async () => {
    const event = {event_id: e.id, ordering_key: e.ordering_key ?? undefined};
    const result = await confirmedRequest('POST', `/api/webhooks/${d.webhook_id}/resend`, event);
    onChange();
    return result;
  };
  const [, setParams] = useParams();
  const openNewer = () => setParams({open: d.superseded_by});
  const attempts = `/webhooks/${d.webhook_id}/attempts` + query({event_id: e.id});

  return html`<div class="note row spread" role="group" aria-label=${name}>
    <div><div class="row"><b><${Text}>${name}</></b><${Badge} is=${d.status}/></div>
      <div class="row small"><${Link} href=${attempts}>View attempts</>
        ${skipReason(d, e)}
        ${d.superseded_by && html`<button class="plain" onClick=${openNewer}>View the newer event</button>`}
        ${d.response_code && html`<span>HTTP ${d.response_code}</span>`}
        ${d.will_resend && html`<span>${willResend}</span>`}
        ${wait && html`<span><${ApiText}>${wait.reason}</></span>`}
        ${wait.next && html`<${TimeUntil} label=${wait.next} at=${d.next_attempt_at}/>`}</div></div>
    ${action && html`<${ActionButton} action=${resend} success=${resendResult}>${action}</>`}</div>`;
}
