// @ts-check
// The Resend dialog: it counts the events of a time range, sends or skips them, and shows the progress.
import {
  html,
  useState,
  useEffect,
  useRef,
  useApi,
  useInterval,
  apiRequest,
  useDebounced,
  count,
  hasRole,
  plural,
  Text,
} from '../../kit.js';
import {
  ActionButton,
  Checkbox,
  ErrorNote,
  EventTypeInput,
  Field,
  Fault,
  fieldError,
  isRepeatedClick,
  Modal,
  Select,
  showDialog,
  Warnings,
} from '../../components/parts.js';
import {TimeRange, timeFilter} from '../../components/time-range.js';
import {errorTitle} from '../../text/delivery-error.js';
import {reportBadInput} from '../../components/use-form.js';
import {failurePaths, replayBody} from '../failures/failure-text.js';
import {announceResend, isOpen, Job, LeftOut} from './resend-progress.js';

/**
 * @typedef {import('../failures/failure-text.js').FailureFilter & {range?: string, only?: string, delivered?: boolean,
 *   asAccepted?: boolean, per_second?: string, counted?: boolean, skip?: boolean}} Selection only is a value of scopes.
 *   counted stands for exactly the events of UnsentOffer. skip selects the waiting deliveries, to skip them.
 */

const scopes = [
  ['', 'Failed, waiting and skipped'],
  ['failed', 'Only failed deliveries'],
  ['dismissed', 'Only failed ones that were dismissed'],
];
const actions = [
  ['', 'Resend'],
  ['skip', 'Skip waiting events'],
];
const defaultRange = '24h';
const leadTime = 60e3; // ms; an event is published a moment before it causes a problem
const maySkip = id => Boolean(id) && hasRole('resend');
const fields = ['since', 'until', 'event', 'per_second'];

/**
 * lastDayOf selects the last 24 hours or the time since start, or more if the webhook's problem is older. It selects no
 * time before the webhook existed: those events would count as skipped.
 * @param {{created_at: string}} w
 * @param {import('../../text/words.js').Problem} [problem]
 * @param {string} [start]
 */
export function lastDayOf(w, problem, start) {
  const lastDay = {range: defaultRange};
  const dayAgo = Date.parse(timeFilter(lastDay).since);
  const began = [problem?.oldest_pending_at, problem?.since]
    .filter(Boolean)
    .map(at => Date.parse(at) - leadTime);

  const since = Math.max(Math.min(start ? Date.parse(start) : dayAgo, ...began), Date.parse(w.created_at));
  return since === dayAgo ? lastDay : {since: new Date(since).toISOString()};
}

/**
 * ResendButton opens the dialog with a selection. Without an id, it is for the failed deliveries of all webhooks.
 * @param {{id?: string, selection: Selection, children?: any, [prop: string]: any}} props
 */
export function ResendButton({id, selection, children = 'Resend', ...rest}) {
  if (!hasRole('replay')) return null;

  const open = () =>
    showDialog(props => html`<${ResendDialog} id=${id} selection=${selection} ...${props}/>`);
  return html`<button type="button" ...${rest} onClick=${open}>${children} …</button>`;
}

/** @param {{id?: string, selection: Selection, close: () => void, onClose: () => void}} props */
function ResendDialog({id, selection, close, onClose}) {
  const [job, setJob] = useState();
  const title = maySkip(id) ? 'Resend or skip' : id ? 'Resend' : 'Resend to all webhooks';
  return html`<${Modal} title=${title} onClose=${onClose}>${
    job
      ? html`<${Started} job=${job} close=${close}/>`
      : html`<${Choose} id=${id} selection=${selection} onStart=${setJob}/>`
  }</>`;
}

/**
 * requestOf returns the request for a selection, or null while it lacks its start. Failed deliveries have their own
 * route, which knows their causes and keeps them longer than other events.
 * @type {(id: string | undefined, selection: Selection) => {path: string, body: object} | null}
 */
export function requestOf(id, selection) {
  if (selection.counted) return {path: `/api/webhooks/${id}/unsent/resend`, body: {}};

  const {only, event, delivered, asAccepted, per_second} = selection;
  const times = timeFilter(selection);
  const rate = per_second && {per_second: Number(per_second)};

  if (only) {
    const options = {...(only === 'dismissed' && {dismissed: true}), ...(asAccepted && {as_accepted: true})};
    return {
      path: failurePaths(id).replay,
      body: {...replayBody({...selection, ...times}), ...options, ...rate},
    };
  }

  if (!times.since) return null;

  const range = {...replayBody({...times, event}), ...rate};
  if (selection.skip) return {path: `/api/webhooks/${id}/skip`, body: range};
  return {path: `/api/webhooks/${id}/resend`, body: {...range, missing: !delivered, waiting: true}};
}

/**
 * useDryRun returns the response or the error of a request's dry run, and never that of an earlier request. countedAt
 * is when the dry run was requested.
 * @type {(request: object | null) => Record<string, any>}
 */
export function useDryRun(request) {
  const [result, setResult] = useState({key: ''});
  const key = JSON.stringify(request);
  const settled = useDebounced(key);

  useEffect(() => {
    if (settled === 'null') return;

    let isCurrent = true;
    const countedAt = new Date().toISOString();
    const put = answer => isCurrent && setResult({key: settled, countedAt, ...answer});
    const {path, body} = JSON.parse(settled);
    apiRequest('POST', path, {...body, dry_run: true}).then(put, error => put({error}));
    return () => {
      isCurrent = false;
    };
  }, [settled]);
  return result.key === key ? result : {};
}

/**
 * Choose edits the selection, which can be sent only after it was counted.
 * @param {{id?: string, selection: Selection, onStart: (job: any) => void}} props
 */
function Choose({id, selection, onStart}) {
  const [form, setForm] = useState({only: '', event: '', per_second: '', ...selection});
  const change = values => setForm(now => ({...now, ...values}));
  const changeScope = only => {
    // An event can be days older than its failure, so the same start would leave out the failed events.
    const startsAtFailure = selection.only && form.since && form.since === selection.since;
    if (!only && startsAtFailure) change({only, range: 'custom', since: ''});
    else change({only, range: form.range || (only ? '' : defaultRange)});
  };
  const changeAction = action => {
    changeScope('');
    change({skip: action === 'skip'});
  };
  const dryRun = useDryRun(requestOf(id, form));
  const {error} = dryRun;

  const confirmation = html`<${Confirmation} id=${id} selection=${form} dryRun=${dryRun} onStart=${onStart}/>`;
  if (form.counted) return confirmation;

  const hint = form.only
    ? 'Each gets a fresh set of retries.'
    : 'The current filter applies, and plugins may skip events again.';
  const cause = form.error ? errorTitle(form.error) : form.response_code && 'HTTP ' + form.response_code;
  const timeError = fieldError(error, 'since') || fieldError(error, 'until');
  return html`
    ${
      maySkip(id) &&
      html`<${Field} label="Action" hint=${form.skip && 'Skipped events raise no alarm. You can resend them later.'}>
      <${Select} options=${actions} value=${form.skip ? 'skip' : ''} onChange=${changeAction}/></>`
    }
    ${
      !form.skip &&
      html`<${Field} label="Events" hint=${hint}>
      <${Select} options=${id ? scopes : scopes.slice(1)} value=${form.only} onChange=${changeScope}/></>`
    }
    ${
      form.only &&
      cause &&
      html`<div class="row"><span>Cause: <b><${Text}>${cause}</></b></span>
      <button type="button" class="mini" onClick=${() => change({error: '', response_code: ''})}>
        All causes</button></div>`
    }
    <div class="field"><span class="label">${form.only ? 'Time of the failure' : 'Time of the event'}</span>
      <div class="times"><${TimeRange} params=${form} onChange=${change} required=${!form.only}/></div>
      <${Fault} error=${timeError}/></div>
    <div class="two">
      <${Field} label="Event type (optional)" error=${fieldError(error, 'event')}
          hint="order.* means all order events.">
        <${EventTypeInput} value=${form.event} onInput=${e => change({event: e.target.value.trim()})}/></>
      <${Field} label="Rate limit, per second (optional)" error=${fieldError(error, 'per_second')}>
        <input type="number" min="1" max="10000" value=${form.per_second}
          onInput=${e => change({per_second: e.target.value})}/></>
    </div>
    ${
      !form.only &&
      !form.skip &&
      html`<${Checkbox} checked=${!!form.delivered} onChange=${delivered => change({delivered})}>
      Also send events that were delivered</>`
    }
    ${
      form.only &&
      hasRole('resend') &&
      html`<${Checkbox} checked=${!!form.asAccepted} onChange=${asAccepted => change({asAccepted})}>
      Use the plugins from when the event was published</>`
    }
    ${confirmation}`;
}

/** describeParts divides the count of a dry run: "2 failed, 29 waiting". */
function describeParts({by_status: statuses = {delivered: 0}, repeated = 0}) {
  const parts = {
    ...statuses,
    delivered: statuses.delivered - repeated,
    'repeated to keep the order': repeated,
  };
  return Object.entries(parts)
    .filter(([, n]) => n > 0)
    .map(([part, n]) => `${count(n)} ${part}`)
    .join(', ');
}

/**
 * Confirmation shows the result of useDryRun for a selection, and the button that sends it. The children are further
 * buttons.
 * @param {{id?: string, selection: Selection, dryRun: Record<string, any>, onStart: (job: any) => void,
 *   children?: any}} props
 */
export function Confirmation({id, selection, dryRun, onStart, children}) {
  const {data: found, warnings, error, countedAt} = dryRun;
  const request = requestOf(id, selection);
  const send = async () => {
    if (reportBadInput(document.querySelector('dialog[open]') ?? document.body)) return;

    // A skip must not take events that were published after the count.
    const body = selection.skip ? {until: countedAt, ...request.body} : request.body;
    const {data} = await apiRequest('POST', request.path, body);
    onStart(data.job);
    announceResend();
  };

  // One event can have a delivery to each webhook.
  const [one, many] = id ? ['event', 'events'] : ['delivery', 'deliveries'];
  const status = () => {
    if (error) return !fields.includes(error.field) && html`<${ErrorNote} error=${error}/>`;
    if (!request) return html`<p class="soft">Choose a start date.</p>`;
    if (!found) return html`<p class="soft">Counting …</p>`;

    const parts = describeParts(found);
    const verb = selection.skip ? 'skipped' : 'sent';
    return html`<p>${found.at_least && 'At least '}<b data-count>${count(found.count)}</b>
      ${` ${found.count === 1 ? one : many} will be ${verb}${parts && ': ' + parts}.`}
      ${found.replaced > 0 && ` Newer events replace ${count(found.replaced)} of them.`}</p>
      <${Warnings} all=${warnings}/><${LeftOut} of=${found.left_out}/>`;
  };

  return html`<div class="stack tight" role="status">${status()}</div>
    <div class="row"><${ActionButton} class="main" disabled=${!found?.count} action=${send}>
      ${selection.skip ? 'Skip' : 'Resend'} ${found && plural(found.count, one, many)}</>${children}</div>`;
}

/** @param {{job: any, close: () => void}} props */
export function Started({job, close}) {
  const {data: current = job, error, reload} = useApi('/api/jobs/' + job.id);
  useInterval(1000, reload, isOpen(current));

  const done = useRef();
  useEffect(() => done.current.focus(), []);

  return html`${error && html`<${ErrorNote} error=${error} retry=${reload}/>`}
    <div role="status"><${Job} job=${current} onStop=${reload}/></div>
    <div class="row">
      <button type="button" class="main" ref=${done} onClick=${e => isRepeatedClick(e) || close()}>Done</button>
      ${isOpen(current) && html`<span class="soft">It continues in the background.</span>`}</div>`;
}
