import {test} from 'node:test';
import assert from 'node:assert/strict';
import {problemSummary} from '../assets/text/problem-text.js';

const now = Date.parse('2026-01-02T12:00:00Z');
const problem = (name, pending = 0, failed = 0, oldest = null) => ({
  problem: name === 'active' ? 'failed_deliveries' : name,
  state: {name, severity: name === 'active' ? 'ok' : 'problem'},
  pending,
  oldest_pending_at: oldest,
  failed_deliveries: failed,
});

test('webhooks on hold, what waits, and for how long', () => {
  const problems = [
    problem('on_hold', 20, 0, '2026-01-02T11:30:00Z'),
    problem('on_hold', 30, 7, '2026-01-02T11:06:00Z'),
    problem('failing'),
  ];
  assert.equal(
    problemSummary(problems, 3, now),
    '2 webhooks are on hold, 1 is failing, 50 deliveries wait, the oldest 54 min, 7 deliveries failed',
  );
});

test('each webhook is counted by its state', () => {
  const states = ['retry_after', 'switched_off', 'failing', 'plugin_failing', 'filter_failing'];
  const problems = states.map(name => problem(name));
  assert.equal(
    problemSummary(problems),
    '1 webhook waits as its receiver asked, 1 was switched off, 3 are failing',
  );
});

test('failed deliveries are counted if nothing waits', () => {
  const text = problemSummary([problem('active', 0, 1)], 1, now);
  assert.equal(text, '1 webhook has failed deliveries, 1 delivery failed');
});

test('with more problems than are listed, only their number is said', () => {
  assert.equal(problemSummary([problem('switched_off')], 23, now), '23 webhooks need attention');
});

test('with many kinds of problems, only their number is said', () => {
  const problems = ['on_hold', 'retry_after', 'switched_off', 'failing'].map(name => problem(name));
  assert.equal(problemSummary(problems), '4 webhooks need attention');
});
