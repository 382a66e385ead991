// @ts-check
// Deliveries that ran out of retries by cause: a webhook's tab, and the page for all webhooks.
import {
  html,
  useState,
  useEffect,
  useRef,
  apiRequest,
  useApi,
  useDebounced,
  useInterval,
  useLiveList,
  useParams,
  query,
  count,
  plural,
  Link,
  Text,
  Time,
  hasRole,
} from '../../kit.js';
import {Badge, ActionButton, Panel, Empty, NoMatches, Loaded} from '../../components/parts.js';
import {confirmedRequest} from '../../components/ask-first.js';
import {TimeRange, timeFilter} from '../../components/time-range.js';
import {Table} from '../../lists/table.js';
import {StoredSince} from '../../lists/stored-since.js';
import {TextFilter, useFilterInputs} from '../../lists/text-filter.js';
import {Causes} from './failure-causes.js';
import {DismissDialog, dismissResult} from './dismiss.js';
import {FailureDrawer, reasonOf, shownStatus} from './failure.js';
import {PayloadLine} from '../../lists/excerpt.js';
import {failurePaths, total} from './failure-text.js';
import {skipReasons} from '../../text/words.js';
import {ResendButton} from '../resend/resend.js';
import {announceResend, ResendProgress, useResends} from '../resend/resend-progress.js';

const maxSelected = 1000; // the API's limit for deliveries that are named one by one
const noFilter = {range: '', since: '', until: '', event: '', response_code: '', error: ''};

// Old bookmarks have replayed=1.
const statusOf = params => params.status || (params.replayed === '1' ? 'any' : 'dead');

// selectableOf returns the status of the deliveries that the causes count, and that can be selected.
const selectableOf = params => (params.status === 'dismissed' ? 'dismissed' : 'dead');

// selectionOf returns what the Resend dialog starts with: the deliveries that the page's filter selects.
/** @param {Record<string, string>} params */
function selectionOf({status, range, since, until, event = '', response_code, error}) {
  return {only: status === 'dismissed' ? status : 'failed', range, since, until, event, response_code, error};
}

const resendResult = ({data}) => (data.job_id ? 'Resending' : 'Resending ' + count(data.replayed));

// useFailures loads the failed deliveries that a filter selects, and their causes. Both follow new attempts.
function useFailures(id, filter, params) {
  const status = statusOf(params);
  const paths = failurePaths(id);
  const list = useLiveList({
    path: paths.list + query({...filter, status: status === 'any' ? '' : status}),
    stream: {kind: 'attempt', webhook_id: id},
    // An attempt without a next one may have made a failed delivery. The API knows if it passes the filter.
    matches: (/** @type {any} */ a) =>
      a.status === 'failed' && !a.next_attempt_at && !a.test ? null : false,
    update: (/** @type {any} */ f, /** @type {any} */ a) =>
      a.webhook_id === f.webhook_id &&
      a.event_id === f.event_id &&
      a.ordering_key === f.ordering_key &&
      a.replay
        ? {...f, ...statusAfter(a)}
        : f,
  });
  // A resend that the filter or a newer event ends has no attempt, so the stream doesn't tell.
  useInterval(2000, list.reload, Boolean(list.rows?.some(f => f.status === 'replaying')));

  const causes = useApi(paths.causes + query({...filter, status: selectableOf(params)})),
    shown = useRef(causes);
  if (causes.data || causes.error) shown.current = causes; // those of the last filter stay until then
  const changed = useDebounced(`${list.rows?.filter(f => f.status === 'dead').length} ${list.held}`, 1000);
  useEffect(causes.reload, [changed]);
  return {list, causes: shown.current};
}

const statusAfter = attempt =>
  attempt.status !== 'failed'
    ? {status: 'replayed', delivery_status: attempt.status, will_resend: false}
    : {
        status: attempt.next_attempt_at ? 'replaying' : 'dead',
        delivery_status: null,
        will_resend: attempt.will_resend,
      };

export const AllFailures = () => html`<div class="page">
  <div class="head"><div class="grow"><h1>Failed deliveries</h1>
    <p class="sub">Deliveries of all webhooks that ran out of retries</p></div></div>
  <${ResendProgress} withRecent/><${Failures}/></div>`;

/**
 * Failures shows the failed deliveries of a webhook, or of all webhooks without one.
 * @param {{w?: {id: string}, onChange?: () => void}} props
 */
export function Failures({w, onChange}) {
  const id = w?.id;
  const [params, setParams] = useParams();
  const {event, response_code, error} = params,
    filter = {...timeFilter(params), event, response_code, error},
    isFiltered = Object.values(filter).some(Boolean);
  const {list, causes} = useFailures(id, filter, params);
  const [toDismiss, setToDismiss] = useState(/** @type {object | undefined} */ (undefined));
  const showsDismissed = params.status === 'dismissed';
  const refresh = () => {
    list.reload();
    causes.reload();
  };
  useResends(refresh);
  const send = async (body, webhookId = id) => {
    const result = await confirmedRequest('POST', failurePaths(webhookId).replay, {
      ...body,
      ...(showsDismissed && {dismissed: true}),
    });
    announceResend();
    return result;
  };
  const replay = hasRole('replay') ? send : undefined;
  const sendDismissal = async (body, webhookId = id) => {
    const result = await apiRequest('POST', failurePaths(webhookId).dismiss, body);
    refresh();
    onChange?.();
    return result;
  };
  const dismiss = replay && !showsDismissed ? sendDismissal : undefined;
  // A delivery that fails later than those on the page is new, so it is not dismissed with them.
  const newest = causes.data
    ?.map(cause => cause.last_failed_at)
    .sort()
    .pop();
  const askToDismiss = dismiss && ((only = {}) => setToDismiss({...filter, ...only, until: newest}));
  const openWebhook = id || encodeURIComponent(params.of || '');
  const isEmpty = list.rows?.length === 0 && !list.more && !causes.data?.length;
  const empty = () =>
    isFiltered || showsDismissed
      ? html`<${NoMatches} what="failed deliveries" onClear=${() => setParams({...noFilter, status: ''})}>
        <${StoredSince} at=${list.storedSince}/></>`
      : html`<${Panel}><${Empty} title="No failed deliveries">
        <p>Deliveries that run out of retries are listed here.</p>
        ${list.storedSince && html`<${StoredSince} at=${list.storedSince}/>`}
      </></>`;
  return html`<div class="stack">
    <${Filters} params=${params} onChange=${setParams}/>
    ${
      causes.data?.length > 0 &&
      html`<${Causes} causes=${causes.data} atLeast=${causes.at_least} id=${id} selection=${selectionOf(params)}
      onDismiss=${askToDismiss} onChange=${setParams}/>`
    }
    <${Loaded} of=${list}>${() =>
      isEmpty
        ? empty()
        : html`<${Deliveries} list=${list} causes=${causes} filter=${filter} params=${params} onChange=${setParams}
          id=${id} replay=${replay} dismiss=${dismiss} onDismiss=${askToDismiss}/>`}</>
    ${
      params.failure &&
      openWebhook &&
      html`<${FailureDrawer} key=${params.failure} webhookId=${openWebhook} id=${params.failure} failedAt=${params.at}
      row=${list.rows?.find(f => f.id === params.failure)} namesWebhook=${!id}
      replay=${replay && (body => replay(body, openWebhook))}
      dismiss=${dismiss && (body => dismiss(body, openWebhook))}
      onClose=${() => setParams({failure: '', at: '', of: ''})}/>`
    }
    ${
      toDismiss &&
      html`<${DismissDialog} id=${id} filter=${toDismiss} dismiss=${sendDismissal}
      onClose=${() => setToDismiss(undefined)}/>`
    }</div>`;
}

function Filters({params, onChange}) {
  const inputs = useFilterInputs();
  return html`<div class="filters">
    <${TimeRange} params=${params} onChange=${onChange}/>
    <${TextFilter} ...${inputs.event} label="Event type" placeholder="Event type" value=${params.event}
      onChange=${event => onChange({event})}/>
    <${TextFilter} ...${inputs.response_code} label="HTTP status code" placeholder="HTTP status code"
      value=${params.response_code} onChange=${response_code => onChange({response_code})}/>
    <select aria-label="Status" value=${statusOf(params)}
      onChange=${e => onChange({status: e.target.value === 'dead' ? '' : e.target.value, replayed: ''})}>
      <option value="dead">Failed</option><option value="dismissed">Dismissed</option>
      <option value="any">Any status</option></select></div>`;
}

// Deliveries lists the failed deliveries. Selecting all means all that match the filter, loaded or not.
function Deliveries({id, list, causes, filter, params, onChange, replay, dismiss, onDismiss}) {
  const isForAll = !id;
  const selectable = selectableOf(params);
  const [selected, setSelected] = useState(/** @type {Set<string> | 'all'} */ (new Set()));
  useEffect(() => setSelected(new Set()), [JSON.stringify(filter), selectable]);
  const failed = list.rows.filter(f => f.status === selectable),
    all = total(causes.data || []);
  const isSelected = f => selected === 'all' || selected.has(f.id);
  const select = (id, on) => {
    const next = new Set(selected === 'all' ? failed.slice(0, maxSelected).map(f => f.id) : selected);
    on ? next.add(id) : next.delete(id);
    setSelected(next);
  };
  useResends(() => selected === 'all' && setSelected(new Set()));
  // Deliveries are replayed or dismissed by their ids at their webhooks.
  const forChosen = async send => {
    const byWebhook = new Map();
    for (const f of list.rows.filter(isSelected))
      byWebhook.set(f.webhook_id, [...(byWebhook.get(f.webhook_id) || []), f.id]);
    const data = {replayed: 0, count: 0, job_id: undefined};
    for (const [webhookId, ids] of byWebhook) {
      const result = await send({failure_ids: ids}, webhookId);
      data.replayed += result.data.replayed ?? 0;
      data.count += result.data.count ?? 0;
      data.job_id ||= result.data.job_id;
    }
    setSelected(new Set());
    return {data};
  };
  const open = (f, options) =>
    onChange({failure: f.id, at: f.failed_at, ...(isForAll && {of: f.webhook_id})}, options);
  const row = (f, props) => html`<tr key=${f.id} ...${props} onClick=${() => open(f, {push: true})}>
    ${
      replay &&
      html`<td onClick=${e => e.stopPropagation()}><input type="checkbox" aria-label=${'Select ' + f.id}
      disabled=${f.status !== selectable} checked=${f.status === selectable && isSelected(f)}
      onChange=${e => select(f.id, e.target.checked)}/></td>`
    }
    <td class="failure"><button class="plain" aria-haspopup="dialog"><${Text}>${f.event}</></button>
      <span class="hide mono soft small"><${Text}>${f.event_id}</></span>
      ${f.will_resend && html`<div class="soft small">Will be resent automatically</div>`}
      ${skipReasons[f.delivery_status] && html`<div class="soft small">${skipReasons[f.delivery_status]}</div>`}
      <div class="phone soft small"><span>
        ${isForAll && html`<${Text}>${f.webhook_name}</> · `}<${Text}>${reasonOf(f)}</>${' · '}
        <${Time} at=${f.failed_at}/></span></div>
      <${PayloadLine} references=${f.references} body=${f.payload}/></td>
    ${
      isForAll &&
      html`<td class="clip hide"><${Link} href=${`/webhooks/${f.webhook_id}/failures`}
        onClick=${e => e.stopPropagation()}><${Text}>${f.webhook_name}</></></td>`
    }
    <td class="clip hide soft" title=${reasonOf(f)}><${Text}>${reasonOf(f)}</></td>
    <td class="hide"><${Time} at=${f.failed_at}/></td>
    <td class="num">${
      f.status === selectable && replay
        ? html`<${ActionButton} class="mini" action=${() => replay({failure_ids: [f.id]}, f.webhook_id)}
          success="Resending">Resend</>`
        : html`<${Badge} is=${shownStatus(f)}/>
          ${f.status === 'dismissed' && html`<div class="soft small">dismissed</div>`}`
    }</td></tr>`;
  const selectAll = html`<input type="checkbox" aria-label="Select all" checked=${selected === 'all'}
    indeterminate=${selected !== 'all' && selected.size > 0}
    onChange=${e => setSelected(e.target.checked ? 'all' : new Set())}/>`;
  const heads = [
    ...(replay ? [[selectAll, 46]] : []),
    ['Event'],
    ...(isForAll ? [['Webhook', 170, 'hide']] : []),
    ['Cause', 170, 'hide failure-cause'],
    ['Failed', 110, 'hide'],
    [html`<span class="skip">Actions</span>`, 132, 'action'],
  ];
  const chosen = selected === 'all' ? all : selected.size;
  const actions =
    replay &&
    chosen > 0 &&
    html`<span class="soft small">${
      selected === 'all'
        ? `All ${count(all)}${causes.at_least ? '+' : ''} selected`
        : count(chosen) + ' selected'
    }</span>
    ${
      selected === 'all'
        ? html`<${ResendButton} id=${id} selection=${selectionOf(params)}>Resend selected</>`
        : html`<${ActionButton} action=${() => forChosen(replay)} success=${resendResult}>Resend selected</>`
    }
    ${
      dismiss &&
      (selected === 'all'
        ? html`<button type="button" onClick=${() => onDismiss()}>Dismiss selected …</button>`
        : html`<${ActionButton} action=${() => forChosen(dismiss)} success=${dismissResult}>Dismiss selected</>`)
    }`;
  return html`<${Table} title=${title(list, params, all, causes.at_least)} list=${list} row=${row} heads=${heads}
    actions=${actions} openId=${params.failure} onStep=${f => open(f)}/>`;
}

const title = (list, params, all, atLeast) =>
  statusOf(params) !== 'dead' || (all === 0 && list.rows.length > 0)
    ? 'Deliveries'
    : (atLeast ? 'At least ' : '') + plural(all, 'failed delivery', 'failed deliveries');
