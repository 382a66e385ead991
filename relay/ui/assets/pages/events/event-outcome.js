// What became of an event at each webhook: a dot per webhook, and the whole in a few words.
import {html, Text, plural} from '../../kit.js';
import {outcomes} from '../../text/words.js';

/**
 * @typedef {{id: string, webhook_id: string, status: string, attempts: number, next_attempt_at: string | null,
 *   response_code?: number | null, will_resend?: boolean, dismissed?: boolean,
 *   deleted_webhook?: {name: string}}} Delivery
 * @typedef {{matched: number, deliveries?: Delivery[]}} Event
 * @typedef {{name: string, state?: import('../../text/words.js').State}} Webhook
 * @typedef {{tone: string, label: string}} Dot
 * @typedef {{dots: Dot[], tone: string, text: string}} Outcome
 */

const worstFirst = [outcomes.failed, outcomes.waiting, outcomes.delivered, outcomes.skipped];

/**
 * outcomeOf describes the deliveries of an event. Webhooks are known by id, as useWebhooks returns them.
 * @param {Event} event
 * @param {Record<string, Webhook | null>} webhooks
 * @returns {Outcome}
 */
export function outcomeOf({matched, deliveries = []}, webhooks) {
  const found = deliveries.map(d => ({
    word: outcomes[d.status],
    isDelayed: d.status === 'pending' && Date.parse(d.next_attempt_at) > Date.now(),
    webhook: d.deleted_webhook ? {name: d.deleted_webhook.name + ' (deleted)'} : webhooks[d.webhook_id],
  }));
  // A new event has no deliveries yet, and lists leave out those after the first 100.
  while (found.length < Math.min(matched, 100))
    found.push({word: outcomes.waiting, isDelayed: false, webhook: null});
  if (found.length === 0) return {dots: [], tone: '', text: 'Skipped'};

  found.sort((a, b) => worstFirst.indexOf(a.word) - worstFirst.indexOf(b.word));
  const dots = found.map(({word, webhook}) => ({
    tone: word.tone,
    label: `${webhook?.name ?? 'Webhook'}: ${word.label.toLowerCase()}`,
  }));

  const failed = deliveries.filter(d => outcomes[d.status] === outcomes.failed);
  const allFailed = (/** @type {(d: Delivery) => unknown} */ test) => failed.length > 0 && failed.every(test);
  const next = allFailed(d => d.will_resend)
    ? ', will be resent'
    : allFailed(d => d.dismissed)
      ? ', dismissed'
      : '';
  return {
    dots,
    tone: found[0].word.tone,
    text: describeWorst(found) + next,
  };
}

/**
 * describeWorst names the webhook at which the event has failed or waits, or says how many there are.
 * @param {{word: import('../../text/words.js').Word, isDelayed: boolean, webhook: Webhook | null}[]} sorted
 */
function describeWorst(sorted) {
  const [{word, isDelayed, webhook}] = sorted;
  if (word === outcomes.delivered || word === outcomes.skipped) return word.label;

  const alike = sorted.filter(other => other.word === word).length;
  if (alike > 1) return `${alike} ${word.label.toLowerCase()}`;

  const state = webhook?.state?.summary ?? 'active';
  if (word === outcomes.waiting && state !== 'active') return `${word.label}: ${webhook.name} is ${state}`;
  if (isDelayed) return `${word.label}: not due yet`;
  return webhook && sorted.length > 1 ? `${word.label}: ${webhook.name}` : word.label;
}

/** webhookIds returns the webhooks that some events went to. @param {any[]} [events] */
export const webhookIds = (events = []) => [
  ...new Set(events.flatMap(e => (e.deliveries || []).map(d => d.webhook_id))),
];

const shownDots = 12;

/** Outcome draws the dots and the words. @param {{of: Outcome}} props */
export const Outcome = ({of: {dots, tone, text}}) => html`<span class="outcome">
  <span class="dots" role="img" aria-label=${dots.map(d => d.label).join(', ') || text}>
    ${dots.slice(0, shownDots).map(d => html`<i class=${d.tone} title=${d.label}></i>`)}</span>
  ${dots.length > shownDots && html`<span class="soft small">${plural(dots.length, 'webhook')}</span>`}
  <span class=${'words cut ' + tone}><${Text}>${text}</></span></span>`;
