// The list of a customer's events in the portal, and the deliveries of each.
import {html, useApi, useList, useInterval, useParams, query, Link, Text, Time, TimeUntil} from '../kit.js';
import {
  ActionButton,
  Badge,
  Empty,
  Loaded,
  Modal,
  NoMatches,
  Panel,
  TimeRange,
  timeFilter,
} from '../components/parts.js';
import {confirmedRequest} from '../components/ask-first.js';
import {Json} from '../components/code.js';
import {Table} from '../lists/table.js';
import {Excerpt} from '../lists/excerpt.js';
import {TextFilter, useFilterInputs} from '../lists/text-filter.js';
import {Outcome, outcomeOf} from '../pages/events/event-outcome.js';
import {resendResult} from '../pages/attempts/attempt.js';
import {skipReasons} from '../text/words.js';

const noFilter = {event: '', event_id: '', range: '', since: '', until: ''};
const heads = [
  ['Event', 290],
  ['Payload', 0],
  ['Deliveries', 190],
  ['Time', 130],
];

export function PortalEvents() {
  const [params, setParams] = useParams();
  const inputs = useFilterInputs();
  const filter = {event: params.event, event_id: params.event_id, ...timeFilter(params)};
  const list = useList('/api/events' + query(filter));
  useInterval(10000, list.reload);

  const {data: own = []} = useApi('/api/webhooks', {allPages: true});
  const webhooks = Object.fromEntries(own.map(w => [w.id, w]));

  const open = (e, options) => setParams({open: e.id}, options);
  const close = () => {
    setParams({open: ''});
    list.reload();
  };
  const row = (e, props) =>
    html`<${Row} key=${e.id} e=${e} webhooks=${webhooks} props=${props} onOpen=${() => open(e, {push: true})}/>`;
  const table = () =>
    html`<div class="event-list">
    <${Table} list=${list} heads=${heads} row=${row} openId=${params.open} onStep=${open}/></div>`;
  const empty = () =>
    Object.values(filter).some(Boolean)
      ? html`<${NoMatches} what="events" onClear=${() => setParams(noFilter)}/>`
      : html`<${Panel}><${Empty} title="No events yet"><p>Every event for your webhooks appears here.</p></></>`;

  return html`<div class="page">
    <div class="head"><div class="grow"><p class="crumbs"><${Link} href="/webhooks">Webhooks</> /</p>
      <h1>Events</h1><p class="sub">The events for your webhooks, newest first</p></div></div>
    <div class="filters" role="search">
      <${TextFilter} ...${inputs.event} label="Event type" placeholder="Event type" value=${params.event}
        onChange=${event => setParams({event})}/>
      <${TextFilter} label="Event ID" placeholder="Event ID" maxlength="128" value=${params.event_id}
        onChange=${event_id => setParams({event_id})}/>
      <${TimeRange} params=${params} onChange=${setParams}/>
    </div>
    <${Loaded} of=${list}>${() => (list.rows.length === 0 && !list.more ? empty() : table())}</>
    ${params.open && html`<${EventDrawer} id=${params.open} webhooks=${webhooks} onClose=${close}/>`}
  </div>`;
}

const Row = ({e, webhooks, props, onOpen}) => html`<tr ...${props} onClick=${onOpen}>
  <td><button class="plain" aria-haspopup="dialog"><${Text}>${e.event}</></button>
    <div class="soft small mono clip">${e.id}</div></td>
  <td>${e.data && html`<${Excerpt} e=${e} text=""/>`}</td>
  <td><${Outcome} of=${outcomeOf(e, webhooks)}/></td>
  <td><${Time} at=${e.accepted_at}/></td></tr>`;

function EventDrawer({id, webhooks, onClose}) {
  const found = useApi('/api/events' + query({event_id: id}));
  useInterval(2000, found.reload);

  const e = found.data?.[0];
  const delivery = d =>
    html`<${Delivery} key=${d.id} e=${e} d=${d} name=${webhooks[d.webhook_id]?.name} onChange=${found.reload}/>`;
  const noData = e?.erased_at ? 'The data was erased.' : 'Open the attempts to see what was sent.';
  const details = () => html`
    <dl class="small"><dt>Event ID</dt><dd class="mono"><${Text}>${e.id}</></dd>
      <dt>Time</dt><dd><${Time} exact at=${e.accepted_at}/></dd></dl>
    <div><h3>Deliveries</h3><div class="stack tight">${e.deliveries.map(delivery)}</div></div>
    <div><h3>Payload</h3>${e.data ? html`<${Json} value=${e.data}/>` : html`<p class="soft">${noData}</p>`}</div>`;

  return html`<${Modal} drawer title=${e?.event ?? 'Event'} onClose=${onClose}>
    <${Loaded} of=${found}>${() => (e ? details() : html`<p>This event was not found.</p>`)}</></>`;
}

function Delivery({e, d, name = 'Webhook', onChange}) {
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
        ${skipReasons[d.status]}
        ${d.superseded_by && html`<button class="plain" onClick=${openNewer}>View the newer event</button>`}
        ${d.response_code && html`<span>HTTP ${d.response_code}</span>`}
        ${d.next_attempt_at && html`<span>Next attempt <${TimeUntil} at=${d.next_attempt_at}/></span>`}</div></div>
    ${!e.erased_at && html`<${ActionButton} action=${resend} success=${resendResult}>Resend</>`}</div>`;
}
