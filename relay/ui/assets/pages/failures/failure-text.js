// @ts-check
// Failed deliveries in words, and the requests that select or replay them.
import {clockOptions} from '../../text/format.js';

/**
 * @typedef {{since?: string, until?: string, event?: string, response_code?: string, error?: string}} FailureFilter
 * @typedef {object} Cause
 * @property {number | null} response_code
 * @property {string | null} error
 * @property {string | null} response_excerpt
 * @property {number} count
 * @property {number} will_resend_count
 * @property {number} webhook_count
 * @property {string} [webhook_name]
 * @property {string} first_failed_at
 * @property {string} last_failed_at
 */

/**
 * causeFilter returns the filter that selects the deliveries of a cause.
 *
 * @param {Pick<Cause, 'response_code' | 'error'>} cause
 */
export const causeFilter = ({response_code, error}) => ({
  response_code: response_code === null ? '' : String(response_code),
  error: error ?? '',
});

/**
 * replayBody returns the body of the request that replays all deliveries that a filter selects.
 *
 * @param {FailureFilter} filter
 */
export function replayBody({since, until, event, response_code, error}) {
  return {
    ...(since || until ? {...(since && {since}), ...(until && {until})} : {all: true}),
    ...(event && {event}),
    ...(response_code && {response_code: Number(response_code)}),
    ...(error && {error}),
  };
}

/**
 * timeSpan returns when something began and ended: the times of day if that was today, otherwise with the date.
 *
 * @param {string} first
 * @param {string} last
 * @param {number} [now]
 * @param {string} [locale]
 */
export function timeSpan(first, last, now = Date.now(), locale) {
  const from = new Date(first),
    isToday = from.toDateString() === new Date(now).toDateString();
  const format = new Intl.DateTimeFormat(locale, {
    ...(!isToday && {month: 'short', day: 'numeric'}),
    ...clockOptions(locale),
  });
  return format.formatRange(from, new Date(last));
}

/**
 * excerptLine returns the start of a response on one line: the text of a page in HTML, the message of an error in JSON.
 *
 * @param {string | null} excerpt
 */
export function excerptLine(excerpt) {
  const text = (excerpt ?? '').trim();
  const message = /^\{.*?"(?:error|message|detail)"\s*:\s*"((?:[^"\\]|\\.)+)"/s.exec(text)?.[1];
  const plain = message ?? (text.startsWith('<') ? text.replace(/<[^>]*>?/g, ' ') : text);
  return plain.replace(/\s+/g, ' ').trim();
}

/**
 * total returns the number of deliveries of all causes.
 *
 * @param {Cause[]} causes
 */
export const total = causes => causes.reduce((sum, cause) => sum + cause.count, 0);

/**
 * failurePaths returns the paths of the API for the failed deliveries of a webhook, or of all webhooks without an id.
 *
 * @param {string} [id]
 */
export function failurePaths(id) {
  const replay = id ? `/api/webhooks/${id}/replay` : '/api/failures/replay',
    list = id ? replay : '/api/failures';
  const dismiss = replay.replace(/replay$/, 'dismiss');
  return {
    replay,
    dismiss,
    list,
    causes: list + '/causes',
    jobs: id ? `/api/webhooks/${id}/jobs` : '/api/jobs',
  };
}
