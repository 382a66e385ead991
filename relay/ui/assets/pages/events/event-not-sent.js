// The webhooks that an event was not sent to, each with the reason.
import {html, useState, useApi, useDebounced, query, plural, hasRole, Link, Text} from '../../kit.js';
import {ActionButton, Badge, Field, Loaded, Panel} from '../../components/parts.js';
import {confirmedRequest} from '../../components/ask-first.js';

/** The end of the sentence that counts the webhooks with each reason. */
const reasons = {
  switched_off: 'switched off',
  filter_failed: 'whose filter failed',
  filter: 'whose filter skipped it',
  customer_filter: 'for which the filter for customers skipped it',
  channel: 'on other channels',
  event_type: 'that subscribed later',
  hidden_type: 'from which the type is hidden',
  created_later: 'created later',
  customer: 'of other customers',
  unknown: 'for which the reason is not known',
};

// A webhook whose filter has failed is shown with its delivery, unless that is too old to have the error's text.
const withoutDelivery = e =>
  (e.not_sent || []).filter(
    n => !e.deliveries.some(d => d.webhook_id === n.webhook_id && d.error !== 'filter'),
  );

/** hasNotSent reports whether an event names or counts webhooks that did not get it. */
export const hasNotSent = e => withoutDelivery(e).length > 0 || Object.keys(e.not_sent_more || {}).length > 0;

/** @param {{e: any, onChange: () => void}} props */
export function NotSent({e, onChange}) {
  if (!hasNotSent(e)) return null;
  const more = Object.entries(e.not_sent_more).map(
    ([reason, n]) => `${plural(n, 'webhook')} ${reasons[reason]}`,
  );
  return html`<${Panel} title=${e.deliveries.length > 0 ? 'Other webhooks' : 'Webhooks'}><ul class="deliveries">
    ${withoutDelivery(e).map(n => html`<${Row} key=${n.webhook_id} n=${n} e=${e} onChange=${onChange}/>`)}
    ${more.length > 0 && html`<${Search} more=${more} e=${e} onChange=${onChange}/>`}</ul></>`;
}

function Row({n, e, onChange}) {
  const body = {event_id: e.id, ...(e.ordering_key && {ordering_key: e.ordering_key})};
  const send = async () => {
    const result = await confirmedRequest('POST', `/api/webhooks/${n.webhook_id}/resend`, body);
    onChange();
    return result;
  };
  return html`<li class="delivery"><div class="not-sent">
      <${Badge} is=${n.reason === 'filter_failed' ? 'failed' : 'skipped'}/>
      <span class="story"><b><${Link} href=${'/webhooks/' + n.webhook_id}><${Text}>${n.webhook_name}</></></b>
        <span><${Text}>${n.message}</></span></span></div>
    ${
      hasRole('resend') &&
      e.data &&
      !['customer', 'hidden_type'].includes(n.reason) &&
      html`<div class="resend"><${ActionButton} class="mini" action=${send} success="Sending">Resend</></div>`
    }</li>`;
}

// Search counts the webhooks that are not listed, and explains those whose name is entered.
function Search({more, ...props}) {
  const [text, setText] = useState('');
  const settled = useDebounced(text.trim());
  const found = useApi(settled ? '/api/webhooks' + query({text: settled, limit: 5}) : null);
  const rows = all =>
    all.length === 0
      ? html`<p class="soft">No webhooks match.</p>`
      : html`<ul class="found">${all.map(w => html`<${Found} key=${w.id} w=${w} ...${props}/>`)}</ul>`;
  return html`<li class="unlisted stack"><p>Not listed: ${more.join(', ')}.</p>
    <${Field} label="Ask about a webhook">
      <input type="search" placeholder="Name or URL" value=${text} onInput=${e => setText(e.target.value)}/></>
    ${settled && html`<${Loaded} of=${found}>${rows}</>`}</li>`;
}

function Found({w, e, onChange}) {
  const asked = useApi(
    '/api/events/' + encodeURIComponent(e.id) + query({ordering_key: e.ordering_key, webhook_id: w.id}),
  );
  if (e.deliveries.some(d => d.webhook_id === w.id))
    return html`<li class="soft"><${Text}>${w.name}</> is among the deliveries above.</li>`;
  return asked.data?.not_sent.map(n => html`<${Row} n=${n} e=${e} onChange=${onChange}/>`);
}
