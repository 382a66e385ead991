// @ts-check
// The panel on a webhook's page that says what is wrong, since when, what happens next, and what a person can do.
import {html, apiRequest, eventAddress, hasRole, plural, Age, ApiText, Link, Text, TimeUntil} from './kit.js';
import {ActionButton, webhookState} from './parts.js';
import {OutageActions, OutageText} from './outages.js';

/**
 * @typedef {import('./problem-text.js').Problem} Problem
 * @typedef {import('./outages.js').Outage} Outage
 */

/**
 * WebhookStatus draws nothing for a webhook that is well.
 * @param {{w: any, problem?: Problem, outage?: Outage, onChange: () => void}} props
 */
export function WebhookStatus({w, problem, outage, onChange}) {
  const state = webhookState(w),
    isWrong = !['active', 'paused', 'inactive'].includes(state) || problem?.problem === 'disabled';
  const text = texts[state]?.(w, problem);
  if (!text && !outage) return null;
  return html`<section class=${'note status ' + (isWrong ? 'bad' : 'warn')} aria-label="Status">
    ${text}
    ${
      outage &&
      html`<div class="row spread" data-outage=${w.id}><p><${OutageText} outage=${outage}/></p>
      <div class="row"><${OutageActions} outage=${outage} onReplay=${onChange}/></div></div>`
    }
    ${
      state === 'quarantined' &&
      w.quarantined.map(
        q => html`<${StoppedPlugin}
      q=${q} id=${w.id} onChange=${onChange}/>`,
      )
    }
  </section>`;
}

// waiting says how much waits, and for how long.
const waiting = (/** @type {Problem | undefined} */ problem) =>
  problem &&
  problem.pending > 0 &&
  html`${plural(problem.pending, 'delivery waits', 'deliveries wait')}${
    problem.oldest_pending_at && html`, the oldest <${Age} since=${problem.oldest_pending_at}/>`
  }. `;

const nextTry = (/** @type {{next_attempt_at: string | null}} */ w) =>
  w.next_attempt_at && html`Next try <${TimeUntil} at=${w.next_attempt_at}/>. `;

// cause says since when deliveries fail, and why. The list of problems may be older than the webhook: as long as it
// says something else, the webhook's own reason is shown.
const cause = (
  /** @type {string} */ title,
  /** @type {any} */ w,
  /** @type {Problem | undefined} */ p,
  kind,
) =>
  p?.problem === kind && p.since
    ? html`<p><b>${title} for <${Age} since=${p.since}/>.</b> <${ApiText}>${p.message}</></p>`
    : html`<p><b>${title}.</b> ${w.status_reason && html`<${ApiText}>${w.status_reason}</>`}</p>`;

const canTest = () => hasRole('customer');

/** @type {Record<string, (w: any, problem?: Problem) => any>} */
const texts = {
  active: (w, problem) =>
    problem?.event_id &&
    html`${cause('An ordering key has been blocked', w, problem, 'key_blocked')}
    ${
      hasRole('manage') &&
      html`<p><${Link} href=${eventAddress(problem.event_id, problem.ordering_key)}>View the event</>
        ${' '}to attempt it now or give it up.</p>`
    }`,
  breaker_open: (w, problem) => html`${cause('On hold', w, problem, 'on_hold')}
    <p>${waiting(problem)}${nextTry(w)}Deliveries continue as soon as a try succeeds. Waiting uses up no retries.</p>
    ${
      canTest() &&
      html`<p><b>Fixed it?</b> Check with Send Test. The next try then ends the hold and delivers
      everything that waits.</p>`
    }`,
  failing: (w, problem) => html`${cause('Failing', w, problem, 'failing')}
    <p>${waiting(problem)}Deliveries are retried. If the endpoint keeps failing, they are put on hold.</p>
    ${canTest() && html`<p><b>Fixed it?</b> Check with Send Test.</p>`}`,
  paused: (w, problem) =>
    html`<p><b>Paused.</b> ${waiting(problem)}Deliveries are held until you resume.</p>`,
  inactive: (w, problem) =>
    problem?.problem === 'disabled'
      ? html`${cause('Disabled', w, problem, 'disabled')}
        <p>It receives no new events.
          ${canTest() && ' Fix the endpoint, check it with Send Test, then click Activate.'}</p>`
      : html`<p><b>Inactive.</b> It receives no new events. ${canTest() && 'Click Activate to continue.'}</p>`,
  quarantined: (
    w,
    problem,
  ) => html`<p>${waiting(problem)}Deliveries are on hold until the plugin works: upload a corrected
    version, or try the same version again.</p>`,
};

/** @param {{q: {plugin: string, reason: string}, id: string, onChange: () => void}} props */
function StoppedPlugin({q, id, onChange}) {
  const release = async () => {
    await apiRequest('POST', `/api/webhooks/${id}/plugins/${q.plugin.split('@')[0]}/release`);
    onChange();
  };
  return html`<div class="row spread">
    <p>Plugin <b>${q.plugin}</b> keeps failing and was stopped. <${Text}>${q.reason}</></p>
    ${
      hasRole('manage') &&
      html`<${ActionButton} class="mini" action=${release}
      success="Plugin restarted">Try plugin again</>`
    }
  </div>`;
}
