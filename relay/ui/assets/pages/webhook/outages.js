// @ts-check
// Deliveries that failed while a receiver was unavailable, and what can be done about them.
import {html, hasRole, plural, Link, Time} from '../../kit.js';
import {ResendButton} from '../resend/resend.js';

/**
 * @typedef {{webhook_id: string, webhook_name: string, deliveries: number, at_least: boolean, since: string,
 *   until: string, auto_replay: boolean, automatic: number}} Outage
 */

/**
 * OutageText says what failed, and when.
 * @param {{outage: Outage}} props
 */
export function OutageText({outage: o}) {
  const when =
    o.since === o.until
      ? html`on <${Time} exact at=${o.since}/>`
      : html`between <${Time} exact at=${o.since}/> and <${Time} exact at=${o.until}/>`;
  return html`<b>${o.at_least && 'At least '}${plural(o.deliveries, 'delivery', 'deliveries')}</b>
    ${html` failed ${when} because the receiver was unavailable.`}
    ${!o.auto_replay && ' Automatic resending after an outage is off.'}
    ${o.automatic === o.deliveries && ' They are resent when it works again.'}`;
}

/** @param {{outage: Outage}} props */
export function OutageActions({outage: o}) {
  const canImprove = hasRole('manage') && !o.auto_replay;
  const retries = `/webhooks/${o.webhook_id}/settings#retries`;
  return html`${canImprove && html`<${Link} class="button mini" href=${retries}>Change retries</>`}
    <${ResendButton} class="mini" id=${o.webhook_id} selection=${{only: 'failed', since: o.since}}/>`;
}
