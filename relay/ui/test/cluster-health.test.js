import {test} from 'node:test';
import assert from 'node:assert/strict';
import {
  certificateFault,
  clusterHealth,
  nodeFaults,
  nodeState,
} from '../assets/pages/cluster/cluster-health.js';

// cluster returns one of that many nodes, of which some are missing. Partition i is on nodes i to i+2.
function cluster(size, ...missing) {
  const id = i => 'node-' + ((i % size) + 1);
  const nodes = Array.from({length: size}, (_, i) => ({
    id: id(i),
    status: missing.includes(i + 1) ? 'unreachable' : 'ready',
  }));
  const partitions = nodes.map((_, i) => ({
    id: i + 1,
    state: 'open',
    leader: id(i),
    replicas: [0, 1, 2].slice(0, size).map(k => id(i + k)),
  }));
  return {nodes, partitions};
}

test('a single node needs no sentence', () => assert.equal(clusterHealth(cluster(1)), null));

test('three nodes can lose one', () => {
  const {level, text} = clusterHealth(cluster(3));
  assert.equal(level, 'good');
  assert.match(text, /^Any one of them can fail/);
});

test('two of three nodes can lose none', () => {
  const {level, title, text} = clusterHealth(cluster(3, 2));
  assert.deepEqual([level, title], ['warn', 'node-2 is unreachable.']);
  assert.match(text, /^Events are still accepted.* One more loss and nothing is accepted\.$/);
});

test('one of three nodes accepts nothing', () => {
  const {level, title, text} = clusterHealth(cluster(3, 2, 3));
  assert.deepEqual([level, title], ['bad', 'No events are accepted.']);
  assert.match(text, /^node-2 and node-3 are unreachable/);
});

test('with five nodes, a second loss affects some partitions only', () => {
  assert.match(clusterHealth(cluster(5, 1)).text, /One more loss and some events are not accepted\.$/);
  const {title, text} = clusterHealth(cluster(5, 1, 2));
  assert.equal(title, 'Some events are not accepted.');
  assert.match(text, /2 of 5 partitions/);
});

test('lost disks are named although their nodes are ready again', () => {
  const c = cluster(5);
  Object.assign(c.partitions[1], {leader: null, majority_lost: {}});
  const {level, text} = clusterHealth(c);
  assert.equal(level, 'bad');
  assert.match(text, /^1 of 5 partitions .* edgerelay cluster repair\.$/);
});

test('two nodes need each other', () => {
  assert.equal(clusterHealth(cluster(2)).title, 'All 2 nodes are needed.');
});

test('a partition without a leader is named', () => {
  const c = cluster(3);
  c.partitions[1].leader = null;
  assert.equal(clusterHealth(c).title, 'Partition 2 has no leader.');
});

test('a node that starts is not called unreachable', () => {
  const c = cluster(3);
  c.nodes[2].status = 'starting';
  assert.equal(clusterHealth(c).title, 'node-3 is starting.');
});

test('a certificate is mentioned from the time when it should be renewed, or if its files are wrong', () => {
  const certificate = {
    name: 'api',
    error: null,
    renew_by: '2027-01-30T00:00:00Z',
    expires_at: '2027-03-01T12:00:00Z',
  };
  const fault = day => certificateFault(certificate, Date.parse(day));
  assert.equal(fault('2027-01-29'), '');
  assert.match(fault('2027-01-30'), /^The API’s certificate expires on .*Mar.*Replace its files\.$/);
  assert.match(fault('2027-03-02'), /^The API’s certificate expired on /);
  certificate.error = 'api.key is missing';
  assert.match(
    fault('2027-01-29'),
    /^The API’s certificate has new files that can’t be used: api.key is missing$/,
  );
});

const wrongKey = {kind: 'secret_key', message: 'secret.key is wrong', advice: 'copy the file', unfit: true};

test('a ready node with a problem is named with the reason', () => {
  const c = cluster(3);
  Object.assign(c.nodes[2], {problems: [wrongKey]});
  assert.deepEqual(clusterHealth(c), {
    level: 'warn',
    title: 'node-3 needs attention.',
    text: 'secret.key is wrong.',
  });
  assert.deepEqual(c.nodes.map(nodeState), ['ready', 'ready', 'unfit']);
});

test('each problem of a node is listed once', () => {
  const problems = [wrongKey, {...wrongKey, kind: 'low_disk'}];
  const node = {cannot_reach: [], certificates: [], disk_short: true, clock_offset_ms: 0, problems};
  assert.deepEqual(nodeFaults(node), ['secret.key is wrong. Copy the file.', 'Almost no disk space left']);
});
