// @ts-check
// What the state of the cluster means: whether events are accepted, and what the next failure would do.
import {duration, exactTime} from '../../text/format.js';

/** @typedef {{kind: string, message: string, advice: string, unfit: boolean}} Problem */
/** @typedef {'ready' | 'starting' | 'unreachable'} Status */
/** @typedef {{id: string, status: Status, leaving?: boolean, drained?: boolean, problems?: Problem[]}} Node */
/** @typedef {{id: number, leader: string | null, replicas: string[], state: string, majority_lost?: {}}} Partition */
/** @typedef {'api' | 'cluster' | 'cluster-ca'} CertificateName */
/** @typedef {{name: CertificateName, expires_at: string, renew_by: string, error: string | null}} Certificate */
/** @typedef {{level: 'good' | 'warn' | 'bad', title: string, text: string}} Health */

const listed = new Intl.ListFormat('en');
const repair = 'If disks are lost, run edgerelay cluster repair.';

/**
 * clusterHealth returns null for a single node, which the page explains in another place.
 *
 * @param {{nodes: Node[], partitions: Partition[]}} cluster
 * @returns {Health | null}
 */
export function clusterHealth({nodes, partitions}) {
  if (nodes.length < 2) return null;
  const missing = nodes.filter(n => n.status !== 'ready').map(n => n.id);
  // losses returns how many more of the members may fail before a majority is missing; negative if it is already.
  const losses = (/** @type {string[]} */ members) =>
    members.filter(id => !missing.includes(id)).length - Math.floor(members.length / 2) - 1;
  const ofAll = losses(nodes.map(n => n.id)); // all nodes hold the webhooks and keys
  const open = partitions.filter(p => p.state === 'open');
  const stopped = open.filter(p => losses(p.replicas) < 0);
  const ofAny = Math.min(ofAll, ...open.map(p => losses(p.replicas)));
  const names = listed.format(missing);
  const absence = `${names} ${missing.length === 1 ? 'is' : 'are'} ${absent(nodes)}`;
  if (ofAll < 0 || (open.length > 0 && stopped.length === open.length)) {
    const text = `${absence}. Nothing is lost: the cluster continues when a majority of the nodes is back.`;
    return {level: 'bad', title: 'No events are accepted.', text};
  }
  if (stopped.length > 0) {
    const text = `${absence}. ${stopped.length} of ${open.length} partitions accept nothing. ${repair}`;
    return {level: 'bad', title: 'Some events are not accepted.', text};
  }
  const lost = partitions.filter(p => p.majority_lost).length;
  if (lost > 0) {
    const text = `${lost} of ${partitions.length} partitions accept and deliver nothing. ${repair}`;
    return {level: 'bad', title: 'Partitions have lost their majority.', text};
  }
  if (missing.length > 0) {
    const next =
      ofAll === 0
        ? 'One more loss and nothing is accepted.'
        : ofAny === 0
          ? 'One more loss and some events are not accepted.'
          : 'One more node can fail.';
    return {level: 'warn', title: absence + '.', text: `Events are still accepted and delivered. ${next}`};
  }
  const leaderless = open.filter(p => !p.leader).map(p => String(p.id));
  if (leaderless.length > 0) {
    const [partition, its] = leaderless.length === 1 ? ['Partition', 'Its'] : ['Partitions', 'Their'];
    const title = `${partition} ${listed.format(leaderless)} ${leaderless.length === 1 ? 'has' : 'have'} no leader.`;
    return {
      level: 'warn',
      title,
      text: `${its} events wait until one is elected, usually for a few seconds.`,
    };
  }
  const troubled = nodes.filter(n => n.problems?.length);
  if (troubled.length > 0) return problemHealth(troubled);
  if (ofAny === 0) {
    const text = 'If one fails, nothing is accepted until it is back. Add a third node.';
    return {level: 'warn', title: `All ${nodes.length} nodes are needed.`, text};
  }
  const title = `All ${nodes.length} nodes are ready.`;
  const text =
    ofAny === 1
      ? 'Any one of them can fail: the others take over within seconds.'
      : `Any ${ofAny} of them can fail: the others take over within seconds.`;
  return {level: 'good', title, text};
}

/**
 * problemHealth names the nodes that have problems, and the first problem that no operator has asked for.
 *
 * @param {Node[]} nodes
 * @returns {Health}
 */
function problemHealth(nodes) {
  const names = listed.format(nodes.map(n => n.id));
  const isOne = nodes.length === 1;

  for (const node of nodes) {
    const problem = node.problems?.find(p => p.kind !== 'drained');
    if (!problem) continue;

    const text = (isOne ? '' : `${node.id}: `) + sentence(problem.message);
    return {level: 'warn', title: `${names} ${isOne ? 'needs' : 'need'} attention.`, text};
  }

  const title = `${names} ${isOne ? 'is' : 'are'} drained.`;
  return {level: 'warn', title, text: 'The other nodes deliver the events.'};
}

/** sentence adds a full stop and a capital letter. A name such as node-1 or secret.key keeps its case. */
function sentence(/** @type {string} */ text) {
  return text.replace(/^[a-z](?=[a-z]*[ ,])/, letter => letter.toUpperCase()).replace(/([^.])$/, '$1.');
}

/** withAdvice returns the text of a problem or a warning. */
export function withAdvice(/** @type {{message: string, advice: string}} */ {message, advice}) {
  return `${sentence(message)} ${sentence(advice)}`;
}

/** nodeState returns the word for a node's badge. */
export function nodeState(/** @type {Node} */ {status, leaving, drained, problems = []}) {
  if (leaving) return 'leaving';
  if (status !== 'ready') return status;
  if (drained) return 'drained';
  return problems.some(p => p.unfit) ? 'unfit' : status;
}

/**
 * absent says what is wrong with the nodes that are not ready.
 *
 * @param {Node[]} nodes
 */
function absent(nodes) {
  const is = (/** @type {Node['status']} */ status) => nodes.some(n => n.status === status);
  return !is('starting') ? 'unreachable' : is('unreachable') ? 'not ready' : 'starting';
}

const maxClockOffset = 2000; // ms

/**
 * nodeFaults says what is wrong with a node, apart from its status.
 *
 * @param {{cannot_reach: string[], disk_short: boolean, certificates: Certificate[], clock_offset_ms: number,
 *   problems?: Problem[]}} node
 */
export function nodeFaults({cannot_reach, disk_short, certificates, clock_offset_ms: offset, problems = []}) {
  // Disk space and clocks have their own texts, which also work for nodes of older versions.
  const isClockOff = Math.abs(offset) > maxClockOffset;
  const others = problems.filter(
    p => !(p.kind === 'low_disk' && disk_short) && !(p.kind === 'clock' && isClockOff),
  );

  return [
    ...others.map(withAdvice),
    cannot_reach.length > 0 && `Can’t reach ${cannot_reach.join(', ')}`,
    disk_short && 'Almost no disk space left',
    ...certificates.map(c => certificateFault(c)),
    isClockOff && `Clock is ${duration(Math.abs(offset))} ${offset > 0 ? 'ahead' : 'behind'}. Check NTP.`,
  ].filter(Boolean);
}

const certificates = {
  api: 'The API’s certificate',
  cluster: 'The certificate for other nodes',
  'cluster-ca': 'The cluster’s CA certificate',
};

/**
 * certificateFault says that a certificate has expired or expires soon, or that its new files can't be used. It returns
 * '' for other certificates.
 *
 * @param {Certificate} certificate
 * @param {number} [now]
 */
export function certificateFault({name, expires_at, renew_by, error}, now = Date.now()) {
  if (error) return `${certificates[name]} has new files that can’t be used: ${error}`;
  if (now < Date.parse(renew_by)) return '';
  const verb = now < Date.parse(expires_at) ? 'expires' : 'expired';
  return `${certificates[name]} ${verb} on ${exactTime(expires_at, now)}. Replace its files.`;
}
