// The page of a plugin: its errors, the webhooks that use it, its versions with their code, and its usage.
import {
  html,
  useInterval,
  useApi,
  useList,
  useParams,
  useState,
  useWebhooks,
  apiRequest,
  query,
  Link,
  Text,
  Time,
  bytes,
  count,
  plural,
  duration,
  hasRole,
  etagOf,
  navigate,
} from '../../kit.js';
import {Badge, Cards, ActionButton, Modal, Panel, Loaded} from '../../components/parts.js';
import {Table} from '../../lists/table.js';
import {useBench} from '../trial/bench.js';
import {TargetField, TargetNote} from '../trial/target.js';
import {PluginCode} from './plugin-code.js';
import {PluginErrors} from './plugin-errors.js';
import {nameOf, refOf} from './plugin-source.js';
import {PluginStatus} from './plugin-status.js';
import {durationBars, usageOf} from './plugin-usage.js';
import {AfterChange, RollBackButton} from './roll-back.js';

const maxUsers = 20; // that are listed
const editor = '/webhooks/editor/';
const canEdit = plugin => Boolean(plugin?.language) && hasRole('manage');

export function PluginPage({name}) {
  const [params, setParams] = useParams();
  const [change, setChange] = useState(); // the last rollback
  const plugin = useApi('/api/plugins/' + name);
  const list = useList(`/api/plugins/${name}/versions`);
  const versions = list.rows ?? [];
  const userIds = [
    ...new Set(versions.flatMap(v => [...v.used_by, ...v.quarantined.map(q => q.webhook_id)])),
  ];
  const found = useWebhooks(userIds);

  const settings = useApi('/api/settings');
  const rules = settings.data?.customers.plugins.filter(use => nameOf(use.name) === name) ?? [];
  const isUnused = plugin.data && settings.data && usageOf(plugin.data).users + rules.length === 0;

  const reload = () => Promise.all([plugin.reload(), list.reload()]);
  useInterval(10000, plugin.reload);
  useInterval(10000, list.reload);

  const shown = versions.find(v => refOf(v) === params.version) ?? versions[0];
  const show = version => setParams({version});
  const onRolledBack = saved => {
    setChange(saved);
    show('');
    reload();
    scrollTo(0, 0);
  };
  const editorOf = reference =>
    canEdit(versions.find(v => refOf(v) === reference)) ? editor + reference : undefined;

  const stopped = v =>
    v.quarantined.map(
      q => html`<${Stopped} name=${refOf(v)} q=${q} webhook=${found[q.webhook_id]} onChange=${reload}/>`,
    );
  const restore =
    shown?.sha256 !== versions[0]?.sha256 &&
    html`<${RollBackButton} versions=${versions} to=${shown} onDone=${onRolledBack}>Roll back to this version</>`;
  const inspection = () =>
    shown.language
      ? html`<${PluginCode} scripts=${versions.filter(v => v.language)} shown=${shown} onShow=${show}>${restore}</>`
      : html`<${CompiledTest} shown=${shown} versions=${{data: versions, reload}}>${restore}</>`;

  return html`<div class="page">
    <div class="head">
      <div class="grow"><p class="crumbs"><${Link} href="/webhooks/plugins">Plugins</> /</p>
        <div class="row"><h1><${Text}>${name}</></h1>
          ${plugin.data && html`<${PluginStatus} p=${plugin.data}/>`}</div></div>
      <div class="row">
        ${hasRole('manage') && isUnused && html`<${DeleteButton} plugin=${plugin.data}/>`}
        ${hasRole('manage') && html`<${RollBackButton} versions=${versions} onDone=${onRolledBack}/>`}
        ${canEdit(plugin.data) && html`<${Link} class="button main" href=${editor + name}>Edit script</>`}</div>
    </div>
    ${change && html`<${AfterChange} change=${change}/>`}
    <${Loaded} of=${{...plugin, data: list.rows && plugin.data, error: plugin.error ?? list.error}}>${p => html`
      ${versions.flatMap(stopped)}
      <div class="two">
        <${PluginErrors} name=${name} webhooks=${userIds.map(id => found[id])} editorOf=${editorOf}
          hasEndpoints=${versions.some(v => v.used_by_inbound.length > 0)}
          errorCount=${versions.reduce((sum, v) => sum + v.stats.errors, 0)}/>
        <div class="stack top"><${Users} name=${name} versions=${versions} webhooks=${found} rules=${rules}/>
          <${Versions} list=${list} shown=${shown}/></div></div>
      ${hasRole('manage') && shown && inspection()}
      <${Usage} stats=${p.stats}/>
      <${Details} p=${shown ?? p}/>`}</>
  </div>`;
}

function DeleteButton({plugin}) {
  const [isOpen, setOpen] = useState(false);
  const remove = async () => {
    await apiRequest('DELETE', '/api/plugins/' + plugin.name, undefined, {ifMatch: etagOf(plugin)});
    navigate('/webhooks/plugins');
  };
  const dialog = () => html`<${Modal} title="Delete this plugin?" onClose=${() => setOpen(false)}>
    <p>This deletes all versions of <b class="wrap">${plugin.name}</b> with their code. It can’t be undone.</p>
    <div class="row"><${ActionButton} class="danger" action=${remove} success="Plugin deleted">
      Delete plugin</></div></>`;

  return html`<button type="button" class="danger" onClick=${() => setOpen(true)}>Delete plugin …</button>
    ${isOpen && dialog()}`;
}

function Stopped({name, q, webhook, onChange}) {
  const release = () =>
    apiRequest('POST', `/api/webhooks/${q.webhook_id}/plugins/${name}/release`).then(onChange);
  const link = html`<${Link} href=${'/webhooks/' + q.webhook_id}><${Text}>${webhook?.name || q.webhook_id}</></>`;

  return html`<div class="note bad row spread">
    <span>This plugin keeps failing and was stopped for ${link} on <${Time} exact at=${q.since}/>. Deliveries
      ${' '}are waiting: <${Text}>${q.reason}</></span>
    ${hasRole('manage') && html`<${ActionButton} action=${release} success="Plugin restarted">Try plugin again</>`}
  </div>`;
}

// Users lists the webhooks and inbound endpoints, each with the version that it runs. rules are the plugin's entries
// in the settings for all customers.
function Users({name, versions, webhooks, rules}) {
  const ofEndpoint = (v, inbound) => html`<li class="row spread">
    <${Link} href=${'/webhooks/inbound/' + inbound}>inbound endpoint ${inbound}</><code>${refOf(v)}</code></li>`;
  const ofWebhook = (v, id) => {
    const follows = v === versions[0] && webhooks[id]?.plugins.some(use => use.name === name);
    return html`<li class="row spread"><${Link} href=${'/webhooks/' + id}><${Text}>${webhooks[id]?.name || id}</></>
      <span>${follows && html`<span class="soft small">always the latest, </span>`}
        <code>${refOf(v)}</code></span></li>`;
  };

  const ofCustomers = use => html`<li class="row spread">
    <${Link} href="/webhooks/settings">all webhooks of customers</><code>${use.name}</code></li>`;

  const all = [
    ...rules.map(ofCustomers),
    ...versions.flatMap(v => [
      ...v.used_by_inbound.map(inbound => ofEndpoint(v, inbound)),
      ...v.used_by.map(id => ofWebhook(v, id)),
    ]),
  ];
  return html`<${Panel} title="Used by">
    ${all.length === 0 && html`<p class="soft">No webhook or inbound endpoint uses this plugin yet.</p>`}
    <ul class="entries">${all.slice(0, maxUsers)}
      ${all.length > maxUsers && html`<li class="soft">And ${count(all.length - maxUsers)} more</li>`}</ul></>`;
}

const heads = html`<th class="rest">Version</th><th class="num">Calls</th><th class="num">Errors</th><th>Uploaded</th>`;

function Versions({list, shown}) {
  const toCode = () => document.getElementById('code')?.scrollIntoView();
  const originOf = v => list.rows.findLast(one => one.sha256 === v.sha256);
  const row = v => html`<tr key=${v.version}>
    <td><${Link} href=${'/webhooks/plugins/' + v.name + query({version: refOf(v)})} onClick=${toCode}
      aria-current=${v === shown ? 'true' : undefined}><code>${refOf(v)}</code></>
      ${v.failing && html` <${Badge} is="failing"/>`}
      ${originOf(v) !== v && html` <span class="soft small">same as @${originOf(v).version}</span>`}</td>
    <td class="num">${count(v.stats.calls)}</td>
    <td class="num">${count(v.stats.errors)}</td>
    <td><${Time} at=${v.created_at}/></td></tr>`;

  return html`<div class="versions"><${Table} title="Versions" list=${list} row=${row} heads=${heads}/></div>`;
}

// CompiledTest takes the place of the editor for a WebAssembly module. The children are further buttons.
function CompiledTest({shown, versions, children}) {
  const {name} = shown;
  const bench = useBench(name, versions);
  const attach = () => html`<${ActionButton} action=${() => bench.attach(name)}
    success=${isAttached => isAttached && 'Attached'}>Attach</>`;

  const isLatest = shown === versions.data[0];
  const actions = html`${children}${isLatest && bench.canAttach && attach()}`;
  return html`<${Panel} id="code" title=${'Try ' + refOf(shown)} actions=${actions}>
      <div class="options"><${TargetField} target=${bench.target}/>
        <${TargetNote} target=${bench.target} name=${name} config=${bench.config}/></div></>
    <div class="two panes">${bench.drawTrial({plugin: refOf(shown)})}</div>${bench.dialogs}`;
}

const trialTexts = {
  unchanged: 'Ran and changed nothing',
  output: 'Ran and changed the payload',
  drop: 'Ran and skipped the event',
  error: 'Failed',
  skipped: 'Had no result',
};

const Details = ({p}) => html`<${Panel} title=${'Details of ' + refOf(p)}><dl>
  <dt>Uploaded</dt><dd><${Time} exact at=${p.created_at}/></dd>
  <dt>SHA-256</dt><dd class="mono">${p.sha256}</dd>
  <dt>Size</dt><dd>${bytes(p.size)}</dd>
  <dt>Exports</dt><dd class="mono">${p.exports.join(', ')}</dd>
  <dt>Test at upload</dt><dd>${trialTexts[p.trial.decision]}, with <code>${p.trial.event}</code>
    ${p.trial.reason && html`: <${Text}>${p.trial.reason}</>`}</dd>
</dl></>`;

// Usage shows the calls of the latest version, and a histogram of their duration.
function Usage({stats: s}) {
  const bars = durationBars(s.durations),
    most = Math.max(1, ...bars.map(b => b.calls));
  const bar = ({label, calls}) => html`<div title=${plural(calls, 'call')}>
    <i style=${{height: Math.max(calls > 0 ? 3 : 1, (72 * calls) / most) + 'px'}}></i><span>${label}</span></div>`;
  const cards = [
    [count(s.calls), s.calls === 1 ? 'call' : 'calls'],
    [count(s.errors), s.errors === 1 ? 'error' : 'errors', s.errors ? 'bad' : ''],
    [s.average_duration_us == null ? '–' : duration(s.average_duration_us / 1000), 'average time'],
    [bytes(s.memory_bytes), 'memory'],
  ];
  const ariaLabel = 'Calls by duration: ' + bars.map(b => `${b.label} ${b.calls}`).join(', ');
  const scope = html`<span class="soft small">Calls on all nodes, since they started</span>`;
  return html`<${Panel} title="Usage of the latest version" actions=${scope}><div class="stack">
    <${Cards} all=${cards}/>
    ${s.calls > 0 && html`<div class="bars" role="img" aria-label=${ariaLabel}>${bars.map(bar)}</div>`}</div></>`;
}
