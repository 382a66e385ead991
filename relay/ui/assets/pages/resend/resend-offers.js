// @ts-check
// The notes that offer the Resend dialog.
import {html, useApi, useEffect, useInterval, useState, apiRequest, hasRole, query, Text} from '../../kit.js';
import {ActionButton, Select} from '../../components/parts.js';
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
 * firstBad is the oldest version of a plugin that a rollback has undone.
 * @param {{webhooks: {id: string, name: string, created_at: string}[],
 *   firstBad?: {name: string, version: number, created_at: string}}} props
 */
export function CorrectionOffer({webhooks, firstBad}) {
  const [chosen, setChosen] = useState('');
  const w = webhooks.find(({id}) => id === chosen) ?? webhooks[0];
  if (!w) return null;

  const choice = html`<${Select} aria-label="Resend to" value=${w.id} onChange=${setChosen}
    options=${webhooks.map(({id, name}) => [id, name])}/>`;
  const name = html`<b><${Text}>${w.name}</></b>`;
  const advice = firstBad
    ? html`Resend the events that ${name} didn’t get since ${firstBad.name}@${firstBad.version}.`
    : html`If this corrects a mistake, resend the events that ${name} didn’t get.`;
  return html`<section class="note stack tight" aria-label="Earlier events">
    <div class="row spread">
      <p>${advice}${webhooks.length > 1 && ` The change affects ${webhooks.length} webhooks, so check each.`}</p>
      <div class="filters">${webhooks.length > 1 && choice}</div></div>
    <${Repair} key=${w.id} w=${w} start=${firstBad?.created_at}/></section>`;
}

/**
 * Repair resends the recent events of a webhook with one click.
 * @param {{w: {id: string, created_at: string}, start?: string}} props
 */
function Repair({w, start}) {
  const [job, setJob] = useState();
  const problems = useApi(hasRole('read') ? '/api/problems' + query({webhook_id: w.id, limit: 1}) : null);
  const problem = problems.data?.[0];
  const selection = lastDayOf(w, problem, start);
  const dryRun = useDryRun(job || problems.loading ? null : requestOf(w.id, selection));
  if (job) return html`<${Started} job=${job} close=${() => setJob()}/>`;

  return html`<${Confirmation} id=${w.id} selection=${selection} dryRun=${dryRun} onStart=${setJob}>
    <${ResendButton} id=${w.id} selection=${selection}>Choose events</></>`;
}
