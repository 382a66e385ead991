// The dialogs that confirm a change of the cluster.
import {html, useState, apiRequest, Text, plural, count} from '../../kit.js';
import {ActionButton, Checkbox, Field, Modal, Select} from '../../components/parts.js';

function Rebalance({onClose, onChange}) {
  const rebalance = async () => {
    await apiRequest('POST', '/api/cluster/rebalance');
    onChange();
  };
  return html`<${Modal} title="Rebalance the cluster?" onClose=${onClose}>
    <p>Spreads leaders evenly over the nodes. Deliveries continue; nothing is sent twice.</p>
    <div class="row"><${ActionButton} class="main" success="Rebalancing …" action=${rebalance}>Rebalance</></div></>`;
}

function Transfer({partition, onClose, onChange}) {
  const others = partition.replicas.filter(id => id !== partition.leader),
    [to, setTo] = useState(others[0] || '');
  const transfer = async () => {
    await apiRequest('POST', `/api/cluster/partitions/${partition.id}/transfer`, {to});
    onChange();
  };
  return html`<${Modal} title=${'Transfer partition ' + partition.id} onClose=${onClose}>
    <p>Makes another node the leader of this partition. Nothing is sent twice.</p>
    <${Field} label="New leader"><${Select} value=${to} onChange=${setTo} options=${others.map(id => [id, id])}/></>
    <div class="row"><${ActionButton} class="main" disabled=${!to} success="Leader changed" action=${transfer}>
      Transfer</></div></>`;
}

// Remove asks for a confirmation if the remaining nodes can't hold all replicas.
function Remove({node, cluster, onClose, onChange}) {
  const [confirmed, setConfirmed] = useState(false);
  const stored = cluster.partitions.filter(p => p.replicas.includes(node.id)).length;
  const remaining = cluster.nodes.filter(n => n.id !== node.id && !n.leaving && n.status === 'ready').length;
  const tooFew = remaining < cluster.replicas;
  const remove = async () => {
    await apiRequest(
      'DELETE',
      `/api/cluster/nodes/${encodeURIComponent(node.id)}` + (tooFew ? '?force=true' : ''),
    );
    onChange();
  };
  const effect =
    node.status === 'unreachable'
      ? 'The other nodes copy what it held from each other.'
      : 'Its data moves to the other nodes first, then the node shuts down.';
  return html`<${Modal} title="Remove this node?" onClose=${onClose}>
    <p><b><${Text}>${node.id}</></b> stores ${count(stored)} of ${plural(cluster.partitions.length, 'partition')}.
      ${' '}${effect} To add it again, start it with an empty data directory.</p>
    ${
      tooFew &&
      html`<${Checkbox} checked=${confirmed} onChange=${setConfirmed}>
      I understand that each event will be stored on fewer than ${cluster.replicas} nodes</>`
    }
    <div class="row"><${ActionButton} class="danger" disabled=${tooFew && !confirmed} success="Removing node …"
      action=${remove}>Remove node</></div></>`;
}

export const dialogs = {rebalance: Rebalance, transfer: Transfer, remove: Remove};
