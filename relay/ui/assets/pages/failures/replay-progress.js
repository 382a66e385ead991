// @ts-check
// How far replays are: background jobs, and deliveries that are made again.
import {
  html,
  useEffect,
  apiRequest,
  useApi,
  useInterval,
  Text,
  Time,
  count,
  plural,
  hasRole,
} from '../../kit.js';
import {Badge, ActionButton, Panel} from '../../components/parts.js';
import {errorTitle} from '../../text/delivery-error.js';
import {failurePaths, total} from './failure-text.js';
import {LeftOut} from './replay.js';

const maxAge = 3600e3; // ms; older jobs aren't shown

const isOpen = job => job.status === 'running' || job.results?.waiting > 0;

/**
 * ReplayProgress shows what is replayed now, and the replays of the last hour: those of a webhook, or without an id
 * those for all webhooks. replays is the number that this page started.
 *
 * @param {{id?: string, replays: number, onFinish: () => void}} props
 */
export function ReplayProgress({id, replays, onFinish}) {
  const paths = failurePaths(id);
  const jobs = useApi(paths.jobs + '?limit=3'),
    queued = useApi(id ? paths.causes + '?status=replaying' : null); // also those without a job
  const waiting = total(queued.data || []),
    isRunning = jobs.data?.some(job => job.status === 'running') || false,
    hasOpenJob = jobs.data?.some(isOpen) || false;
  useEffect(() => {
    if (!replays) return;
    jobs.reload();
    queued.reload();
  }, [replays, isRunning]);
  useInterval(1000, jobs.reload, hasOpenJob);
  useInterval(2000, queued.reload, isRunning || waiting > 0);
  const isBusy = hasOpenJob || waiting > 0;
  useEffect(() => {
    if (jobs.data && (queued.data || !id) && !isBusy) onFinish();
  }, [isBusy]);
  const shown = (jobs.data || []).filter(
    job => isOpen(job) || Date.parse(job.ended_at) > Date.now() - maxAge,
  );
  return html`${
    waiting > 0 &&
    html`<div class="note" role="status" data-replaying=${waiting}>
    ${queued.at_least && 'At least '}${plural(waiting, 'delivery is', 'deliveries are')} being made again.</div>`
  }
  ${
    shown.length > 0 &&
    html`<${Panel} title="Replays and resends"><div class="stack">
    ${shown.map(job => html`<${Job} key=${job.id} job=${job} onStop=${jobs.reload}/>`)}</div></>`
  }`;
}

// Results says what became of the deliveries that a job has queued.
function Results({job: {kind, results}}) {
  const {succeeded, failed, dropped, waiting} = results;
  return html`<p data-results><b>${count(succeeded)} arrived</b>,${' '}
    <span class=${failed > 0 ? 'fault' : ''}>${count(failed)} failed${kind === 'replay' && ' again'}</span>,${' '}
    ${dropped > 0 && `${count(dropped)} not sent, `}${count(waiting)} still waiting</p>`;
}

function subjectOf(job) {
  if (job.kind === 'resend') return job.delivered ? 'All events' : 'Missed events';
  return job.dismissed ? 'Dismissed deliveries' : 'Failed deliveries';
}

function Job({job, onStop}) {
  const isRunning = job.status === 'running';
  const stop = async () => {
    await apiRequest('DELETE', '/api/jobs/' + job.id);
    onStop();
  };
  const progress =
    job.count == null
      ? 'counting …'
      : `${count(job.done)} of ${count(job.count)} checked, ${count(job.replayed)} queued`;
  const value = job.count == null ? undefined : Math.max(0, job.done - (job.results?.waiting ?? 0));
  const cause = job.error ? errorTitle(job.error) : job.response_code && 'HTTP ' + job.response_code;
  return html`<div class="stack tight" data-job=${job.status}>
    <div class="row spread">
      <span class="row"><${Badge} is=${job.status === 'finished' && isOpen(job) ? 'replaying' : job.status}/><span>
        ${subjectOf(job)}
        ${job.event && html`: <${Text}>${job.event}</>`}${cause && html`, <${Text}>${cause}</>`}
        ${job.since && html`, from <${Time} exact at=${job.since}/>`}
        ${job.until && html`, to <${Time} exact at=${job.until}/>`}
      </span></span>
      <span class="row"><span class="soft small">
          ${progress}${job.per_second ? `, at most ${count(job.per_second)} per second` : ''}</span>
        ${isRunning && hasRole('replay') && html`<${ActionButton} class="mini" action=${stop}>Stop</>`}</span>
    </div>
    ${
      isOpen(job) &&
      html`<progress max=${Math.max(1, job.count ?? 1)} value=${value} aria-label="Replay progress"></progress>`
    }
    ${job.results && html`<${Results} job=${job}/>`}
    <${LeftOut} of=${job.left_out}/></div>`;
}
