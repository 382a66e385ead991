import {test} from 'node:test';
import assert from 'node:assert/strict';
import {clusterFault, clusterNotes, nodeState} from '../assets/pages/cluster/cluster-health.js';

const ready = {check: 'node-1', severity: 'ok', message: 'ready', remedy: ''};
const backup = {check: 'backup', severity: 'notice', message: 'no backup is recorded', remedy: 'make one'};
const drained = {check: 'node-2', severity: 'problem', message: 'is drained', remedy: ''};
const down = {check: 'node-3', severity: 'critical', message: 'does not respond', remedy: 'start it'};

test('findings are shown as sentences, the worst first', () => {
  assert.deepEqual(clusterNotes({findings: [ready, backup, drained, down]}), [
    {level: 'bad', title: 'node-3: does not respond.', text: 'Start it.'},
    {level: 'warn', title: 'node-2: is drained.', text: ''},
    {level: '', title: 'Backup: no backup is recorded.', text: 'Make one.'},
  ]);
});

test('a notice is not a fault', () => {
  assert.equal(clusterFault({findings: [ready, backup]}), undefined);
  assert.equal(clusterFault({findings: [backup, drained]}).level, 'warn');
});

test('the badge of a ready node says why it does not lead', () => {
  const node = {status: 'ready', problems: [{unfit: true}]};
  assert.equal(nodeState(node), 'unfit');
  assert.equal(nodeState({...node, drained: true}), 'drained');
});
