// @ts-check
// The order of webhooks in their list.

/**
 * @typedef {{id: string, name: string, state: {severity: string}, pending?: number,
 *   failed_deliveries?: number, problem?: string}} Webhook
 */

/** maxSorted is how many webhooks are loaded to be sorted. */
export const maxSorted = 2000;

const names = new Intl.Collator(undefined, {numeric: true, sensitivity: 'base'});
const byName = (/** @type {Webhook} */ a, /** @type {Webhook} */ b) =>
  names.compare(a.name, b.name) || (a.id < b.id ? -1 : 1);

const severities = ['problem', 'notice', 'ok'];
const severity = (/** @type {Webhook} */ w) =>
  severities.indexOf(w.problem || w.failed_deliveries ? 'problem' : w.state.severity);

/** @type {Record<string, (a: Webhook, b: Webhook) => number>} */
const comparisons = {
  name: byName,
  status: (a, b) => severity(a) - severity(b),
  pending: (a, b) => (b.pending || 0) - (a.pending || 0),
  failed: (a, b) => (b.failed_deliveries || 0) - (a.failed_deliveries || 0),
};

/**
 * sortWebhooks sorts by name, status, pending or failed, the most important first; "-name" and so on are the reverse.
 * Equal webhooks are sorted by name. By default, those with problems come first.
 * @template {Webhook} W
 * @param {W[]} webhooks
 * @param {string} [sort]
 * @returns {W[]}
 */
export function sortWebhooks(webhooks, sort = 'status') {
  const compare = comparisons[sort.replace('-', '')] || comparisons.status,
    direction = sort.startsWith('-') ? -1 : 1;
  return webhooks.toSorted((a, b) => direction * compare(a, b) || byName(a, b));
}

/**
 * keepOrder returns webhooks in the order that a reader already sees, unless there are others than before.
 * @template {Webhook} W
 * @param {string[] | undefined} shown ids
 * @param {W[]} webhooks
 * @returns {W[] | undefined} undefined if they have to be sorted
 */
export function keepOrder(shown, webhooks) {
  if (shown?.length !== webhooks.length) return undefined;
  const byId = new Map(webhooks.map(w => [w.id, w]));
  const kept = shown.map(id => byId.get(id));
  return kept.every(Boolean) ? /** @type {W[]} */ (kept) : undefined;
}

const maxTail = 22; // characters
const minStart = 8; // longer than http://; equals the min-width of .short-url > span

/**
 * splitURL cuts a URL before its last characters, so that the middle can be left out: the end tells webhooks of one
 * host apart. It leaves https:// out.
 * @param {string} url
 * @returns {[start: string, end: string]}
 */
export function splitURL(url) {
  const text = url.replace(/^https:\/\//, '');
  if (text.length <= maxTail) return ['', text];

  const at = Math.max(minStart, text.length - maxTail);
  const slash = text.indexOf('/', at);
  if (slash >= 0 && slash < text.length - 2) return [text.slice(0, slash), text.slice(slash)];
  const cut = /[\udc00-\udfff]/.test(text.charAt(at)) ? at + 1 : at; // not within a character
  return [text.slice(0, cut), text.slice(cut)];
}
