// The list of events, updated live, with what became of each.
import {
  html,
  useState,
  useDebounced,
  useInterval,
  useLiveList,
  useEventTypes,
  useWebhooks,
  useParams,
  query,
  hasRole,
  eventAddress,
  Link,
  Text,
  Time,
  navigate,
  curlCommand,
} from '../../kit.js';
import {Panel, Empty, NoMatches, Loaded, TimeRange, timeFilter} from '../../components/parts.js';
import {Code} from '../../components/code.js';
import {Table, LiveControl} from '../../lists/table.js';
import {StoredSince} from '../../lists/stored-since.js';
import {TextFilter, useFilterInputs} from '../../lists/text-filter.js';
import {idOf, withAttempt} from '../../lists/live-rows.js';
import {DeliveryFilters} from './event-filters.js';
import {Outcome, outcomeOf, webhookIds} from './event-outcome.js';
import {Excerpt, containsText} from '../../lists/excerpt.js';
import {EraseDialog, MissingReferences, otherWarnings} from './references.js';
import {outcomes} from '../../text/words.js';

const noFilter = {
  event: '',
  status: '',
  webhook: '',
  customer: '',
  ref: '',
  text: '',
  range: '',
  since: '',
  until: '',
};
const heads = [
  ['Event', 250],
  ['Payload', 0],
  ['Webhooks', 260],
  ['Received', 140],
];

// A new event has no deliveries yet.
const isWaiting = ({matched, deliveries = []}) =>
  deliveries.length < Math.min(matched, 100) || deliveries.some(d => outcomes[d.status] === outcomes.waiting);

export function Events() {
  const [params, setParams] = useParams();
  const text = (useDebounced(params.text) || '').trim();
  const {customer, ref, webhook: webhook_id} = params;
  const [isErasing, setIsErasing] = useState(false);
  const closeDialog = () => setIsErasing(false);

  const summary = params.status;

  const filter = {event: params.event, summary, webhook_id, customer, ref, text, ...timeFilter(params)};
  // The stream can't tell which new events match these filters.
  const isLive = !summary && !webhook_id && !ref && !filter.until;
  const inputs = useFilterInputs();
  const list = useLiveList({
    path: '/api/events' + query(filter),
    stream: isLive ? {event: params.event} : null,
    matches: (/** @type {any} */ e) => (!customer || e.customer === customer) && containsText(e, text),
    update: withAttempt,
  });
  const webhooks = useWebhooks(webhookIds(list.rows));

  // A replaced, skipped or erased event has no attempt, so the stream doesn't tell that it has stopped waiting.
  useInterval(5000, list.reload, isLive ? Boolean(list.rows?.some(isWaiting)) : !filter.until);

  const actions = isLive && html`<${LiveControl} list=${list}/>`;
  const row = (e, props) =>
    html`<${Row} key=${idOf(e)} e=${e} text=${text || ref || ''} webhooks=${webhooks} props=${props}/>`;
  const empty = () =>
    Object.values(filter).some(Boolean)
      ? html`<${NoMatches} what="events" onClear=${() => setParams(noFilter)}>
        <${StoredSince} at=${list.storedSince}/></>`
      : html`<${FirstEvent}/>`;
  const table = () =>
    html`<div class="event-list">
    <${Table} list=${list} row=${row} heads=${heads} title="Newest first" actions=${actions}/></div>`;
  return html`<div class="page">
    <div class="head"><div class="grow"><h1>Events</h1>
      <p class="sub">What your shop or application has sent</p></div>
      ${hasRole('manage') && html`<button onClick=${() => setIsErasing(true)}>Erase by reference …</button>`}</div>
    <div class="filters">
      <input type="search" aria-label="Search payloads" placeholder="Search payloads" maxlength="200"
        value=${params.text || ''} onInput=${e => setParams({text: e.target.value})}/>
      <${TextFilter} label="Order ID, e-mail or other reference" placeholder="Reference" maxlength="256" value=${ref}
        onChange=${ref => setParams({ref})}/>
      <${TextFilter} ...${inputs.event} label="Event type" placeholder="Event type" value=${params.event}
        onChange=${event => setParams({event})}/>
      <${TextFilter} label="Customer" placeholder="Customer ID" maxlength="128" value=${customer}
        onChange=${customer => setParams({customer})}/>
      <${DeliveryFilters} params=${params} onChange=${setParams}/>
      <${TimeRange} params=${params} onChange=${setParams}/>
    </div>
    <${MissingReferences} warnings=${list.warnings} onSearch=${() => setParams({ref: '', text: ref})}/>
    <${Loaded} of=${{...list, warnings: otherWarnings(list.warnings)}}>
      ${() => (list.rows.length === 0 && !list.more ? empty() : table())}</>
    ${isErasing && html`<${EraseDialog} reference=${ref} onErased=${list.reload} onClose=${closeDialog}/>`}
  </div>`;
}

function Row({e, text, webhooks, props}) {
  const href = eventAddress(e.id, e.ordering_key);
  return html`<tr ...${props} onClick=${() => navigate(href)}>
    <td><${Link} class="name" href=${href} onClick=${x => x.stopPropagation()}><${Text}>${e.event}</></>
      <div class="soft small mono cut" title=${e.id}><${Text}>${e.id}</></div></td>
    <td><${Excerpt} e=${e} text=${text}/></td>
    <td><${Outcome} of=${outcomeOf(e, webhooks)}/></td>
    <td><${Time} at=${e.accepted_at}/></td></tr>`;
}

function FirstEvent() {
  const [types = []] = useEventTypes({expected: true}),
    [own] = types.filter(t => t.sample && !t.built_in);
  const order = {event: 'order.created', data: {order_id: 'ord_789', total: 99.99}};
  return html`<${Panel}><${Empty} title="No events yet">
  <p>Publish your first event. It appears here immediately, and is sent to every webhook that subscribes to it.</p>
  <${Code}>${curlCommand('/api/events', own ? {event: own.name, data: own.sample} : order)}</></></>`;
}
