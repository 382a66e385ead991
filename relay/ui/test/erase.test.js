import {test} from 'node:test';
import assert from 'node:assert/strict';
import {runSteps} from '../assets/pages/events/erase.js';

test('an erasure continues after a step without events, and adds up its steps', async () => {
  const deliveries = [{webhook_id: 'w', event: 'a', waiting: 1, failed: 2}];
  const steps = new Map([
    [null, {events: 1, by_event: {a: 1}, by_field: {email: 1}, deliveries, next_cursor: 'second'}],
    ['second', {events: 0, by_event: {}, by_field: {}, next_cursor: 'third'}],
    ['third', {events: 2, by_event: {a: 1, b: 1}, by_field: {email: 2}, deliveries, next_cursor: null}],
  ]);
  const progress = [];

  const total = await runSteps(
    async cursor => steps.get(cursor),
    events => progress.push(events),
  );

  assert.deepEqual(total, {
    events: 3,
    by_event: {a: 2, b: 1},
    by_field: {email: 3},
    deliveries: [{webhook_id: 'w', event: 'a', waiting: 2, failed: 4}],
    next_cursor: null,
  });
  assert.deepEqual(progress, [1, 1]);
});
