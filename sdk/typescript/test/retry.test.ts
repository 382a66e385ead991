import assert from 'node:assert/strict';
import {test} from 'node:test';
import {setTimeout as sleep} from 'node:timers/promises';
import {Client} from '../src/index.js';
import {answer, failure, lost, scripted, type Sent} from './node.js';

const server = 'http://a, http://b,http://c';
const hosts = (sent: Sent[]) => sent.map(s => new URL(s.url).host).join('');
const failing = (code: string) => () => Promise.reject(new TypeError('fetch failed', {cause: {code}}));
const event = {id: 'e', event: 'order.created', data: {}};

test('a call goes to the next server without a pause, and later calls stay there', async t => {
  const replies = [lost, failure(503, 'unavailable', {retryAfter: 90}), failure(429, 'overloaded'), answer({})];
  const {client, sent, pauses} = scripted(t, replies, {server});
  await client.getWebhook('w');
  await client.getWebhook('w');
  assert.equal(hosts(sent), 'abccc');
  assert.equal(pauses.length, 1); // after the 429
});

test('retries are a count, but every server gets a try unless they are switched off', async t => {
  for (const [retries, want] of Object.entries({0: 'a', 1: 'abc', 4: 'abcab'})) {
    const {client, sent} = scripted(t, [lost], {server: server.split(','), retries: Number(retries)});
    await assert.rejects(client.getWebhook('w'), {code: 'unreachable'});
    assert.equal(hosts(sent), want);
  }
});

test('by default a call is retried for 30 s, and at least four times', async t => {
  const {client, pauses} = scripted(t, [lost]);
  await assert.rejects(client.getWebhook('w'), {code: 'unreachable'});
  const total = pauses.reduce((a, b) => a + b);
  assert.ok(total >= 30_000 && total - pauses.at(-1)! < 30_000, `${pauses}`);

  const slow = scripted(t, [failure(503, 'unavailable', {retryAfter: 20})]);
  await assert.rejects(slow.client.publish(event), {code: 'unavailable'});
  assert.equal(slow.sent.length, 5);
});

test('by default a busy node gets four retries, also after an outage', async t => {
  const {client, sent} = scripted(t, [lost, lost, failure(429, 'overloaded')]);
  await assert.rejects(client.publish(event), {code: 'overloaded'});
  assert.equal(sent.length, 2 + 5);

  const [busy, away] = ['overloaded', 'unavailable'].map(code => ({error: {code, message: 'm'}}));
  const batch = scripted(t, [...Array(5).fill(answer([away, busy])), answer([{id: 'e'}])]);
  await assert.rejects(batch.client.publishBatch([event, {...event, id: 'f'}]), {message: /1 of 2/});
  assert.equal(batch.sent.length, 6);
});

test('a server with a bad certificate gets one try', async t => {
  const {client, sent} = scripted(t, [failing('CERT_HAS_EXPIRED')], {server});
  await assert.rejects(client.getWebhook('w'), {code: 'unreachable'});
  assert.equal(hosts(sent), 'abc');
});

test('a try that never reached a node has not deleted anything', async t => {
  const {client} = scripted(t, [failing('ECONNREFUSED'), failure(404, 'not_found')], {server});
  await assert.rejects(client.deleteWebhook('w'), {code: 'not_found'});
});

test("an unknown outcome stays unknown after a proxy's error", async t => {
  const {client} = scripted(t, [lost, () => new Response('no backend', {status: 404})]);
  await assert.rejects(client.publish(event), {temporary: true, id: 'e'});
});

test('a timeout may be longer than a timer can wait', async () => {
  const fetch = async (_: string, {signal}: RequestInit) => {
    await sleep(1); // ends after a timer that overflowed
    signal!.throwIfAborted();
    return Response.json({success: true, data: {}});
  };
  for (const timeoutMs of [Infinity, 2 ** 31]) await new Client({fetch, timeoutMs, retries: 0}).getWebhook('w');
  for (const timeoutMs of [0, NaN]) assert.throws(() => new Client({timeoutMs}), /timeoutMs must be/);
});
