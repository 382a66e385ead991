// Text for the error of an attempt or a failed delivery. The API's error is "code: detail" or a code.
import {duration} from '../kit.js';

const texts = {
  backlog_full: 'No room to wait',
  circle: 'Webhooks form a circle',
  response_event: 'Response not stored',
  connection_failed: 'Connection failed',
  connection_refused: 'Connection refused',
  connection_reset: 'Connection closed by the receiver',
  destination_refused: 'Blocked',
  dns: 'DNS',
  filter: 'Filter error',
  given_up: 'Stopped by a person',
  internal: 'Internal error',
  mail: 'E-mail',
  plugin: 'Plugin error',
  protocol: 'Invalid HTTP response',
  proxy: 'Egress proxy',
  rule_back_off: 'Receiver unavailable',
  rule_give_up: 'Not retried',
  rule_item_give_up: 'Not retried',
  rule_item_success: 'Not accepted',
  rule_success: 'Not accepted',
  timeout: 'Timed out',
  tls: 'TLS',
  token: 'Access token',
};
const complete = ['connection_refused', 'connection_reset', 'given_up', 'timeout']; // these need no detail
// The receiver's result for an item says more than the verdicts of the rules, and lists have little room.
const itemVerdicts = /^(the rule item_\w+ is (true|false); )+the item's result is /;

/**
 * errorTitle returns an error in words: "HTTP 500" or "Timed out after 10 s".
 * @type {(error: string, durationMS?: number) => string}
 */
export function errorTitle(error, durationMS) {
  const [, code = '', detail = ''] = /^([a-z]\w*)(?:: (.*))?$/s.exec(error) || [];
  const [, protocol, status] = /^(status|smtp)_(.*)/.exec(code) || [];
  const text = protocol ? `${protocol === 'smtp' ? 'SMTP' : 'HTTP'} ${status}` : texts[code];
  if (!text) return error;
  if (code === 'timeout' && durationMS) return `${text} after ${duration(durationMS)}`;
  return detail && !complete.includes(code) ? `${text}: ${detail.replace(itemVerdicts, '')}` : text;
}

/** isResponseLost reports whether a response couldn't become an event. @param {string | null} [error] */
export const isResponseLost = error => /^response_event(:|$)/.test(error ?? '');
export const responseLost = 'The receiver has accepted the request. A resend repeats it.';

/**
 * responseExcerpt returns the start of the response body, if it is text.
 * @param {{response?: {body?: string | null, body_encoding?: string} | null}} attempt
 * @returns {string}
 */
export const responseExcerpt = ({response}) =>
  (!response?.body_encoding && response?.body?.trim().slice(0, 300)) || '';

/**
 * failureText returns why an attempt failed, on one line.
 * @param {{error?: string | null, duration_ms?: number, response?: any}} attempt
 */
export const failureText = attempt =>
  [attempt.error && errorTitle(attempt.error, attempt.duration_ms), responseExcerpt(attempt)]
    .filter(Boolean)
    .join(' – ');
