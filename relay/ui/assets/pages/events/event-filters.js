// @ts-check
// The filters that the lists of events in the admin UI and in the portal share.
import {html, useWebhooks, visibleText} from '../../kit.js';
import {Select} from '../../components/parts.js';

const statuses = [
  ['', 'All events'],
  ['failed', 'Failed'],
  ['waiting', 'Waiting'],
  ['delivered', 'Delivered'],
  ['skipped', 'Skipped'],
];

/**
 * DeliveryFilters selects events by what became of them. The webhook comes from a link, and can only be removed.
 * @param {{params: Record<string, string>, onChange: (changes: object) => void}} props
 */
export function DeliveryFilters({params: {status = '', webhook}, onChange}) {
  const name = useWebhooks(webhook ? [encodeURIComponent(webhook)] : [])[webhook]?.name ?? 'One webhook';
  const webhooks = [
    ['', 'All webhooks'],
    [webhook, visibleText(name)],
  ];

  return html`<${Select} aria-label="Delivery status" value=${status} options=${statuses}
      onChange=${status => onChange({status})}/>
    ${
      webhook &&
      html`<${Select} class="one-webhook" aria-label="Webhook" value=${webhook} options=${webhooks}
        onChange=${webhook => onChange({webhook})}/>`
    }`;
}
