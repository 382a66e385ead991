import {test} from 'node:test';
import assert from 'node:assert/strict';
import {keepOrder, sortWebhooks, splitURL} from '../assets/pages/webhooks/webhook-order.js';

const webhook = (name, severity = 'ok', more = {}) => ({
  id: 'id ' + name,
  name,
  state: {severity},
  ...more,
});
const namesOf = webhooks => webhooks.map(w => w.name).join(' ');

test('by default, webhooks with problems come first, then all by name', () => {
  const webhooks = [
    webhook('shop 10'),
    webhook('shop 9'),
    webhook('off', 'notice'),
    webhook('stopped', 'problem'),
    webhook('held', 'problem'),
  ];
  assert.equal(namesOf(sortWebhooks(webhooks)), 'held stopped off shop 9 shop 10');
  assert.equal(namesOf(sortWebhooks(webhooks, 'nonsense')), 'held stopped off shop 9 shop 10');
});

test('an active webhook with unsent events or failures comes first too', () => {
  const webhooks = [
    webhook('a'),
    webhook('b', 'notice'),
    webhook('c', 'ok', {problem: '2 events were not sent'}),
    webhook('d', 'ok', {failed_deliveries: 1}),
  ];
  assert.equal(namesOf(sortWebhooks(webhooks)), 'c d b a');
});

test('the highest number comes first, and the reverse order keeps names ascending', () => {
  const webhooks = [webhook('b'), webhook('a'), webhook('c', 'ok', {pending: 3, failed_deliveries: 1})];
  assert.equal(namesOf(sortWebhooks(webhooks, 'pending')), 'c a b');
  assert.equal(namesOf(sortWebhooks(webhooks, 'failed')), 'c a b');
  assert.equal(namesOf(sortWebhooks(webhooks, '-failed')), 'a b c');
});

test('an order stays while the same webhooks are listed', () => {
  const [a, b, c] = ['a', 'b', 'c'].map(name => webhook(name));
  assert.equal(namesOf(keepOrder([b.id, a.id], [{...a, state: {severity: 'problem'}}, b])), 'b a');
  assert.equal(keepOrder([b.id, a.id], [a, c]), undefined);
  assert.equal(keepOrder([b.id, a.id], [a, b, c]), undefined);
  assert.equal(keepOrder(undefined, [a]), undefined);
});

test('a URL is cut before the part in which it differs', () => {
  assert.deepEqual(splitURL('https://stock.marketplace-eu-central.example/api/inventory'), [
    'stock.marketplace-eu-central.example',
    '/api/inventory',
  ]);
  assert.deepEqual(splitURL('http://a.example/'), ['', 'http://a.example/']);
  assert.equal(splitURL('https://shop.example.com/api/crm/')[1], '/api/crm/');
  assert.deepEqual(splitURL('http://crm.example:8080/all'), ['http://crm.example:8080', '/all']);
  const long = 'https://a.example/' + 'x'.repeat(40);
  assert.equal(splitURL(long).join(''), long.slice('https://'.length));
  assert.equal(splitURL(long)[1].length, 22);
});
