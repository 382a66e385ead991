// @ts-check
// The panel on a webhook's page that says what is wrong, since when, what happens next, and what a person can do.
import {html, apiRequest, eventAddress, hasRole, plural, Age, ApiText, Link} from '../../kit.js';
import {ActionButton, stateColours} from '../../components/parts.js';
import {OutageActions, OutageText} from './outages.js';
import {lastDayOf, ResendButton} from '../resend/resend.js';

/**
 * @typedef {import('../../text/words.js').Problem} Problem
 * @typedef {import('./outages.js').Outage} Outage
 */

const pluginPages = '/webhooks/plugins/';

// The states in which waiting events stay behind when the cause has been removed.
const repairable = ['on_hold', 'retry_after', 'retrying', 'failing', 'plugin_failing', 'key_blocked'];

/** needsResend reports whether a resend would end the wait of a webhook's events. */
export const needsResend = w => w.pending > 0 && repairable.includes(w.state.name);

/**
 * WebhookStatus draws nothing for a webhook that is well. An active webhook can have a reason too.
 * @param {{w: any, problem?: Problem, outage?: Outage, onChange: () => void}} props
 */
export function WebhookStatus({w, problem, outage, onChange}) {
  const {state} = w;
  const fillsBatch = state.severity === 'ok' && state.until; // its note would come and go with each batch
  const hasReason = state.reason && !fillsBatch;
  if (!hasReason && !outage) return null;
  return html`<section class=${'note status ' + stateColours[state.severity === 'ok' ? 'notice' : state.severity]}
    aria-label="Status">
    ${hasReason && html`<${StateText} state=${state} pending=${w.pending} problem=${problem}/>`}
    ${
      needsResend(w) &&
      html`<div class="row"><${ResendButton} id=${w.id} selection=${lastDayOf(w, problem)}>Resend now</></div>`
    }
    ${
      outage &&
      html`<div class="row spread" data-outage=${w.id}><p><${OutageText} outage=${outage}/></p>
      <div class="row"><${OutageActions} outage=${outage}/></div></div>`
    }
    ${
      hasRole('manage') &&
      state.name === 'login_needed' &&
      html`<p><${Link} href=${`/webhooks/${w.id}/settings#authentication`}>Enter a new refresh token</></p>`
    }
    ${
      hasRole('manage') &&
      w.quarantined.map(
        q => html`<${Release} plugin=${q.plugin} id=${w.id}
      onChange=${onChange}/>`,
      )
    }
  </section>`;
}

/**
 * StateText shows the server's words. The problem adds what the receiver answered, unless it is of an earlier state.
 * @param {{state: import('../../text/words.js').State, pending: number, problem?: Problem}} props
 */
function StateText({state, pending, problem}) {
  const hasError =
    problem?.state.name === state.name &&
    ['on_hold', 'failing', 'plugin_failing', 'filter_failing'].includes(state.name) &&
    problem.message !== problem.state.reason;
  const oldest =
    problem?.oldest_pending_at && html`, the oldest <${Age} since=${problem.oldest_pending_at}/>`;
  return html`<p><b><${ApiText}>${state.reason}</></b></p>
    ${hasError && html`<p>Last error: <${ApiText}>${problem.message}</></p>`}
    <p>${pending > 0 && html`${plural(pending, 'delivery waits', 'deliveries wait')}${oldest}. `}${state.advice}</p>
    ${
      state.event_id &&
      hasRole('read') &&
      html`<p><${Link} href=${eventAddress(state.event_id, state.ordering_key)}>View the event</></p>`
    }
    ${state.link?.startsWith(pluginPages) && html`<p><${Link} href=${state.link}>View the plugin</></p>`}`;
}

/** @param {{plugin: string, id: string, onChange: () => void}} props */
function Release({plugin, id, onChange}) {
  const release = async () => {
    await apiRequest('POST', `/api/webhooks/${id}/plugins/${plugin.split('@')[0]}/release`);
    onChange();
  };
  return html`<div class="row"><${ActionButton} class="mini" action=${release}
    success="Plugin restarted">Try plugin again</><span class="soft">${plugin}</span></div>`;
}
