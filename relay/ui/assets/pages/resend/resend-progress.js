// @ts-check
// The progress of resends and skips, which run as background jobs.
import {
  html,
  useEffect,
  apiRequest,
  useApi,
  useInterval,
  Link,
  Text,
  Time,
  count,
  plural,
  hasRole,
  errorText,
} from '../../kit.js';
import {Badge, ActionButton, Panel} from '../../components/parts.js';
import {toast} from '../../components/toasts.js';
import {errorTitle} from '../../text/delivery-error.js';
import {failurePaths} from '../failures/failure-text.js';

const maxAge = 3600e3; // ms; older jobs aren't shown
const maxOpen = 10; // the API's limit of running jobs
const maxRecent = 3;

export const isOpen = job => job.status === 'running' || job.results?.waiting > 0;

/** announceResend tells the page that a resend has started or ended. */
export const announceResend = () => dispatchEvent(new Event('resent'));

/** useResends calls reload after each announceResend. @param {() => void} reload */
export function useResends(reload) {
  useEffect(() => {
    addEventListener('resent', reload);
    return () => removeEventListener('resent', reload);
  }, [reload]);
}

/**
 * ResendProgress shows the resends of a webhook that are in progress, or without an id those to all webhooks.
 * withRecent adds those of the last hour.
 * @param {{id?: string, withRecent: boolean}} props
 */
export function ResendProgress({id, withRecent}) {
  const {data: jobs = [], reload} = useApi(failurePaths(id).jobs + '?limit=' + maxOpen);
  const isBusy = jobs.some(isOpen);
  useResends(reload);
  useInterval(1000, reload, isBusy);
  useEffect(() => (isBusy ? announceResend : undefined), [isBusy]); // the cleanup runs when the last job ends

  const isRecent = job => Date.parse(job.ended_at) > Date.now() - maxAge;
  const shown = jobs.filter((job, i) => isOpen(job) || (withRecent && i < maxRecent && isRecent(job)));
  if (shown.length === 0) return null;

  const title = shown.some(job => job.kind === 'skip') ? 'Resends and skips' : 'Resends';
  return html`<${Panel} title=${title}><div class="stack">
    ${shown.map(job => html`<${Job} key=${job.id} job=${job} onStop=${reload}/>`)}</div></>`;
}

const leftOutReasons = {
  switched_off: 'off',
  paused: 'paused',
  job_running: 'busy with another resend',
};

/**
 * LeftOut says which webhooks a resend for all leaves out, and why.
 * @param {{of?: {reason: string, deliveries: number, webhook_count: number, webhooks: any[]}[]}} props
 */
export const LeftOut = ({of = []}) =>
  of.map(({reason, deliveries, webhook_count: n, webhooks}) => {
    const named = webhooks.slice(0, 5);
    const link = (w, i) =>
      html`${i > 0 && ', '}<${Link} href=${`/webhooks/${w.id}/failures`}><${Text}>${w.name}</></>`;
    return html`<div class="note warn" data-left-out=${reason}>
      Left out: ${plural(deliveries, 'delivery', 'deliveries')} to ${plural(n, 'webhook that is', 'webhooks that are')}
      ${' '}${leftOutReasons[reason]}: ${named.map(link)}${n > named.length && ` and ${count(n - named.length)} more`}
    </div>`;
  });

// Results says what became of the deliveries that a job has queued.
function Results({job: {results, status}}) {
  const droppedAs = status === 'cancelled' ? 'taken back or skipped' : 'skipped';
  const {succeeded, failed, dropped, waiting} = results;
  return html`<p data-results><b>${count(succeeded)} delivered</b>,${' '}
    <span class=${failed > 0 ? 'fault' : ''}>${count(failed)} failed</span>,${' '}
    ${dropped > 0 && `${count(dropped)} ${droppedAs}, `}${count(waiting)} waiting</p>`;
}

function subjectOf(job) {
  if (job.kind === 'skip') return 'Skip waiting events';
  if (job.restores_order) return 'Newer events, repeated to restore the order after a stopped resend';
  if (job.kind === 'resend') return job.delivered ? 'All events' : 'Events that hadn’t arrived';
  return job.dismissed ? 'Dismissed deliveries' : 'Failed deliveries';
}

export function Job({job, onStop}) {
  const isSkip = job.kind === 'skip';
  const stop = async () => {
    const {warnings = []} = await apiRequest('DELETE', '/api/jobs/' + job.id);
    warnings.forEach(warning => toast(errorText(warning))); // the job may leave the page
    onStop();
    announceResend(); // stopping may have started a job that restores the order
  };
  const step = isSkip ? 'processed' : 'started';
  const progress = job.count == null ? 'counting …' : `${count(job.done)} of ${count(job.count)} ${step}`;
  const value = job.count == null ? undefined : Math.max(0, job.done - (job.results?.waiting ?? 0));
  const badge = job.status === 'cancelled' ? 'stopped' : isOpen(job) ? 'running' : 'finished';
  const madeDue = job.waiting ? job.done - job.replayed : 0; // they are not among the results
  const cause = job.error ? errorTitle(job.error) : job.response_code && 'HTTP ' + job.response_code;
  return html`<div class="stack tight" data-job=${job.status}>
    <div class="row spread">
      <span class="row"><${Badge} is=${badge}/><span>
        ${subjectOf(job)}
        ${job.event && html`: <${Text}>${job.event}</>`}${cause && html`, <${Text}>${cause}</>`}
        ${job.since && html`, from <${Time} exact at=${job.since}/>`}
        ${job.until && html`, to <${Time} exact at=${job.until}/>`}
        ${job.started_by && html`, by <${Text}>${job.started_by}</>`}
      </span></span>
      <span class="row"><span class="soft small">
          ${progress}${job.per_second ? `, at most ${count(job.per_second)} per second` : ''}</span>
        ${isOpen(job) && hasRole('replay') && html`<${ActionButton} class="mini" action=${stop}>Stop</>`}</span>
    </div>
    ${
      isOpen(job) &&
      html`<progress max=${Math.max(1, job.count ?? 1)} value=${value} aria-label="Progress"></progress>`
    }
    ${isSkip && html`<p data-results><b>${count(job.skipped ?? 0)} skipped</b></p>`}
    ${!isSkip && job.results && (job.replayed > 0 || !madeDue) && html`<${Results} job=${job}/>`}
    ${madeDue > 0 && html`<p data-due>${describeMadeDue(madeDue)}</p>`}
    <${LeftOut} of=${job.left_out}/></div>`;
}

function describeMadeDue(n) {
  return `${plural(n, 'waiting event was', 'waiting events were')} brought forward.`;
}
