// @ts-check
// The offer to send the events that a webhook should have got.
import {html, useApi, useEffect, useInterval, useState, apiRequest, hasRole, plural} from '../../kit.js';
import {ActionButton} from '../../components/parts.js';
import {confirmedRequest} from '../../components/ask-first.js';

const countingTime = 2000; // ms until the server's count has followed a change

/**
 * MissedEvents draws nothing if the webhook has no unsent events.
 * @param {{w: {id: string, updated_at: string, is_active: boolean}}} props
 */
export function MissedEvents({w}) {
  const path = `/api/webhooks/${w.id}/unsent`;
  const unsent = useApi(path);
  const [answers, setAnswers] = useState(0);

  useInterval(5000, unsent.reload);
  useEffect(() => {
    const timer = setTimeout(unsent.reload, countingTime);
    return () => clearTimeout(timer);
  }, [w.updated_at, w.is_active, answers]);
  if (!unsent.data?.count) return null;

  const send = async () => {
    const {data} = await confirmedRequest('POST', path + '/resend', {});
    setAnswers(answers + 1);

    if (data.job_id) return 'Sending in the background. The progress is shown with the failed deliveries.';
    if (data.replayed > 0) return 'Sending ' + plural(data.replayed, 'event');
    throw new Error('Nothing was sent. The filter still fails on these events, or their data was deleted.');
  };
  const dismiss = async () => {
    await apiRequest('DELETE', path);
    setAnswers(answers + 1);
  };

  return html`<section class="note warn row spread" aria-label="Missed events">
    <p role="status"><b>${unsent.data.message}</b></p>
    ${
      hasRole('replay') &&
      html`<div class="row"><${ActionButton} class="main" action=${send} success=${text => text}>
        Resend ${plural(unsent.data.count, 'event')}</>
        <${ActionButton} action=${dismiss} success="Dismissed">Don’t resend</></div>`
    }</section>`;
}
