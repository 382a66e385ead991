// @ts-check
// The Failed deliveries tab of a webhook: deliveries that ran out of retries by cause, and their replay.
import {
  html,
  useState,
  useEffect,
  useRef,
  apiRequest,
  useApi,
  useDebounced,
  useLiveList,
  useParams,
  query,
  count,
  plural,
  Text,
  Time,
  hasRole,
} from './kit.js';
import {Badge, ActionButton, Checkbox, Panel, Empty, NoMatches, Loaded} from './parts.js';
import {TimeRange, timeFilter} from './time-range.js';
import {Table} from './table.js';
import {TextFilter, useFilterInputs} from './text-filter.js';
import {Causes, ReplayButton} from './failure-causes.js';
import {FailureDrawer, reasonOf} from './failure.js';
import {replayBody, total} from './failure-text.js';
import {ReplayDialog, replayResult} from './replay.js';
import {ReplayProgress} from './replay-progress.js';

const maxSelected = 1000; // the API's limit for deliveries that are named one by one
const noFilter = {range: '', since: '', until: '', event: '', response_code: '', error: ''};

// useFailures loads the failed deliveries that a filter selects, and their causes. Both follow new attempts.
function useFailures(id, filter, showReplayed) {
  const path = `/api/webhooks/${id}/replay`;
  const list = useLiveList({
    path: path + query({...filter, status: showReplayed ? '' : 'dead'}),
    stream: {kind: 'attempt', webhook_id: id},
    // An attempt without a next one may have made a failed delivery. The API knows if it passes the filter.
    matches: (/** @type {any} */ a) =>
      a.status === 'failed' && !a.next_attempt_at && !a.test ? null : false,
    update: (/** @type {any} */ f, /** @type {any} */ a) =>
      a.event_id === f.event_id && a.ordering_key === f.ordering_key && a.replay
        ? {...f, status: statusAfter(a)}
        : f,
  });
  const causes = useApi(path + '/causes' + query(filter)),
    shown = useRef(causes);
  if (causes.data || causes.error) shown.current = causes; // those of the last filter stay until then
  const changed = useDebounced(`${list.rows?.filter(f => f.status === 'dead').length} ${list.held}`, 1000);
  useEffect(causes.reload, [changed]);
  return {path, list, causes: shown.current};
}

const statusAfter = attempt =>
  attempt.status !== 'failed' ? 'replayed' : attempt.next_attempt_at ? 'replaying' : 'dead';

/** @param {{w: {id: string}}} props */
export function Failures({w: {id}}) {
  const [params, setParams] = useParams(),
    showReplayed = params.replayed === '1';
  const {event, response_code, error} = params,
    filter = {...timeFilter(params), event, response_code, error},
    isFiltered = Object.values(filter).some(Boolean);
  const {path, list, causes} = useFailures(id, filter, showReplayed);
  const [dialog, setDialog] = useState(/** @type {Record<string, any> | undefined} */ (undefined)),
    [replays, setReplays] = useState(0);
  const refresh = () => {
    list.reload();
    causes.reload();
  };
  const onReplay = () => {
    refresh();
    setReplays(n => n + 1);
  };
  const send = async body => {
    const result = await apiRequest('POST', path, body);
    onReplay();
    return result;
  };
  const replay = hasRole('replay') ? send : undefined;
  const openDialog = (changes = {}) => setDialog({params: {...params, ...changes}});
  const isEmpty = list.rows?.length === 0 && !list.more && !causes.data?.length;
  const empty = () =>
    isFiltered
      ? html`<${NoMatches} what="failed deliveries" onClear=${() => setParams(noFilter)}/>`
      : html`<${Panel}><${Empty} title="No failed deliveries">
        <p>Deliveries that run out of retries are listed here.</p>
        ${
          replay &&
          html`<button onClick=${() => setDialog({missing: true, params})}>Send missed events …</button>`
        }
      </></>`;
  return html`<div class="stack">
    <${Filters} params=${params} onChange=${setParams}/>
    <${ReplayProgress} id=${id} replays=${replays} onFinish=${refresh}/>
    ${
      causes.data?.length > 0 &&
      html`<${Causes} causes=${causes.data} atLeast=${causes.at_least} params=${params} filter=${filter}
      replay=${replay} onOpenDialog=${openDialog} onChange=${setParams}/>`
    }
    <${Loaded} of=${list}>${() =>
      isEmpty
        ? empty()
        : html`<${Deliveries} list=${list} causes=${causes} filter=${filter} params=${params} onChange=${setParams}
          replay=${replay} onOpenDialog=${openDialog}/>`}</>
    ${
      params.failure &&
      html`<${FailureDrawer} key=${params.failure} webhookId=${id} id=${params.failure} failedAt=${params.at}
      row=${list.rows?.find(f => f.id === params.failure)} replay=${replay}
      onClose=${() => setParams({failure: '', at: ''})}/>`
    }
    ${
      dialog &&
      html`<${ReplayDialog} id=${id} ...${dialog} onClose=${() => setDialog(undefined)} onReplay=${onReplay}/>`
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
    <${Checkbox} checked=${params.replayed === '1'} onChange=${on => onChange({replayed: on ? '1' : ''})}>
      Show replayed</></div>`;
}

// Deliveries lists the failed deliveries. Selecting all means all that match the filter, loaded or not.
function Deliveries({list, causes, filter, params, onChange, replay, onOpenDialog}) {
  const [selected, setSelected] = useState(/** @type {Set<string> | 'all'} */ (new Set()));
  useEffect(() => setSelected(new Set()), [JSON.stringify(filter)]);
  const failed = list.rows.filter(f => f.status === 'dead'),
    all = total(causes.data || []);
  const isSelected = f => selected === 'all' || selected.has(f.id);
  const select = (id, on) => {
    const next = new Set(selected === 'all' ? failed.slice(0, maxSelected).map(f => f.id) : selected);
    on ? next.add(id) : next.delete(id);
    setSelected(next);
  };
  const replaySelected = async body => {
    const result = await replay(body);
    setSelected(new Set());
    return result;
  };
  const open = (f, options) => onChange({failure: f.id, at: f.failed_at}, options);
  const row = (f, props) => html`<tr key=${f.id} ...${props} onClick=${() => open(f, {push: true})}>
    ${
      replay &&
      html`<td onClick=${e => e.stopPropagation()}><input type="checkbox" aria-label=${'Select ' + f.id}
      disabled=${f.status !== 'dead'} checked=${f.status === 'dead' && isSelected(f)}
      onChange=${e => select(f.id, e.target.checked)}/></td>`
    }
    <td class="clip"><button class="plain" aria-haspopup="dialog"><${Text}>${f.event}</></button></td>
    <td class="clip hide soft"><${Text}>${reasonOf(f)}</></td>
    <td class="clip hide mono soft"><${Text}>${f.event_id}</></td>
    <td><${Time} at=${f.failed_at}/></td>
    <td class="num">${
      f.status === 'dead' && replay
        ? html`<${ActionButton} class="mini" action=${() => replay({failure_id: f.id})} success="Queued">Resend</>`
        : html`<${Badge} is=${f.status}/>`
    }</td></tr>`;
  const selectAll = html`<input type="checkbox" aria-label="Select all" checked=${selected === 'all'}
    indeterminate=${selected !== 'all' && selected.size > 0}
    onChange=${e => setSelected(e.target.checked ? 'all' : new Set())}/>`;
  const heads = [
    ...(replay ? [[selectAll, 46]] : []),
    ['Event'],
    ['Cause', 200, 'hide'],
    ['Event ID', 250, 'hide'],
    ['Failed', 110],
    [html`<span class="skip">Actions</span>`, 136],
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
        ? html`<${ReplayButton} count=${all} atLeast=${causes.at_least}
          replay=${() => replaySelected(replayBody(filter))}
          onOpenDialog=${onOpenDialog}>Replay selected</>`
        : html`<${ActionButton} action=${() => replaySelected({failure_ids: [...selected]})}
          success=${replayResult}>Replay selected</>`
    }`;
  return html`<${Table} title=${title(list, params, all, causes.at_least)} list=${list} row=${row} heads=${heads}
    actions=${actions} openId=${params.failure} onStep=${f => open(f)}/>`;
}

const title = (list, params, all, atLeast) =>
  params.replayed === '1' || (all === 0 && list.rows.length > 0)
    ? 'Deliveries'
    : (atLeast ? 'At least ' : '') + plural(all, 'failed delivery', 'failed deliveries');
