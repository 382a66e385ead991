import {test} from 'node:test';
import assert from 'node:assert/strict';
import {conclusionOf, isEventId} from '../assets/pages/search/search.js';

test('only a complete search says that nothing contains the text', () => {
  assert.match(conclusionOf({isComplete: true}, false)[0], /^No stored event/);
  for (const [search, isBounded] of [
    [{isComplete: false}, false],
    [{isComplete: true}, true],
    [{isComplete: true, warnings: [{message: 'a partition has no leader'}]}, false],
  ]) {
    assert.match(conclusionOf(search, isBounded)[0], /^Nothing found/);
  }
});

test('an ID of an event has no spaces and no other marks', () => {
  for (const id of ['evt_550e8400', 'order-4711-created', '4711']) assert.ok(isEventId(id), id);
  for (const text of ['', 'ada@shop.example', 'a b', '../webhooks', 'x'.repeat(129)]) {
    assert.ok(!isEventId(text), text);
  }
});
