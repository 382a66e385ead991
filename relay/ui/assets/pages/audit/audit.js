// The audit log: who changed what, newest first.
import {
  html,
  query,
  useDebounced,
  useList,
  useParams,
  session,
  selectedTenant,
  Link,
  Text,
  Time,
} from '../../kit.js';
import {Panel, Empty, Loaded, NoMatches, Select} from '../../components/parts.js';
import {TimeRange, timeFilter} from '../../components/time-range.js';
import {Table} from '../../lists/table.js';
import {keyNames, kinds, listsWholeItem, matchesFilter, pageOf, sentences} from './audit-record.js';

const heads = html`<th class="hide">Time</th><th>Change</th><th class="hide">Who</th><th class="hide">IP address</th>`;
const keyTag = html` <span class="tag">key</span>`; // a key may have the name of a person
const noFilters = {kind: '', q: '', actor: '', range: '', since: '', until: ''};
const maxChanges = 3; // that are shown without a click

// Change shows a field with its old and new value. The API has masked secrets.
const Change = ({c}) => html`<div class="small wrap">
  <code>${c.field}</code> ${c.old !== null && html`<${Text}>${c.old}</> `}
  ${c.old !== null && c.new === null && html`<span class="soft">(removed)</span>`}
  ${c.old !== null && c.new !== null && html`<span class="soft" aria-label="became">→</span> `}
  ${c.new !== null && html`<${Text}>${c.new}</>`}</div>`;

// Changes keeps all values of a new or deleted item behind a click, because the log is about changes.
function Changes({a}) {
  const shown = listsWholeItem(a) ? [] : a.changes.slice(0, maxChanges);
  const rest = a.changes.slice(shown.length);
  const draw = all => all.map(c => html`<${Change} key=${c.field} c=${c}/>`);
  return html`${draw(shown)}${
    rest.length > 0 &&
    html`<details class="small"><summary class="soft">${shown.length > 0 ? rest.length + ' more' : 'Details'}</summary>
    ${draw(rest)}</details>`
  }`;
}

// Item names what was changed, with a link if it can be opened in the selected tenant.
function Item({a, isDeleted}) {
  const name = html`<${Text}>${a.target_name ?? a.target ?? ''}</>`,
    page = pageOf(a),
    isHere = !a.store || a.store === (selectedTenant() || session.store);
  return page && isHere && !isDeleted
    ? html`<${Link} href=${page} title=${a.target}>${name}</>`
    : html`<b title=${a.target}>${name}</b>`;
}

export function AuditLog() {
  const [params, setParams] = useParams();
  const selection = {actor: useDebounced(params.actor)?.trim(), ...timeFilter(params)};
  const list = useList('/api/audit' + query({limit: 200, ...selection}));

  const rows = list.rows || [],
    names = keyNames(rows),
    nameOf = a => a.actor_name || names[a.actor] || a.actor,
    deleted = new Set(rows.filter(a => a.action === 'webhook.delete').map(a => a.target));
  const filter = {kind: params.kind, text: params.q?.trim()},
    found = rows.filter(a => matchesFilter(a, filter, nameOf(a)));
  const who =
    a => html`<${Link} href=${'/webhooks/audit' + query({...params, actor: a.actor})} title=${a.actor}>
    <${Text}>${nameOf(a)}</></>${a.actor.startsWith('key_') && keyTag}`;
  const row = a => html`<tr key=${a.id}>
    <td class="top hide"><${Time} at=${a.at}/></td>
    <td class="rest top wrap">${sentences[a.action] || a.action} <${Item} a=${a} isDeleted=${deleted.has(a.target)}/>
      ${a.store && a.store !== (selectedTenant() || session.store) && html` <span class="tag">${a.store}</span>`}
      <div><span class="phone byline soft small"><${Time} at=${a.at}/> ${who(a)}</span></div>
      <${Changes} a=${a}/></td>
    <td class="top hide"><div class="actor wrap">${who(a)}</div></td>
    <td class="top mono hide">${a.address}</td></tr>`;
  const empty = () =>
    Object.values({...filter, ...selection}).some(Boolean)
      ? html`<${NoMatches} what="changes" onClear=${() => setParams(noFilters)}/>`
      : html`<${Panel}><${Empty} title="No changes yet">
        <p>Changes to webhooks, plugins, keys and event types appear here.</p></></>`;
  return html`<div class="page">
    <div class="head"><div class="grow"><h1>Audit log</h1>
      <p class="sub">Who did what, newest first</p></div></div>
    <div class="filters">
      <${Select} aria-label="Kind" value=${params.kind || ''} onChange=${kind => setParams({kind})} options=${kinds}/>
      <${TimeRange} params=${params} onChange=${setParams}/>
      <input type="search" aria-label="Who" placeholder="Person or key" value=${params.actor || ''}
        onInput=${e => setParams({actor: e.target.value})}/>
      <input type="search" aria-label="Search changes" placeholder="Name or value" value=${params.q || ''}
        onInput=${e => setParams({q: e.target.value})}/></div>
    <${Loaded} of=${list}>${() =>
      found.length > 0 || list.more
        ? html`<${Table} list=${{...list, rows: found}} row=${row} heads=${heads}/>`
        : empty()}</>
  </div>`;
}
