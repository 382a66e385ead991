// The Cluster page: nodes, partitions, who leads them, and what the next failure would do.
import {
  html,
  useState,
  useApi,
  useInterval,
  ApiText,
  Text,
  bytes,
  count,
  percent,
  rateText,
  hasRole,
} from '../../kit.js';
import {Badge, Empty, Loaded, Panel} from '../../components/parts.js';
import {Code} from '../../components/code.js';
import {clusterFault, clusterNotes, nodeState} from './cluster-health.js';
import {dialogs} from './cluster-dialogs.js';
import {LeaderMap} from './leader-map.js';

const shownNotes = 4;
const mapKey = html`<span class="soft small">● leads, ○ holds a replica, ◌ receives one</span>`;
const actionHead = html`<th><span class="skip">Actions</span></th>`;

export function Cluster() {
  const cluster = useApi('/api/cluster'),
    [dialog, setDialog] = useState();
  useInterval(1500, cluster.reload);
  const canChange = hasRole('admin') && cluster.data?.nodes.length > 1 && Boolean(cluster.data.meta_leader),
    Dialog = dialogs[dialog?.kind];
  const close = () => setDialog();
  const onChange = () => {
    close();
    cluster.reload();
  };
  const node = n => html`
    <${Node} key=${n.id} n=${n} onRemove=${canChange && (() => setDialog({kind: 'remove', node: n}))}/>`;
  const partition = p => html`
    <${Partition} key=${p.id} p=${p} onTransfer=${canChange && (() => setDialog({kind: 'transfer', partition: p}))}/>`;
  return html`<div class="page">
    <div class="head">
      <div class="grow"><h1>Cluster</h1>
        <p class="sub">Nodes, their load, partition leaders and replication lag</p></div>
      ${canChange && html`<button onClick=${() => setDialog({kind: 'rebalance'})}>Rebalance</button>`}
    </div>
    <${Loaded} of=${cluster}>${c => html`
      <${Health} cluster=${c}/>
      <${Panel} title="Nodes" flush><table>
        <thead><tr><th>Node</th><th>Status</th><th class="num hide">CPU</th><th class="num hide">Memory</th>
          <th class="num hide">Events</th><th class="num hide">Deliveries</th><th class="num hide">Leader of</th>
          <th class="num hide">Disk free</th>
          ${canChange && actionHead}</tr></thead>
        <tbody>${c.nodes.map(node)}</tbody></table></>
      <${Panel} title=${leadersTitle(c)} actions=${mapKey} flush><${LeaderMap} cluster=${c}/></>
      <${Panel} title="Partitions" flush><table>
        <thead><tr><th>Partition</th><th>Leader</th><th class="num hide">Term</th><th class="num hide">Log index</th>
          <th class="num">Waiting</th><th class="num hide">Lag (entries)</th>${canChange && actionHead}</tr></thead>
        <tbody>${c.partitions.map(partition)}</tbody></table></>
      ${c.nodes.length === 1 && html`<${SingleNode}/>`}`}</>
    ${Dialog && html`<${Dialog} ...${dialog} cluster=${cluster.data} onClose=${close} onChange=${onChange}/>`}
  </div>`;
}

const leadersTitle = ({leader_zones: zones = []}) =>
  zones.length > 0 ? `Partition leaders, kept in ${zones.join(', ')}` : 'Partition leaders';

const Note = ({level, title, text}) => html`<div class=${'note ' + level}>
  <b><${ApiText}>${title}</></b> <${Text}>${text}</></div>`;

// Health says whether another node may fail, and lists the findings.
function Health({cluster}) {
  const availability = cluster.nodes.length > 1 && cluster.availability;
  const level = clusterFault(cluster)?.level ?? 'good';
  const notes = clusterNotes(cluster).map(note => html`<${Note} ...${note}/>`);
  const more = notes.slice(shownNotes);
  const folded = html`<details><summary>${more.length} more</summary><div class="stack">${more}</div></details>`;

  return html`
    ${availability && html`<div class=${'note ' + level} role="status">${availability}</div>`}
    ${notes.slice(0, shownNotes)}
    ${more.length > 0 && folded}`;
}

const SingleNode = () => html`<${Panel}><${Empty} title="Running on one node">
  <p>With three nodes you can lose one without downtime. Create their certificates with
    ${' '}<code>edgerelay cluster init-ca node-1 node-2 node-3</code>, then start each new node like this:</p>
  <${Code}>${`edgerelay serve --join host-1:7070,host-2:7070,host-3:7070 \\
  --cluster-ca ca.pem --cluster-cert node-1.pem --cluster-key node-1.key \\
  --join-token-file join.token`}</></></>`;

const Figure = ({value, note}) => html`<td class="num hide one">
  ${value ?? '–'}${note && html`<div class="soft small">${note}</div>`}</td>`;

const cores = n => `${n.toLocaleString()} ${n === 1 ? 'core' : 'cores'}`;

// Usage shows dashes for a node that is unreachable or has just started.
function Usage({usage}) {
  const cpu = usage?.cpu_cores;
  const memory = usage?.memory_bytes;

  return html`
    <${Figure} value=${cpu && percent(cpu.used / cpu.limit)} note=${cpu && 'of ' + cores(cpu.limit)}/>
    <${Figure} value=${memory && bytes(memory.used)} note=${memory && 'of ' + bytes(memory.limit)}/>
    <${Figure} value=${usage && rateText(usage.events_per_second)}/>
    <${Figure} value=${usage && rateText(usage.deliveries_per_second)}/>`;
}

const Node = ({n, onRemove}) => html`<tr>
  <td class="rest node-name"><b><${Text}>${n.id}</></b><div class="soft small mono clip"><${Text}>${n.address}</></div>
    <div class="soft small clip"><${Text}>${[n.zone, n.version].filter(Boolean).join(' · ')}</></div>
  </td>
  <td><${Badge} is=${nodeState(n)}/></td>
  <${Usage} usage=${n.usage}/>
  <${Figure} value=${count(n.leaders)} note=${'votes in ' + count(n.voters)}/>
  <td class="num hide">${n.disk_free_bytes == null ? '–' : bytes(n.disk_free_bytes)}</td>
  ${
    onRemove &&
    html`<td class="num">
    <button class="mini danger" disabled=${n.leaving} onClick=${onRemove}>Remove</button></td>`
  }</tr>`;

function moveText({receiving = [], behind = []}) {
  if (receiving.length > 0) return 'Copying to ' + receiving.join(', ');
  return behind.length > 0 ? 'Catching up: ' + behind.join(', ') : 'Replicas are moving';
}

const Partition = ({p, onTransfer}) => html`<tr>
  <td>${p.id}${p.state !== 'open' && html` <${Badge} is=${p.state}/>`}</td>
  <td>${p.leader ? html`<${Text}>${p.leader}</>` : html`<${Badge} is="no leader"/>`}
    ${p.moving && html`<div class="soft small"><${Text}>${moveText(p)}</></div>`}
    ${p.arrived_percent != null && html`<div class="soft small">${p.arrived_percent}% copied</div>`}</td>
  <td class="num hide">${count(p.term)}</td>
  <td class="num hide">${count(p.applied_index)}</td>
  <td class="num">${count(p.leader ? p.backlog : null)}</td>
  <td class="num hide">${count(p.lag)}</td>
  ${
    onTransfer &&
    html`<td class="num">
    <button class="mini" disabled=${!p.leader} onClick=${onTransfer}>Transfer</button></td>`
  }</tr>`;
