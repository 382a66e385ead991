// @ts-check
// The notes that offer the Resend dialog.
import {
  html,
  useApi,
  useEffect,
  useInterval,
  useState,
  apiRequest,
  hasRole,
  plural,
  query,
  Text,
} from '../../kit.js';
import {ActionButton} from '../../components/parts.js';
import {ResendAll} from './resend-all.js';
import {Confirmation, lastDayOf, requestOf, ResendButton, Started, useDryRun} from './resend.js';

const countingTime = 2000; // ms until the server's count has followed a change

/**
 * UnsentOffer counts the events that a webhook didn't get because it was off.
 * @param {{w: {id: string, updated_at: string, is_active: boolean, customer?: string}}} props
 */
export function UnsentOffer({w}) {
  const path = `/api/webhooks/${w.id}/unsent`;
  const unsent = useApi(path);
  const [answers, setAnswers] = useState(0);

  useInterval(5000, unsent.reload);
  useEffect(() => {
    const timer = setTimeout(unsent.reload, countingTime);
    return () => clearTimeout(timer);
  }, [w.updated_at, w.is_active, answers]);
  if (!unsent.data?.count) return null;

  const dismiss = async () => {
    await apiRequest('DELETE', path);
    setAnswers(answers + 1);
  };

  // A time range could include events that earlier settings kept from a customer.
  const selection = w.customer ? {counted: true} : {since: unsent.data.since};
  return html`<section class="note warn row spread" aria-label="Events to resend">
    <p role="status"><b>${unsent.data.message}</b></p>
    ${
      hasRole('replay') &&
      html`<div class="row">
        <${ResendButton} class="main" id=${w.id} selection=${selection}/>
        <${ActionButton} action=${dismiss} success="Dismissed">Dismiss</></div>`
    }</section>`;
}

/**
 * CorrectionOffer follows a saved change that may let events pass which have failed, wait or were skipped.
 * @param {{ids: string[]}} props of the changed webhooks
 */
export function CorrectionOffer({ids}) {
  const {data: w} = useApi(ids.length === 1 ? '/api/webhooks/' + ids[0] : null);
  if (!w && ids.length < 2) return null;

  const subject = w ? html`<b><${Text}>${w.name}</></b>` : plural(ids.length, 'webhook');
  return html`<section class="note stack tight" aria-label="Earlier events">
    <p>If this corrects a mistake, resend the events that ${subject} didn’t get.</p>
    ${w ? html`<${Repair} w=${w}/>` : html`<${ResendAll} ids=${ids}/>`}</section>`;
}

/**
 * Repair resends the recent events of a webhook with one click.
 * @param {{w: {id: string, created_at: string}}} props
 */
function Repair({w}) {
  const [job, setJob] = useState();
  const problems = useApi(hasRole('read') ? '/api/problems' + query({webhook_id: w.id, limit: 1}) : null);
  const problem = problems.data?.[0];
  const selection = lastDayOf(w, problem);
  const dryRun = useDryRun(job || problems.loading ? null : requestOf(w.id, selection));
  if (job) return html`<${Started} job=${job} close=${() => setJob()}/>`;

  return html`<${Confirmation} id=${w.id} selection=${selection} dryRun=${dryRun} onStart=${setJob}>
    <${ResendButton} id=${w.id} selection=${selection}>Choose events</></>`;
}
