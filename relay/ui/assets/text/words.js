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
  replayed: {label: 'Resent', tone: 'good'}, // it was delivered, or a corrected filter or plugin skipped it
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

/** @type {Record<string, string>} */
export const skipReasons = {
  filtered: 'A plugin or the filter left the event out.',
  cancelled: 'The sender skipped or erased the event, or the webhook was deleted.',
  superseded: 'The webhook gets only the newest state.',
};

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
