import {test} from 'node:test';
import assert from 'node:assert/strict';
import {bestFirst, bestMatch, bodyLine, excerptOf, containsText} from '../assets/lists/excerpt.js';

const order = {customer: {name: 'Ada'}, order_id: 'ord_4711', total: 12.5, note: 'a "quoted" word'};

test('an excerpt begins with the field that contains the text', () => {
  const {before, match, after} = excerptOf(order, 'ORD_47');
  assert.equal(before, '… "order_id":"');
  assert.equal(match, 'ord_47');
  assert.equal(after.slice(0, 4), '11",');
});

test('text with quotes is found where JSON escapes them', () => {
  assert.equal(excerptOf(order, 'a "quoted"').match, 'a \\"quoted\\"');
  assert.equal(excerptOf(order, '"total":12').match, '"total":12');
});

test('special characters are characters, not a pattern', () => {
  assert.equal(excerptOf({a: 'x.y'}, 'x.y').match, 'x.y');
  assert.equal(excerptOf({a: 'xzy'}, 'x.y').match, '');
  for (const text of ['(', '[a-', 'a{2', '\\', '-', '/', '💶', '^$|']) {
    assert.ok(excerptOf({a: `1${text}2`}, text).match, text);
  }
});

test('a long payload is cut on both sides', () => {
  const {before, match, after} = excerptOf({a: 'x'.repeat(500) + 'needle' + 'y'.repeat(500)}, 'needle');
  assert.equal(match, 'needle');
  assert.ok(before.length <= 42 && after.length <= 142);
  assert.ok(before.startsWith('… ') && after.endsWith(' …'));
});

test('without a match, an excerpt is the start of the data', () => {
  assert.deepEqual(excerptOf({a: 1}, 'none'), {before: '', match: '', after: '{"a":1}'});
  assert.deepEqual(excerptOf(null, 'none'), {before: '', match: '', after: 'null'});
});

test('an event is found by its data, and by its whole ID or ordering key', () => {
  const event = {id: 'evt_1', ordering_key: 'ord_9', data: {total: 5}};
  for (const text of ['', 'TOTAL', 'evt_1', 'ORD_9']) assert.ok(containsText(event, text), text);
  for (const text of ['evt_', 'ord']) assert.ok(!containsText(event, text), text);
});

test('the line of a body begins with the data, and is short', () => {
  const body = data => `{"id":"evt_1","event":"a.b","created_at":"2026-01-02T00:00:00Z","data":${data}}`;
  assert.equal(bodyLine(body('{"order":12345678901234567890}')), '{"order":12345678901234567890}');
  assert.equal(bodyLine(`[${body('{}')}]`), '{}');
  assert.equal(bodyLine('<order>\n  1\n</order>'), '<order> 1 </order>');
  assert.equal(bodyLine('a' + '🍵'.repeat(5000)), 'a' + '🍵'.repeat(69) + ' …');
});

test('orders with a number come before other events that have it', () => {
  const events = [
    {id: 'part', data: {sku: 'A1001'}},
    {id: 'total', data: {order_id: 7, items: [{total_cents: 1001}]}},
    {id: 'customer', data: {customer_id: 1001}, references: [{field: 'customer_id', value: '1001'}]},
    {id: 'order', data: {total_cents: 1001, name: '#1001'}},
    {id: 'sent', data: null, sent_body: '{"id":"e","data":{"order":{"number":1001}}}'},
    {id: 'text', data: null, sent_body: '<order>1001</order>'},
  ];
  assert.deepEqual(
    bestFirst(events, '1001').map(e => `${e.id} ${bestMatch(e, '1001').field ?? '-'}`),
    [
      'order name',
      'sent order.number',
      'customer customer_id',
      'total items.total_cents',
      'part -',
      'text -',
    ],
  );
});
