// A picture of the cluster: a column per node and a row per partition. A ring is a replica; a disc is the
// leader, which slides to its new node.
import {html, visibleText, count} from '../../kit.js';
import {nodeState} from './cluster-health.js';

const groupsOf = c => [
  {id: 'meta', name: 'Metadata', leader: c.meta_leader, replicas: c.nodes.map(n => n.id), lag: 0},
  ...c.partitions.map(p => ({...p, name: 'Partition ' + p.id})),
];

// Sizes in pixels: the column of names, a node's column with its gap, and the text beside a row.
const wide = {names: 106, node: 132, gap: 12, note: 190, letters: 14};
const narrow = {names: 80, node: 80, gap: 6, note: 0, letters: 11};

const stateOf = g =>
  [
    !g.leader && 'no leader',
    g.backlog > 0 && count(g.backlog) + ' waiting',
    g.lag > 0 && count(g.lag) + ' behind',
  ]
    .filter(Boolean)
    .join(', ');

export function LeaderMap({cluster}) {
  const {nodes} = cluster,
    groups = groupsOf(cluster),
    size = matchMedia('(max-width: 760px)').matches || nodes.length > 5 ? narrow : wide;
  const x = i => size.names + (i + 0.5) * size.node,
    y = i => 84 + i * 44,
    height = y(groups.length);
  const shorten = text => (text.length > size.letters ? text.slice(0, size.letters - 1) + '…' : text);
  const columnOf = id => nodes.findIndex(n => n.id === id);
  const column = (n, i) => html`<g key=${n.id}>
    <rect class=${'lane' + (n.status === 'unreachable' ? ' off' : '')} x=${x(i) - (size.node - size.gap) / 2} y="10"
      width=${size.node - size.gap} height=${height - 20} rx="10"/>
    <text x=${x(i)} y="34" text-anchor="middle" class="name">${shorten(n.id)}</text>
    <text x=${x(i)} y="51" text-anchor="middle">${shorten(visibleText(n.zone || nodeState(n)))}</text></g>`;
  const ringOf = (g, id) => (g.moving && g.receiving?.includes(id) ? 'replica receiving' : 'replica');
  const replica = (g, id, i) =>
    columnOf(id) >= 0 &&
    html`<circle key=${id} class=${ringOf(g, id)} cx=${x(columnOf(id))} cy=${y(i)} r="11"/>`;
  const leaderAt = (g, i) => ({transform: `translate(${x(columnOf(g.leader))}px, ${y(i)}px)`});
  const row = (g, i) => html`<g key=${g.id}>
    <text x="0" y=${y(i) + 4}>${g.name}</text>${g.replicas.map(id => replica(g, id, i))}
    ${columnOf(g.leader) >= 0 && html`<circle class="leader" r="7" style=${leaderAt(g, i)}/>`}
    ${size.note > 0 && html`<text x=${x(nodes.length - 0.5) + 12} y=${y(i) + 4}>${stateOf(g)}</text>`}</g>`;
  const label = groups
    .map(g => (g.leader ? `${g.name} is led by ${g.leader}` : `${g.name} has no leader`))
    .join('; ');
  return html`<svg class="map" width=${x(nodes.length - 0.5) + size.note} height=${height} role="img"
    aria-label=${label}>${nodes.map(column)}${groups.map(row)}</svg>`;
}
