// The details of an attempt: timing, plugins, request and response.
import {
  html,
  useState,
  apiRequest,
  eventAddress,
  Link,
  Text,
  Time,
  count,
  duration,
  hasRole,
} from '../../kit.js';
import {Badge, ActionButton} from '../../components/parts.js';
import {confirmedRequest} from '../../components/ask-first.js';
import {Code, Json, Diff, Logs} from '../../components/code.js';
import {requestCommand} from './request-command.js';
import {errorTitle, responseExcerpt} from '../../text/delivery-error.js';
import {attemptStatus, skipReasons} from '../../text/words.js';

const phases = [
  ['dns_ms', 'DNS'],
  ['connect_ms', 'Connect'],
  ['tls_ms', 'TLS'],
  ['first_byte_ms', 'Waiting for response'],
];

/** notSent explains the error plugin, of which a customer sees no more. */
export const notSent = 'Nothing was sent to the receiver, because the event could not be prepared.';

const rebuilt = 'Rebuilt from the event and the settings at that time.';
const onlyWebhookUrl = 'This is the webhook’s URL. A path or query added for this event isn’t known.';

function Timing({a}) {
  if (a.batch?.size > 1)
    return html`<p class="soft small">Sent in a batch of ${count(a.batch.size)} events. The request below shows
      only this event. The response is the start of the one to the whole batch.</p>`;
  if (!a.phases)
    return html`<p class="soft small">Of this attempt, only the status and the start of the response are stored.</p>`;
  const parts = phases.map(([key, name]) => [name, a.phases[key]]);
  parts.push(['Transfer', Math.max(0, a.duration_ms - parts.reduce((sum, [, ms]) => sum + ms, 0))]);
  const bar = ([, ms], i) => ms > 0 && html`<i class=${'c' + i} style=${{flex: 1000 * ms + ' 1 0'}}></i>`;
  return html`<div class="stack tight">
    <div class="phases" role="img" aria-label=${parts.map(([name, ms]) => `${name} ${duration(ms)}`).join(', ')}>
      ${parts.map(bar)}</div>
    <div class="key">${parts.map(
      ([name, ms], i) => html`
      <span><i class=${'c' + i}></i>${name} ${duration(ms)}</span>`,
    )}</div></div>`;
}

// Message shows a request or response. missing is the text if there is none.
function Message({title, message: m, missing, isLoading = false}) {
  const notStored = m?.body_missing ? `Body not available: ${m.body_missing}` : 'Body not stored.';
  const noBody = isLoading ? 'Loading …' : m?.body === '' ? 'Empty body.' : notStored;
  if (!m) return html`<div><h3>${title}</h3><p class="soft">${missing}</p></div>`;
  const header = ([name, value]) => html`
    <dt class="mono"><${Text}>${name}</></dt><dd class="mono"><${Text}>${value}</></dd>`;
  // A request of another type is shown as it was sent, even if it looks like JSON.
  const isRaw = m.url && m.headers['Content-Type'] !== 'application/json';
  const body = isRaw ? html`<${Code}>${m.body}</>` : html`<${Json} value=${m.body}/>`;
  return html`<div><h3>${title}</h3><div class="stack tight">
    ${m.url && html`<${Code}>${[m.method, m.url].join(' ').trim()}</>`}
    ${m.url_incomplete && html`<p class="soft small">${onlyWebhookUrl}</p>`}
    ${m.url_missing && html`<p class="soft small">URL not available: ${m.url_missing}.</p>`}
    <dl class="small">${Object.entries(m.headers).map(header)}</dl>
    ${m.headers_missing && html`<p class="soft small">Headers left out: ${m.headers_missing}.</p>`}
    ${m.body ? body : html`<p class="soft small">${noBody}</p>`}
    ${m.body_encoding && html`<p class="soft small">Binary, shown as Base64.</p>`}
    ${m.truncated && html`<p class="soft small">Truncated.</p>`}</div></div>`;
}

// Bodies shows what a plugin made of its input. A raw output has no lines in common with it.
function Bodies({run}) {
  if (!run.output_type)
    return run.output && html`<${Diff} before=${run.input} after=${JSON.stringify(run.output)}/>`;
  return html`<${Json} value=${run.input}/>
    <p class="soft small">Became <${Text}>${run.output_type}</>${run.output_base64 && ', shown as Base64'}:</p>
    <${Code}>${run.output_base64 ?? run.output}</>`;
}

// PluginRuns shows what each plugin did. The API computes the payloads before and after on request,
// and the runs too if only a summary of the attempt is stored.
function PluginRuns({a, hasPlugins}) {
  const [runs, setRuns] = useState(a.plugins);
  const [compared, setCompared] = useState(false),
    [missing, setMissing] = useState();
  const summaryOnly = hasPlugins && a.evidence === 'reduced';
  if (a.plugins.length === 0 && !summaryOnly) return null;
  const compare = async () => {
    const path = `/api/webhooks/${a.webhook_id}/logs?plugin_bodies=true&event_id=${encodeURIComponent(a.event_id)}`;
    const attempt = (await apiRequest('GET', path)).data.find(x => x.id === a.id);
    if (attempt?.plugins.length) setRuns(attempt.plugins);
    setMissing(attempt?.plugin_bodies_missing);
    setCompared(!attempt?.plugin_bodies_missing);
  };
  const comparable =
    !compared && !a.test && (summaryOnly || a.plugins.some(run => run.decision === 'output'));
  return html`<div>
    <div class="row spread"><h3>Plugins</h3>
      ${comparable && html`<${ActionButton} class="mini" action=${compare}>Compare before and after</>`}</div>
    ${missing && html`<p class="soft small" role="status">Not available: <${Text}>${missing}</></p>`}
    ${compared && runs.length === 0 && html`<p class="soft">No plugin ran.</p>`}
    <div class="stack tight">${runs.map(
      run => html`<div class="note">
      <div class="row"><b>${run.name}@${run.version}</b><${Badge} is=${run.decision}/>
        <span class="soft small">${duration(run.duration_us / 1000)}</span></div>
      ${run.reason && html`<p><${Text}>${run.reason}</></p>`}
      <${Logs} all=${run.logs}/>
      ${run.input && html`<${Bodies} run=${run}/>`}</div>`,
    )}</div></div>`;
}

// resendResult returns the text of a toast after a resend.
export const resendResult = ({data, warnings}) =>
  warnings?.[0]?.message || (data.replayed ? 'Resending' : 'Already waiting to be sent');

function Actions({a, onEventPage, isWebhookDeleted}) {
  const [command, setCommand] = useState();
  const {event_id, ordering_key} = a;
  const resend = () =>
    confirmedRequest('POST', `/api/webhooks/${a.webhook_id}/resend`, {event_id, ordering_key});
  const hasCommand = a.request?.body != null && /^http/i.test(a.request.url ?? '');
  const showCommand = async () => setCommand(requestCommand(a.request, a.request.url));
  return html`<div class="row">
      ${
        !a.test &&
        !onEventPage &&
        !isWebhookDeleted &&
        !a.erased &&
        (hasRole('resend') || (hasRole('replay') && a.status !== 'filtered')) &&
        html`
        <${ActionButton} class=${a.status === 'failed' ? 'main' : ''} action=${resend} success=${resendResult}>
          Resend</>`
      }
      ${hasCommand && html`<${ActionButton} action=${showCommand}>Show as cURL</>`}
      ${
        !a.test &&
        !onEventPage &&
        hasRole('read') &&
        html`
        <${Link} class="button" href=${eventAddress(a.event_id, a.ordering_key)}>View event</>`
      }
    </div>
    ${
      command &&
      html`<${Code}>${command}</>
      <p class="soft small">Signatures and custom header values are left out.</p>`
    }`;
}

const Summary = ({a}) => html`
  <div class="row"><${Badge} is=${attemptStatus(a)}/>${a.response_code && html`<b>HTTP ${a.response_code}</b>`}
    <span class="soft">attempt ${a.attempt}, ${duration(a.duration_ms)}</span></div>
  ${
    a.error &&
    html`<div class="note bad"><b><${Text}>${errorTitle(a.error, a.duration_ms)}</></b>
    ${responseExcerpt(a) && html`<div><${Text}>${responseExcerpt(a)}</></div>`}</div>`
  }`;

/**
 * Attempt shows an attempt. After Send Test, the panel around it has the summary already. isLoading means that the body
 * of the request is on its way.
 * @param {{a: any, test?: boolean, onEventPage?: boolean, hasPlugins?: boolean, isLoading?: boolean,
 *   isWebhookDeleted?: boolean}} props
 */
export const Attempt = ({
  a,
  test,
  onEventPage,
  hasPlugins,
  isLoading,
  isWebhookDeleted,
}) => html`<div class="stack" data-attempt=${a.id}>
  ${!test && html`<${Summary} a=${a}/>`}
  ${
    a.next_attempt_at &&
    html`<div class="note warn">A retry was scheduled for <${Time} exact at=${a.next_attempt_at}/>.</div>`
  }
  ${a.will_resend && html`<div class="note warn">An automatic resend was scheduled after this attempt.</div>`}
  <${Timing} a=${a}/>
  <${Actions} a=${a} onEventPage=${onEventPage} isWebhookDeleted=${isWebhookDeleted}/>
  <${PluginRuns} a=${a} hasPlugins=${hasPlugins}/>
  <${Message} title="Request" message=${a.request} isLoading=${isLoading}
    missing=${a.status === 'filtered' ? skipReasons.filtered : notSent}/>
  ${a.request?.url && !test && html`<p class="soft small">${rebuilt}</p>`}
  <${Message} title="Response" message=${a.response} missing=${a.response_code ? 'Not stored.' : 'No response.'}/>
  <dl class="small">
    <dt>Time</dt><dd><${Time} exact at=${a.created_at}/></dd>
    ${a.rule && html`<dt>Decided by</dt><dd>The rule <code>${a.rule}</code></dd>`}
    ${a.error && html`<dt>Error code</dt><dd class="mono"><${Text}>${a.error}</></dd>`}
    <dt>Event ID</dt><dd class="mono"><${Text}>${a.event_id}</></dd>
    <dt>Delivery ID</dt><dd class="mono"><${Text}>${a.delivery_id}</></dd>
    ${a.batch && html`<dt>Batch ID</dt><dd class="mono"><${Text}>${a.batch.id}</></dd>`}
    ${a.node && html`<dt>Node</dt><dd><${Text}>${a.node}</></dd>`}
    ${a.address && html`<dt>IP address</dt><dd class="mono">${a.address}</dd>`}
  </dl>
</div>`;
