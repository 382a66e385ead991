// @ts-check
// What needs attention, at the top of the webhook list: a line for each webhook with a problem.
import {
  html,
  apiRequest,
  useApi,
  useInterval,
  query,
  count,
  duration,
  eventAddress,
  hasRole,
  plural,
  Age,
  Link,
  Text,
  ApiText,
  TimeUntil,
} from '../../kit.js';
import {ActionButton} from '../../components/parts.js';
import {failureText} from '../../text/delivery-error.js';
import {OutageActions} from '../webhook/outages.js';
import {useResends} from '../resend/resend-progress.js';

/** @typedef {import('../../text/words.js').Problem} Problem */

/** shownProblems is how many problems are listed. */
export const shownProblems = 6;

/**
 * Problems lists the webhooks that need attention, worst first. There are total of them. onMore loads the next
 * ones; without it, a link leads to the page with all of them.
 * @param {{problems: Problem[], total: number, onChange: () => void, onMore?: () => Promise<unknown>}} props
 */
export function Problems({problems, total, onChange, onMore}) {
  useResends(onChange);
  if (problems.length === 0) return null;
  const line = (/** @type {Problem} */ p, /** @type {number} */ i) =>
    html`<${Line} key=${p.webhook_id} p=${p} isTop=${i < shownProblems}/>`;
  return html`<section class="panel problems" aria-label="Problems">
    <header><h2>${plural(total, 'webhook needs', 'webhooks need')} attention</h2>
      ${
        total > problems.length &&
        (onMore
          ? html`<${ActionButton} class="mini" action=${onMore}>Show more</>`
          : html`<${Link} class="button mini" href="/webhooks?status=problem">Show all</>`)
      }</header>
    <ul>${problems.map(line)}</ul></section>`;
}

/** @param {Problem} problem */
function remedyOf({problem, state}) {
  const isAboutState = state.severity === 'problem' || ['late', 'limited'].includes(problem);
  if (!isAboutState) return 'Remove the cause, then resend or dismiss the events.';
  return (state.severity !== 'ok' && state.advice) || 'Open a waiting event to see what it waits for.';
}

/**
 * Only the top lines look for an outage, because that costs a request for each.
 * @param {{p: Problem, isTop: boolean}} props
 */
function Line({p, isTop}) {
  const base = '/webhooks/' + p.webhook_id,
    hasFailures = p.problem === 'failed_deliveries';
  const outages = useApi(
    hasFailures && isTop ? '/api/outages' + query({webhook_id: p.webhook_id, limit: 1}) : null,
  );
  useInterval(15000, outages.reload, hasFailures && isTop);
  const outage = outages.data?.[0];
  const cause = p.message;
  const nextTry = p.pending > 0 && p.next_attempt_at;
  const failed = html`<${Link} href=${base + '/failures'}>${count(p.failed_deliveries)} failed</>`;
  return html`<li data-problem=${p.problem} data-outage=${outage && p.webhook_id}>
    <i class=${'dot' + (p.state.severity === 'problem' ? '' : ' warn')}></i>
    <${Link} class="name clip" href=${base}><${Text}>${p.webhook_name}</></>
    <div class="cause clip"><${ApiText}>${cause}</></div>
    <span class="meta">
      <span class="num">${p.since && html`for <${Age} since=${p.since}/>`}</span>
      <span class="num">${p.failed_deliveries > 0 && html`<div>${failed}</div>`}
        ${p.unsent_events > 0 && html`<div>${count(p.unsent_events)} to resend</div>`}
        ${p.pending > 0 && html`<div>${count(p.pending)} waiting</div>`}</span>
      <span class="num soft">${nextTry && html`<${TimeUntil} label="next try" at=${nextTry}/>`}</span>
    </span>
    <span class="actions">${
      outage
        ? html`<${OutageActions} outage=${outage}/>`
        : hasFailures
          ? !(isTop && outages.loading) &&
            html`<${Link} class="button mini" href=${base + '/failures'}>View</>`
          : html`<${Actions} p=${p}/>`
    }</span>
    <div class="remedy soft small"><${ApiText}>${remedyOf(p)}</></div></li>`;
}

/** @param {{p: Problem}} props */
function Actions({p}) {
  const {severity, name, link, event_id: event, ordering_key: key} = p.state;
  const page = '/webhooks/' + p.webhook_id;
  const view = (/** @type {string} */ href, label = 'View') =>
    html`<${Link} class="button mini" href=${href}>${label}</>`;

  if (name === 'key_blocked') return view(eventAddress(event, key), 'View event');
  if (link && link !== page) return view(link, name === 'filter_failing' ? 'View' : 'View plugin');
  return severity === 'problem' ? hasRole('manage') && html`<${TestAndPause} p=${p}/>` : view(page);
}

/** @param {{p: Problem}} props */
const TestAndPause = ({p}) => html`
  <${ActionButton} class="mini" action=${() => sendTest(p.webhook_id)} success=${testResult}>Test</>
  <${ActionButton} class="mini" action=${() => pause(p.webhook_id)} success="Paused">Pause</>`;

const pause = (/** @type {string} */ id) => apiRequest('PATCH', '/api/webhooks/' + id, {paused: true});

// sendTest sends a sample event, and throws an error if it doesn't arrive.
async function sendTest(/** @type {string} */ id) {
  const {data} = await apiRequest('POST', `/api/webhooks/${id}/test`, {});
  if (data.status === 'failed') throw new Error('The test failed. ' + failureText(data));
  return data;
}

const testResult = (/** @type {{response_code: number, duration_ms: number}} */ a) =>
  a.response_code ? `${a.response_code} in ${duration(a.duration_ms)}` : 'Done';
