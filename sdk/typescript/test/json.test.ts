import assert from 'node:assert/strict';
import {test} from 'node:test';
import {fromJson, toJson} from '../src/json.js';
import {answer, scripted, type Sent} from './node.js';

test('a BigInt is sent as a number in every kind of call', async t => {
  const receipt = {id: 'a'};
  const reply = (sent: Sent) => answer(sent.url.endsWith('/batch') ? [receipt] : receipt)(sent);
  const event = {id: 'a', event: 'order.created', data: {n: 2n ** 64n}};
  for (const collect of [false, true]) {
    const {client, sent} = scripted(t, [reply], {collect});
    await Promise.all([client.publish(event), client.publishBatch([event]), client.testFilter('w', event)]);
    assert.equal(sent.filter(({body}) => body.includes('{"n":18446744073709551616}')).length, 3);
  }
});

test('a value that would change is refused with its path in every kind of call', async t => {
  const numbers = [NaN, -Infinity, new Date('soon'), {toJSON: () => NaN}];
  const containers = [new Map([[1, 2]]), new Set([1]), new Uint8Array(1), new ArrayBuffer(1), new Headers({a: 'b'})];
  const others = [new Error('declined'), Promise.resolve(1), /a/, Symbol(), () => 1];
  for (const collect of [false, true]) {
    const {client, sent} = scripted(t, [], {collect});
    for (const value of [...numbers, ...containers, ...others]) {
      const event = {event: 'order.created', data: {items: [1n, value]}};
      await assert.rejects(client.publish(event), /TypeError: data\.items\[1\] .*; /);
      await assert.rejects(client.publishBatch([event]), /invalid: .*data\.items\[1\] /);
    }

    await assert.rejects(client.listEvents({since: new Date('soon')}).next(), {code: 'invalid', field: 'since'});
    assert.equal(sent.length, 0);
  }
});

test('a value that would change is refused among plain data', () => {
  for (const value of [NaN, new Date('soon'), {toJSON: () => NaN}, new Map([[1, 2]]), /a/, Symbol(), () => 1]) {
    const data = {id: 1, note: null, items: [{sku: 'a', paid: true}, value]};
    assert.throws(() => toJson(data), /TypeError: items\[1\] /);
  }
});

test('instances, methods, undefined and toJSON are written as JSON.stringify writes them', () => {
  class Order {
    [Symbol.toStringTag] = 'Order';
    note = undefined;
    total = () => 1;
    tags = Object.assign(new Set(['a']), {toJSON: () => ['a']});
  }
  const value = [new Order(), new Date(1), new URL('http://a'), Buffer.from('a'), Object.create(null), undefined];
  assert.equal(toJson(value), JSON.stringify(value));
});

test('only a whole number that would lose digits is read as a BigInt', () => {
  for (const [text, want] of [
    ['9007199254740992', 2 ** 53],
    ['9007199254740993', 9007199254740993n],
    ['-9223372036854775808', -(2n ** 63n)], // a double holds it, but prints other digits
    ['820982911946154500', 820982911946154500n], // a double prints it, but holds another value
    ['1000000000000000000', 1e18],
    ['1e+21', 1e21],
    ['12345678901234567890.5', 12345678901234567890.5],
    ['0.12345678901234567890', 0.1234567890123456789],
  ] as const) {
    assert.equal(fromJson(text), want);
  }
  assert.throws(() => fromJson('{ 12345678901234567890:1}'), SyntaxError);
});

test('random values are read as they were written', () => {
  let seed = 1;
  const random = (n: number) => (seed = (seed * 48_271) % 2_147_483_647) % n;
  const pieces = ['"', '\\', ':', ',', ' ', '-', '\n', 'é', '\ud800', '12345678901234567891', '__proto__'];
  const text = () => Array.from({length: random(5)}, () => pieces[random(pieces.length)]).join('');
  const values = (depth: number) => Array.from({length: depth && random(4)}, () => value(depth - 1));
  const value = (depth: number): unknown =>
    [
      text,
      () => (random(2_000) - 1_000) / 7,
      () => (2n ** 60n + BigInt(2 * random(1e9) + 1)) * (random(2) ? 1n : -1n),
      () => values(depth),
      () => Object.fromEntries(values(depth).map(v => [text(), v])),
    ][random(5)]!();
  for (let i = 0; i < 500; i++) {
    const want = values(4);
    assert.deepEqual(fromJson(toJson(want)), want);
  }
});
