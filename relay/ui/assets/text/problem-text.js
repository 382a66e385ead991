// @ts-check
// What the list of problems says in words.
import {count, duration, plural} from './format.js';

/**
 * @typedef {{name: string, label: string, severity: 'ok' | 'notice' | 'problem', reason: string | null,
 *   advice: string | null, since: string | null, until: string | null, event_id?: string, ordering_key?: string}} State
 * @typedef {{webhook_id: string, webhook_name: string, url: string, problem: string, message: string, since: string,
 *   next_attempt_at: string | null, pending: number, oldest_pending_at: string | null, failed_deliveries: number,
 *   unsent_events: number, state: State}} Problem
 */

/** @type {[kind: string, one: string, many: string][]} */
const kinds = [
  ['on_hold', 'is on hold', 'are on hold'],
  ['retry_after', 'waits as its receiver asked', 'wait as their receivers asked'],
  ['plugin_stopped', 'waits for a stopped plugin', 'wait for stopped plugins'],
  ['login_needed', 'needs a new login', 'need a new login'],
  ['switched_off', 'was switched off', 'were switched off'],
  ['failing', 'is failing', 'are failing'],
  ['key_blocked', 'has a blocked ordering key', 'have blocked ordering keys'],
  ['failed_deliveries', 'has failed deliveries', 'have failed deliveries'],
  ['unsent_events', 'has unsent events', 'have unsent events'],
  ['late', 'is late', 'are late'],
];

const maxKinds = 3;

// kindOf follows the state, so that the sentence agrees with the badges. A failing plugin or filter counts as failing.
const kindOf = (/** @type {Problem} */ {state, problem}) =>
  state.severity === 'problem' ? state.name.replace(/^(plugin|filter)_failing$/, 'failing') : problem;

const sumOf = (/** @type {Problem[]} */ problems, /** @type {'pending' | 'failed_deliveries'} */ name) =>
  problems.reduce((sum, problem) => sum + problem[name], 0);

/**
 * problemSummary says in one sentence what is wrong: "4 webhooks are on hold, 4,700 deliveries wait, the oldest
 * 54 min". If there are more problems than these, or many kinds, it only says how many.
 * @param {Problem[]} problems
 * @param {number} [total]
 * @param {number} [now]
 */
export function problemSummary(problems, total = problems.length, now = Date.now()) {
  const isTooLong = total > problems.length || new Set(problems.map(kindOf)).size > maxKinds;
  if (isTooLong) return plural(total, 'webhook') + ' need attention';

  const parts = [];
  for (const [kind, one, many] of kinds) {
    const n = problems.filter(problem => kindOf(problem) === kind).length;
    const subject = parts.length > 0 ? count(n) : plural(n, 'webhook');
    if (n > 0) parts.push(`${subject} ${n === 1 ? one : many}`);
  }
  const waiting = sumOf(problems, 'pending'),
    failed = sumOf(problems, 'failed_deliveries');
  if (waiting > 0) {
    parts.push(plural(waiting, 'delivery waits', 'deliveries wait'));
    const oldest = problems
      .map(problem => Date.parse(problem.oldest_pending_at || ''))
      .filter(Number.isFinite);
    if (oldest.length > 0) parts.push('the oldest ' + duration(Math.max(0, now - Math.min(...oldest))));
  }
  if (failed > 0) {
    parts.push(plural(failed, 'delivery', 'deliveries') + ' failed');
  }
  return parts.join(', ');
}
