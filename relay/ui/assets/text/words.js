// @ts-check
// The words for what became of an event, and for the state of a webhook. The API's finer values give the reasons.

/**
 * @typedef {{name: string, summary: string, severity: 'ok' | 'notice' | 'problem', reason: string | null,
 *   advice: string | null, since: string | null, until: string | null, event_id?: string, ordering_key?: string,
 *   link?: string}} State
 * @typedef {{webhook_id: string, webhook_name: string, url: string, problem: string, message: string, since: string,
 *   next_attempt_at: string | null, pending: number, oldest_pending_at: string | null, failed_deliveries: number,
 *   unsent_events: number, state: State}} Problem
 */

/** @typedef {{label: string, tone: string}} Word */

const failed = {label: 'Failed', tone: 'bad'};
const waiting = {label: 'Waiting', tone: 'warn'};
const delivered = {label: 'Delivered', tone: 'good'};
const skipped = {label: 'Skipped', tone: ''};

/**
 * outcomes has the word for each status of a delivery, an attempt or a failure. A refused event isn't stored, so it has
 * no status.
 * @type {Record<string, Word>}
 */
export const outcomes = {
  failed,
  dead: failed,
  dismissed: failed,
  waiting,
  pending: waiting,
  retrying: waiting,
  replaying: waiting,
  delivered,
  succeeded: delivered,
  replayed: {label: 'Resent', tone: 'good'}, // how the delivery ended is no longer stored
  skipped,
  filtered: skipped,
  cancelled: skipped,
  superseded: skipped,
  drop: skipped,
  dropped: skipped,
};

/**
 * attemptStatus returns the status under which an attempt is shown. Only a last attempt makes its event fail.
 * @param {{status: string, next_attempt_at?: string | null}} a
 */
export const attemptStatus = a => (a.status === 'failed' && a.next_attempt_at ? 'unsuccessful' : a.status);

export const willResend = 'It will be resent automatically when the receiver works again.';

/** @type {Record<string, string>} */
export const skipReasons = {
  filtered: 'A plugin or the filter left the event out.',
  cancelled: 'The sender skipped the event.',
  superseded: 'A newer event replaced it, because the webhook gets only the newest state.',
};

/**
 * skipReason returns why the delivery of an event was skipped, or undefined if it wasn't.
 * @param {{status: string, skipped_by?: string, deleted_webhook?: object}} d
 * @param {{erased_at?: string}} e
 */
export function skipReason(d, e) {
  if (d.skipped_by) return `Skipped by ${d.skipped_by}.`;
  if (d.status === 'cancelled' && e.erased_at) return 'The event was erased before it arrived.';
  if (d.status === 'cancelled' && d.deleted_webhook)
    return 'The webhook was deleted while the event was waiting.';
  return skipReasons[d.status];
}

/** @type {Record<string, string>} */
export const webhookStates = {
  active: 'Active',
  delayed: 'Delayed',
  failing: 'Failing',
  paused: 'Paused',
  off: 'Off',
};

/** @param {string} text */
export const capitalized = text => text.charAt(0).toUpperCase() + text.slice(1);
