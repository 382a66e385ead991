// @ts-check
// A replay or resend of many deliveries: the dialog that counts and starts it.
import {
  html,
  useState,
  useEffect,
  apiRequest,
  useDebounced,
  count,
  hasRole,
  plural,
  ApiText,
  Link,
  Text,
} from '../../kit.js';
import {
  ActionButton,
  Checkbox,
  Choices,
  ErrorNote,
  EventTypeInput,
  Field,
  fieldError,
  Modal,
} from '../../components/parts.js';
import {TimeRange, timeFilter} from '../../components/time-range.js';
import {errorTitle} from '../../text/delivery-error.js';
import {failurePaths, replayBody} from './failure-text.js';

/**
 * replayResult returns the text that follows a replay.
 * @param {{data: {job_id?: string, replayed: number}}} response
 */
export const replayResult = ({data}) =>
  data.job_id
    ? 'Replay runs in the background. Its progress is shown with the failed deliveries.'
    : 'Replaying ' + plural(data.replayed, 'delivery', 'deliveries');

const resendResult = ({data}) =>
  data.job_id
    ? 'Resending in the background. The progress is shown with the failed deliveries.'
    : 'Resending ' + plural(data.replayed, 'event');

const leftOutReasons = {
  switched_off: 'switched off',
  paused: 'paused',
  job_running: 'busy with another replay',
};

/**
 * LeftOut says which webhooks a replay for all leaves out, and why.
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

const resendKinds = [
  ['all', 'All events'],
  ['missing', 'Only missed events'],
];
const descriptions = {
  failed: 'Each delivery gets a fresh set of retries. If it fails again, it returns to the list.',
  all: 'Also the events that the receiver already got – for example after it has lost data. They keep their IDs.',
  missing:
    'Events that this webhook should have received but didn’t – for example because it was switched off.',
};
const fields = ['since', 'until', 'event', 'per_second'];

// requestBody returns the body of the API request, or undefined while the start of a resend isn't set.
function requestBody(kind, {event, response_code, error, per_second, asAccepted, dismissed, ...range}) {
  const times = timeFilter(range);
  if (kind !== 'failed' && !times.since) return undefined;
  return {
    ...replayBody({...times, event, response_code, error}),
    ...(kind === 'missing' && {missing: true}),
    ...(dismissed && {dismissed}),
    ...(per_second && {per_second: Number(per_second)}),
    ...(asAccepted && {as_accepted: true}),
  };
}

/**
 * ReplayDialog replays failed deliveries, or with isResend resends the events of a time range. Only what it has counted
 * can be sent. Without an id, it is for all webhooks.
 *
 * @param {{id?: string, params: Record<string, string>, isResend?: boolean, onClose: () => void,
 *   onReplay: (result: any) => void}} props params are those of the page: its filter is suggested
 */
export function ReplayDialog({id, params, isResend = false, onClose, onReplay}) {
  const {range = '', since = '', until = '', event = '', response_code = '', error: cause = ''} = params;
  const [kind, setKind] = useState(isResend ? 'all' : 'failed'),
    [form, setForm] = useState({
      ...{range, since, until, event, response_code, error: cause},
      ...{per_second: '', asAccepted: false, dismissed: params.status === 'dismissed'},
    }),
    [counted, setCounted] = useState(/** @type {Record<string, any>} */ ({}));
  const change = values => setForm(now => ({...now, ...values}));
  const body = requestBody(kind, form),
    key = JSON.stringify(body || null),
    settledKey = useDebounced(key);
  const send = request =>
    apiRequest('POST', isResend ? `/api/webhooks/${id}/resend` : failurePaths(id).replay, request);
  useEffect(() => {
    if (settledKey === 'null') return;
    let cancelled = false;
    const put = result => cancelled || setCounted({key: settledKey, ...result});
    send({...JSON.parse(settledKey), dry_run: true}).then(
      ({data, warnings}) => put({found: {...data, warnings}}),
      error => put({error}),
    );
    return () => {
      cancelled = true;
    };
  }, [settledKey]);
  const {found, error} = counted.key === key ? counted : {found: undefined, error: undefined};
  const [verb, one, many] = isResend ? ['Resend', 'event', 'events'] : ['Replay', 'delivery', 'deliveries'];
  const noun = found?.count === 1 ? one : many;
  const status = () => {
    if (error) return !fields.includes(error.field) && html`<${ErrorNote} error=${error}/>`;
    if (!body) return html`<p class="soft">Choose a start date.</p>`;
    if (!found) return html`<p class="soft">Counting …</p>`;
    return html`<p>${found.at_least && 'At least '}<b data-count>${count(found.count)}</b> ${noun} will be sent.</p>
      ${found.warnings?.map(w => html`<div class="note warn">Note: <${ApiText}>${w.message}</></div>`)}
      <${LeftOut} of=${found.left_out}/>`;
  };
  const replay = async () => {
    const result = await send(body);
    onReplay(result);
    onClose();
    return result;
  };
  const timeError = fieldError(error, 'since') || fieldError(error, 'until');
  return html`<${Modal} title=${id ? `${verb} ${many}` : 'Replay for all webhooks'} onClose=${onClose}>
    ${isResend && html`<${Choices} label="Events" value=${kind} onChange=${setKind} options=${resendKinds}/>`}
    <p class="soft">${descriptions[kind]}</p>
    ${
      (form.error || form.response_code) &&
      html`<div class="row"><span>Only those that failed with
      <b> <${Text}>${form.error ? errorTitle(form.error) : 'HTTP ' + form.response_code}</></b></span>
      <button type="button" class="mini" onClick=${() => change({error: '', response_code: ''})}>
        All causes</button></div>`
    }
    <div class="field"><span class="label">Time</span>
      <div class="times"><${TimeRange} params=${form} onChange=${change} required=${isResend}/></div>
      ${timeError && html`<span class="fault" role="alert">${timeError}</span>`}</div>
    <div class="two">
      <${Field} label="Event type (optional)" error=${fieldError(error, 'event')}
          hint="order.* means all order events.">
        <${EventTypeInput} value=${form.event} onInput=${e => change({event: e.target.value.trim()})}/></>
      <${Field} label="Rate limit, per second (optional)" error=${fieldError(error, 'per_second')}>
        <input type="number" min="1" max="10000" value=${form.per_second}
          onInput=${e => change({per_second: e.target.value})}/></>
    </div>
    ${
      !isResend &&
      hasRole('resend') &&
      html`<${Checkbox} checked=${form.asAccepted} onChange=${asAccepted => change({asAccepted})}>
      Use the plugins from when the event was published</>`
    }
    <div class="stack tight" role="status">${status()}</div>
    <div class="row"><${ActionButton} class="main" disabled=${!found || found.count === 0} action=${replay}
      success=${isResend ? resendResult : replayResult}>
      ${found ? `${verb} ${count(found.count)} ${noun}` : verb}</></div></>`;
}
