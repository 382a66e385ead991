// The page of an event: what became of it at each webhook, its payload and its details.
import {
  html,
  useEffect,
  useRef,
  useApi,
  useWebhooks,
  useInterval,
  useParams,
  query,
  eventAddress,
  hasRole,
  setTitle,
  tenantHint,
  Link,
  Text,
  ApiText,
  Time,
} from '../../kit.js';
import {Panel, Loaded, Empty} from '../../components/parts.js';
import {Json} from '../../components/code.js';
import {Delivery} from './event-delivery.js';
import {NotSent, hasNotSent} from './event-not-sent.js';
import {capitalized} from '../../text/words.js';
import {searchPath} from '../search/search.js';

/** @param {{id: string}} props */
export function EventPage({id}) {
  const [params] = useParams();
  const event = useApi('/api/events/' + encodeURIComponent(id) + query({ordering_key: params.ordering_key}));
  const webhooks = useWebhooks(event.data?.deliveries.map(d => d.webhook_id));
  const isWaiting = event.data?.deliveries.some(d => d.waiting || d.will_resend);
  useInterval(isWaiting ? 2000 : 5000, event.reload, Boolean(event.data));
  const type = event.data?.event;
  useEffect(() => {
    if (type) setTitle(type);
  }, [type]);
  return html`<div class="page">
    <div><p class="crumbs"><${Link} href="/webhooks/events">Events</> /</p>
      <h1><${Text}>${type || 'Event'}</></h1>
      <p class="soft small"><span class="mono wrap"><${Text}>${id}</></span>
        ${event.data && html` · received <${Time} at=${event.data.accepted_at}/>`}
        ${event.data?.erased_at && html` · <span class="tag">Erased</span>`}</p></div>
    ${
      event.error?.code === 'not_found' && !event.data
        ? html`<${NotFound} id=${id} error=${event.error}/>`
        : html`<${Loaded} of=${event}>${e => html`
          <${Deliveries} e=${e} webhooks=${webhooks} onChange=${event.reload}/>
          <${NotSent} e=${e} onChange=${event.reload}/>
          <${Payload} e=${e}/>
          <${Details} e=${e}/>`}</>`
    }
  </div>`;
}

const NotFound = ({id, error}) => html`<${Panel}><${Empty} title="Event not found">
  <p>No stored event has the ID “<${Text}>${id}</>”. ${tenantHint()}</p>
  <p class="soft"><${ApiText}>${capitalized(error.message) + '.'}</></p>
  <${Link} class="button" href=${searchPath + query({text: id})}>Search payloads for it</></></>`;

const worstFirst = ['dead', 'retrying', 'pending', 'succeeded', 'filtered', 'superseded', 'cancelled'];

function Deliveries({e, webhooks, onChange}) {
  const hasPlugins = Object.values(webhooks).some(w => w?.plugins.length > 0);
  const {data: uploaded} = useApi(hasPlugins && hasRole('manage') ? '/api/plugins' : null, {allPages: true});

  // A delivery keeps its place when its status changes.
  const ranks = useRef(/** @type {Record<string, number>} */ ({})).current;
  for (const d of e.deliveries) ranks[d.id] ??= worstFirst.indexOf(d.status);
  const deliveries = e.deliveries.toSorted((a, b) => ranks[a.id] - ranks[b.id]);
  if (deliveries.length === 0 && hasNotSent(e)) return null;
  if (deliveries.length === 0)
    return html`<${Panel} title="Deliveries"><${Empty} title="Skipped">
      <p>None of the webhooks that exist today was subscribed to this type when the event arrived.</p></></>`;
  return html`<${Panel} title="Deliveries"><ul class="deliveries">${deliveries.map(
    d => html`
    <${Delivery} key=${d.id} d=${d} e=${e} webhook=${webhooks[d.webhook_id]} uploaded=${uploaded}
      onChange=${onChange}/>`,
  )}</ul></>`;
}

const Payload = ({e}) =>
  html`<${Panel} title="Payload">${
    e.data
      ? html`<${Json} value=${e.data}/>`
      : html`<p class="soft">
        ${e.erased_at ? html`Erased on <${Time} exact at=${e.erased_at}/>.` : 'Removed to free disk space.'}
        ${' '}The event can’t be sent again.</p>`
  }</>`;

const Details = ({e}) => html`<${Panel} title="Details"><dl>
  <dt>Received</dt><dd><${Time} exact at=${e.accepted_at}/></dd>
  <dt>Created</dt><dd><${Time} exact at=${e.created_at}/></dd>
  ${e.customer && html`<dt>Customer</dt><dd><${Text}>${e.customer}</></dd>`}
  ${
    e.response_to &&
    html`<dt>Response to</dt>
      <dd><${Link} class="mono" href=${eventAddress(e.response_to, e.ordering_key)}>
        <${Text}>${e.response_to}</></></dd>`
  }
  ${e.ordering_key && html`<dt>Ordering key</dt><dd><${Text}>${e.ordering_key}</></dd>`}
  ${
    e.channels.length > 0 &&
    html`<dt>Channels</dt>
    <dd>${e.channels.map(c => html`<span class="tag"><${Text}>${c}</></span> `)}</dd>`
  }
</dl></>`;
