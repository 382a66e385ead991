// @ts-check
// The offer to send the events that a webhook missed while it was switched off.
import {html, useState, useEffect, useRetry, apiRequest, hasRole, plural} from '../../kit.js';
import {ActionButton} from '../../components/parts.js';

const settleTime = 60e3; // ms after switching on; until then, a missed event may still be on its way

// The browser remembers up to which switching on the offer was answered. A frame may have no storage.
function answered(/** @type {string} */ id, /** @type {string} */ until = '') {
  try {
    if (until) localStorage.setItem('edgerelay.missed.' + id, until);
    return localStorage.getItem('edgerelay.missed.' + id);
  } catch {
    return null;
  }
}

/**
 * MissedEvents counts the missed events, and draws nothing if there are none.
 * @param {{w: {id: string, switched_on_at: string}}} props
 */
export function MissedEvents({w: {id, switched_on_at: switchedOn}}) {
  const [since] = useState(() => answered(id)),
    [found, setFound] = useState(/** @type {{count: number, at_least?: boolean} | undefined} */ (undefined)),
    [error, setError] = useState();
  const resend = (/** @type {boolean} */ dry_run) =>
    apiRequest('POST', `/api/webhooks/${id}/resend`, {
      missing: true,
      while_switched_off: true,
      dry_run,
      ...(since && {since}),
    });
  const close = () => {
    answered(id, switchedOn);
    setFound(undefined);
  };
  const load = () => {
    if (since === switchedOn || !hasRole('replay')) return;
    resend(true).then(({data}) => {
      if (data.count > 0 || data.at_least) setFound(data);
      else if (Date.now() - Date.parse(switchedOn) > settleTime) close();
    }, setError);
  };
  useEffect(load, []);
  useRetry(error, load);
  if (!found) return null;
  const send = async () => {
    const {data} = await resend(false);
    close();
    return data.job_id
      ? 'Sending in the background. The progress is shown with the failed deliveries.'
      : 'Sending ' + plural(data.replayed, 'event');
  };
  return html`<section class="note warn row spread" aria-label="Missed events">
    <p role="status"><b>${found.at_least && 'At least '}${plural(found.count, 'event was', 'events were')} missed</b>
      ${' '}while this webhook was switched off. Resend ${found.count === 1 ? 'it' : 'them'}?</p>
    <div class="row"><${ActionButton} class="main" action=${send} success=${text => text}>
      Resend ${found.at_least ? 'all' : plural(found.count, 'event')}</>
      <button type="button" onClick=${close}>Don’t resend</button></div></section>`;
}
