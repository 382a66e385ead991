// What became of an event at each webhook: a dot per webhook, and the whole in a few words.
import {html, Text, plural} from '../../kit.js';

/**
 * @typedef {{id: string, webhook_id: string, status: string, attempts: number, next_attempt_at: string | null,
 *   response_code?: number | null}} Delivery
 * @typedef {{matched: number, deliveries?: Delivery[]}} Event
 * @typedef {{name: string, state?: {name: string}}} Webhook
 * @typedef {{tone: string, label: string}} Dot
 * @typedef {{dots: Dot[], tone: string, text: string}} Outcome
 */

/** The states of a delivery, worst first. @type {[state: string, tone: string, word: string][]} */
const states = [
  ['dead', 'bad', 'failed'],
  ['retrying', 'warn', 'retrying'],
  ['on_hold', '', 'on hold'],
  ['plugin_stopped', '', 'plugin stopped'],
  ['paused', '', 'paused'],
  ['switched_off', '', 'switched off'],
  ['pending', '', 'waiting'],
  ['cancelled', '', 'cancelled'],
  ['succeeded', 'good', 'delivered'],
  ['filtered', '', 'filtered'],
];
const troubles = ['failed', 'retrying', 'on hold', 'plugin stopped', 'paused', 'switched off', 'cancelled'];

/** The state of an unfinished delivery, by the state of a webhook that sends nothing. */
const heldBy = {
  on_hold: 'on_hold',
  retry_after: 'on_hold',
  login_needed: 'on_hold',
  plugin_stopped: 'plugin_stopped',
  paused: 'paused',
  all_paused: 'paused',
  switched_off: 'switched_off',
};

/**
 * outcomeOf describes the deliveries of an event. Webhooks are known by id, as useWebhooks returns them.
 * @param {Event} event
 * @param {Record<string, Webhook | null>} webhooks
 * @returns {Outcome}
 */
export function outcomeOf({matched, deliveries = []}, webhooks) {
  const found = deliveries.map(d => {
    const webhook = webhooks[d.webhook_id];
    const isOpen = d.status === 'pending' || d.status === 'retrying';
    return {state: (isOpen && heldBy[webhook?.state?.name]) || d.status, name: webhook?.name ?? ''};
  });
  // A new event has no deliveries yet, and lists leave out those after the first 100.
  const missing = Math.min(matched, 100) - found.length;
  for (let i = 0; i < missing; i++) found.push({state: 'pending', name: ''});
  const groups = states
    .map(([state, tone, word]) => ({
      tone,
      word,
      names: found.filter(f => f.state === state).map(f => f.name),
    }))
    .filter(group => group.names.length > 0);
  if (groups.length === 0) return {dots: [], tone: '', text: 'Not sent'};
  const [{tone, word, names}] = groups;
  // Trouble names the webhook, or says how many of several have it.
  const title = word[0].toUpperCase() + word.slice(1);
  const isNamed = troubles.includes(word) && found.length > 1;
  const text = !isNamed
    ? title
    : names.length > 1
      ? `${names.length} ${word}`
      : names[0]
        ? `${title}: ${names[0]}`
        : title;
  const dots = groups.flatMap(group =>
    group.names.map(name => ({tone: group.tone, label: `${name || 'Webhook'}: ${group.word}`})),
  );
  return {dots, tone, text};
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
