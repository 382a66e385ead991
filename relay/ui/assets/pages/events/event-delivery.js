// The delivery of an event to one webhook: why it succeeded, failed or waits, its attempts, and Resend.
import {
  html,
  useState,
  useEffect,
  useRef,
  useApi,
  useParams,
  apiRequest,
  query,
  eventAddress,
  plural,
  duration,
  hasRole,
  Link,
  Text,
  ApiText,
  Time,
} from '../../kit.js';
import {Badge, ActionButton, Loaded} from '../../components/parts.js';
import {confirmedRequest} from '../../components/ask-first.js';
import {Attempt} from '../attempts/attempt.js';
import {errorTitle, failureText, isResponseLost, responseLost} from '../../text/delivery-error.js';
import {attemptStatus, outcomes, skipReason, willResend} from '../../text/words.js';

const shownExcerpt = 120; // characters
const isWaiting = d => outcomes[d.status] === outcomes.waiting;

/** resultText returns what the last attempt brought: "HTTP 500 – database is locked". */
export function resultText({error, response_code: code, response_excerpt: excerpt}) {
  const title = error ? errorTitle(error) : code ? 'HTTP ' + code : '';
  return [title, excerpt?.trim().slice(0, shownExcerpt)].filter(Boolean).join(' – ');
}

/**
 * Delivery shows one delivery. The webhook is undefined until it is loaded, and null if it was deleted. uploaded has
 * the tenant's plugins, if a webhook needs them.
 */
export function Delivery({d, e, webhook, uploaded, onChange}) {
  const [params, setParams] = useParams();
  const isOpen = params.webhook === d.webhook_id;
  const deleted = d.deleted_webhook;
  const name = (deleted ?? webhook)?.name ?? (webhook === null ? 'Deleted webhook' : d.webhook_id);
  const result = skipReason(d, e) ?? resultText(d);
  const isInResult = p => p.decision === 'error' && p.reason && result.includes(p.reason);
  return html`<li class="delivery">
    <button type="button" class="summary" aria-expanded=${isOpen}
        onClick=${() => setParams({webhook: isOpen ? '' : d.webhook_id})}>
      <${Badge} is=${d.status}/>
      <span class="story">
        <b><${Text}>${name}</></b>
        ${
          deleted &&
          html`<span class="soft">Webhook deleted <${Time} at=${deleted.deleted_at}/>
          ${' · '}<span class="mono wrap"><${Text}>${deleted.url}</></span></span>`
        }
        ${result && html`<span><${Text}>${result}</></span>`}
        ${d.status === 'dead' && isResponseLost(d.error) && html`<span class="soft">${responseLost}</span>`}
        ${d.will_resend && html`<span class="soft">${willResend}</span>`}
        ${d.waiting && html`<span class="soft"><${ApiText}>${d.waiting.message}</></span>`}
        ${d.plugins
          ?.filter(p => !isInResult(p))
          .map(
            p => html`<span class="soft">${pluginTexts[p.decision]} ${p.name}@${p.version}
          ${p.reason && html`: <${Text}>${p.reason}</>`}</span>`,
          )}
        <span class="soft small">${d.dismissed && 'Dismissed · '}${plural(d.attempts, 'attempt')}
          ${d.last_attempt_at && html` · <${Time} at=${d.last_attempt_at}/>`}</span>
      </span>
    </button>
    ${
      webhook &&
      e.data &&
      hasRole('resend') &&
      html`<${Resend} d=${d} e=${e} onChange=${onChange}>
      ${hasRole('manage') && html`<${ScriptLink} e=${e} webhook=${webhook} uploaded=${uploaded}/>`}</>`
    }
    ${
      d.superseded_by &&
      html`<p class="replaced">Replaced by <${Link} class="mono" href=${eventAddress(d.superseded_by, e.ordering_key)}>
        <${Text}>${d.superseded_by}</></></p>`
    }
    ${d.response_event_ids?.map(
      id => html`<p class="replaced">The response became <${Link} class="mono" href=${eventAddress(id, e.ordering_key)}>
        <${Text}>${id}</></></p>`,
    )}
    ${isOpen && html`<${Attempts} d=${d} e=${e} webhook=${webhook}/>`}
  </li>`;
}

/** ScriptLink opens the editor with the event, and with the webhook's last script or a new one. */
function ScriptLink({e, webhook, uploaded}) {
  const isScript = use => uploaded?.some(p => p.language && p.name === use.name.split('@')[0]);
  if (webhook.plugins.length > 0 && !uploaded) return null;

  const script = webhook.plugins.findLast(isScript);
  const params = query({webhook: webhook.id, event_id: e.id, ordering_key: e.ordering_key});
  return html`<${Link} class="button mini" href=${'/webhooks/editor' + (script ? '/' + script.name : '') + params}>
    ${script ? 'Edit script' : 'Write a script'}</>`;
}

const pluginTexts = {
  output: 'Changed by',
  drop: 'Skipped by',
  error: 'Error in',
  unchanged: 'Not changed by',
};

const maxChecks = 40; // for the outcome of a resend
const checkEvery = 500; // milliseconds

/**
 * Resend sends the event again and then shows the outcome. A delivery that waits can be skipped or given up, and
 * attempted now if it waits for its delay, its retry or its receiver. The children are further buttons.
 */
function Resend({d, e, onChange, children}) {
  const [isSent, setSent] = useState(false);
  const [outcome, setOutcome] = useState(null);
  const isShown = useRef(true);
  useEffect(
    () => () => {
      isShown.current = false;
    },
    [],
  );
  const lastAttempt = async () => {
    const path = `/api/webhooks/${d.webhook_id}/logs` + query({event_id: e.id, limit: 10});
    return (await apiRequest('GET', path)).data.find(a => a.delivery_id === d.id);
  };
  /** @param {string | undefined} before the ID of the attempt before the click */
  const watch = async before => {
    for (let checks = 0; checks < maxChecks && isShown.current; checks++) {
      const attempt = await lastAttempt();
      if (attempt && attempt.id !== before) {
        setOutcome(attempt);
        break;
      }
      await new Promise(done => setTimeout(done, checkEvery));
    }
  };
  const body = {event_id: e.id, ...(e.ordering_key && {ordering_key: e.ordering_key})};
  const giveUp = () => apiRequest('POST', `/api/webhooks/${d.webhook_id}/give-up`, body).then(onChange);
  const skip = () => apiRequest('POST', `/api/webhooks/${d.webhook_id}/skip`, body).then(onChange);
  const isOpen = (isWaiting(d) || d.will_resend) && !isSent;
  const resend = async () => {
    const before = (await lastAttempt())?.id;
    const samePlugins = isWaiting(d) && {as_accepted: true}; // "Try now" changes only the time
    await confirmedRequest('POST', `/api/webhooks/${d.webhook_id}/resend`, {...body, ...samePlugins});
    setOutcome(null);
    setSent(true);
    const finish = () => {
      setSent(false);
      onChange();
    };
    watch(before).then(finish, finish); // the row shows the status in any case
  };
  return html`<div class="resend">
    ${
      (!isWaiting(d) ||
        isSent ||
        ['delayed', 'retry', 'retry_after', 'on_hold'].includes(d.waiting?.reason)) &&
      html`<${ActionButton} class="mini" action=${resend} success="Sending">
      ${!isWaiting(d) ? 'Resend' : d.waiting?.reason === 'delayed' ? 'Send now' : 'Try now'}</>`
    }
    ${
      isOpen &&
      html`<${ActionButton} class="mini" action=${skip} success="Skipping"
      title="Don’t send it, and raise no alarm">Skip</>`
    }
    ${
      isOpen &&
      hasRole('manage') &&
      html`<${ActionButton} class="mini" action=${giveUp} title="Stop trying, and list it as failed"
        success=${d.will_resend ? 'It will not be resent' : 'Moved to the failed deliveries'}>Give up</>`
    }
    ${children}
    <span role="status" class=${'small ' + (outcome?.status === 'succeeded' ? 'good' : 'bad')}>${
      outcome?.attempt >= d.attempts &&
      outcome.status !== 'filtered' &&
      `${outcome.response_code || 'No response'} in ${duration(outcome.duration_ms)}`
    }</span>
  </div>`;
}

/** @type {Record<string, string>} */
const attemptTones = {succeeded: 'good', failed: 'bad', unsuccessful: 'warn', filtered: ''};
const attemptText = a => (a.response_code ? 'HTTP ' + a.response_code : 'Skipped by a plugin or the filter');

/** Attempts lists the requests of a delivery, newest first. Each opens in place; a single one is open. */
function Attempts({d, e, webhook}) {
  const attempts = useApi(`/api/webhooks/${d.webhook_id}/logs` + query({event_id: e.id, limit: 50}));
  const isFirst = useRef(true);
  useEffect(() => {
    if (!isFirst.current) attempts.reload();
    isFirst.current = false;
  }, [d.last_attempt_at, d.attempts]);
  return html`<div class="attempts"><${Loaded} of=${attempts}>${all => {
    const own = all.filter(a => a.delivery_id === d.id);
    if (own.length === 0) return html`<p class="soft">No attempts are stored.</p>`;
    return own.map(
      a => html`<details key=${a.id} open=${own.length === 1}>
      <summary><${Time} exact at=${a.created_at}/>
        <span class="dots"><i class=${attemptTones[attemptStatus(a)]}></i></span>
        <span class="one cut"><${Text}>${a.status === 'failed' ? failureText(a) : attemptText(a)}</></span>
        <span class="soft num">${duration(a.duration_ms)}</span></summary>
      <${Attempt} a=${a} onEventPage hasPlugins=${webhook?.plugins.length > 0}/></details>`,
    );
  }}</>
  ${(webhook || d.deleted_webhook) && html`<${Link} href=${'/webhooks/' + d.webhook_id}>Open webhook</>`}</div>`;
}
