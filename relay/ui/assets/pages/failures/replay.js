// @ts-check
// The replay of many deliveries: the dialog that counts and starts it.
import {
  html,
  useState,
  useEffect,
  apiRequest,
  useDebounced,
  count,
  hasRole,
  plural,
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

const kinds = [
  ['failed', 'Failed deliveries'],
  ['missing', 'Missed events'],
];
const descriptions = {
  failed: 'Each delivery gets a fresh set of retries. If it fails again, it returns to the list.',
  missing:
    'Events that this webhook should have received but didn’t – for example because it was switched off.',
};
const fields = ['since', 'until', 'event', 'per_second'];

// requestBody returns the body of the API request, or undefined while the first time of missed events isn't set.
function requestBody(isMissing, {event, response_code, error, per_second, asAccepted, ...range}) {
  const times = timeFilter(range);
  if (isMissing && !times.since) return undefined;
  return {
    ...(isMissing
      ? {...times, ...(event && {event}), missing: true}
      : replayBody({...times, event, response_code, error})),
    ...(per_second && {per_second: Number(per_second)}),
    ...(asAccepted && !isMissing && {as_accepted: true}),
  };
}

/**
 * ReplayDialog counts the deliveries first. Only what was counted can be replayed. Without an id, it is for all
 * webhooks.
 *
 * @param {{id?: string, params: Record<string, string>, missing?: boolean, onClose: () => void,
 *   onReplay: (result: any) => void}} props params are those of the page: its filter is suggested
 */
export function ReplayDialog({id, params, missing = false, onClose, onReplay}) {
  const {range = '', since = '', until = '', event = '', response_code = '', error: cause = ''} = params;
  const [kind, setKind] = useState(missing ? 'missing' : 'failed'),
    [form, setForm] = useState({
      ...{range, since, until, event, response_code, error: cause},
      ...{per_second: '', asAccepted: false},
    }),
    [counted, setCounted] = useState(/** @type {Record<string, any>} */ ({}));
  const change = values => setForm(now => ({...now, ...values}));
  const isMissing = kind === 'missing';
  // Missed events need a first time.
  const values = isMissing && !form.range && !form.since && !form.until ? {...form, range: '24h'} : form;
  const body = requestBody(isMissing, values),
    key = JSON.stringify(body || null),
    settledKey = useDebounced(key);
  const send = request =>
    apiRequest('POST', request.missing ? `/api/webhooks/${id}/resend` : failurePaths(id).replay, request);
  useEffect(() => {
    if (settledKey === 'null') return;
    let cancelled = false;
    const put = result => cancelled || setCounted({key: settledKey, ...result});
    send({...JSON.parse(settledKey), dry_run: true}).then(
      ({data}) => put({found: data}),
      error => put({error}),
    );
    return () => {
      cancelled = true;
    };
  }, [settledKey]);
  const {found, error} = counted.key === key ? counted : {found: undefined, error: undefined};
  const deliveries = found?.count === 1 ? 'delivery' : 'deliveries';
  const status = () => {
    if (error) return !fields.includes(error.field) && html`<${ErrorNote} error=${error}/>`;
    if (!body) return html`<p class="soft">Choose a start date.</p>`;
    if (!found) return html`<p class="soft">Counting …</p>`;
    return html`<p>${found.at_least && 'At least '}<b data-count>${count(found.count)}</b> ${deliveries} will be
      replayed.</p><${LeftOut} of=${found.left_out}/>`;
  };
  const replay = async () => {
    const result = await send(body);
    onReplay(result);
    onClose();
    return result;
  };
  const timeError = fieldError(error, 'since') || fieldError(error, 'until');
  return html`<${Modal} title=${id ? 'Replay deliveries' : 'Replay for all webhooks'} onClose=${onClose}>
    ${id && html`<${Choices} label="Deliveries" value=${kind} onChange=${setKind} options=${kinds}/>`}
    <p class="soft">${descriptions[kind]}</p>
    ${
      !isMissing &&
      (form.error || form.response_code) &&
      html`<div class="row"><span>Only those that failed with
      <b> <${Text}>${form.error ? errorTitle(form.error) : 'HTTP ' + form.response_code}</></b></span>
      <button type="button" class="mini" onClick=${() => change({error: '', response_code: ''})}>
        All causes</button></div>`
    }
    <div class="field"><span class="label">Time</span>
      <div class="times"><${TimeRange} key=${kind} params=${values} onChange=${change} required=${isMissing}/></div>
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
      !isMissing &&
      hasRole('resend') &&
      html`<${Checkbox} checked=${form.asAccepted} onChange=${asAccepted => change({asAccepted})}>
      Use the filter and plugins from when the event was published</>`
    }
    <div class="stack tight" role="status">${status()}</div>
    <div class="row"><${ActionButton} class="main" disabled=${!found || found.count === 0} action=${replay}
      success=${replayResult}>${found ? `Replay ${count(found.count)} ${deliveries}` : 'Replay'}</></div></>`;
}
