import {test} from 'node:test';
import assert from 'node:assert/strict';
import {mergeFound, searchesFor} from '../assets/portal/portal-search.js';

test('a text is searched as what it can be', () => {
  const kinds = text => searchesFor(text).map(params => Object.keys(params)[0]);
  assert.deepEqual(kinds('4711'), ['ref', 'event_id']);
  assert.deepEqual(kinds('#4711'), ['ref']);
  assert.deepEqual(kinds('evt_550e8400e29b41d4a716446655440000'), ['event_id']);
});

test('found events are listed once, the newest first', () => {
  const [a, b, c] = [3, 2, 1].map(day => ({id: 'e' + day, accepted_at: `2026-01-0${day}T00:00:00Z`}));
  assert.deepEqual(mergeFound([a, c], [b]), [a, b, c]);
  assert.deepEqual(mergeFound([a, c], [{...c}]), [a, c]);
});
