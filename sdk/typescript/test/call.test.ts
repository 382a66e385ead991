import assert from 'node:assert/strict';
import {test} from 'node:test';
import {Client, EdgerelayError, type Warning} from '../src/index.js';
import {answer, failure, lost, scripted} from './node.js';

const webhook = {name: 'Orders', url: 'https://shop.example', events: ['order.*']};

test('a failed call is repeated with the same idempotency key, after the wait that the node asks for', async t => {
  const replies = [lost, failure(503, 'unavailable', {retryAfter: 2}), answer({id: 'w'})];
  const {client, sent, pauses} = scripted(t, replies, {key: 'erk_1', tenant: 'eu'});
  assert.equal((await client.createWebhook(webhook)).id, 'w');
  assert.deepEqual(JSON.parse(sent[2]!.body), webhook);
  assert.equal(new Set(sent.map(s => s.headers.get('Idempotency-Key'))).size, 1);
  assert.ok(sent[0]!.headers.get('Idempotency-Key'));
  assert.equal(sent[0]!.headers.get('Authorization'), 'Bearer erk_1');
  assert.equal(sent[0]!.headers.get('Edgerelay-Tenant'), 'eu');
  assert.ok(pauses[0]! >= 50 && pauses[0]! <= 100, `first pause ${pauses[0]}`);
  assert.equal(pauses[1], 2_000);
});

test('an error has its field and is not repeated', async t => {
  const {client, sent} = scripted(t, [failure(400, 'invalid', {field: 'retry.jitter'})]);
  await assert.rejects(client.changeWebhook('w', {retry: {jitter: 2}}), (e: EdgerelayError) => {
    assert.deepEqual(
      [e.status, e.code, e.message, e.field, e.temporary],
      [400, 'invalid', 'the reason', 'retry.jitter', false],
    );
    return true;
  });
  assert.equal(sent.length, 1);
});

test('a call ends after its retries, or if the node rejects it until an operator acts', async t => {
  for (const [reply, tries] of [
    [lost, 3],
    [failure(503, 'unavailable', {retryAfter: 30}), 1],
    [failure(429, 'overloaded', {retryAfter: 90}), 1],
  ] as const) {
    const {client, sent} = scripted(t, [reply], {retries: 2});
    await assert.rejects(client.getWebhook('w'), EdgerelayError);
    assert.equal(sent.length, tries);
  }
});

test('an answer of a proxy is an error, too', async t => {
  const {client} = scripted(t, [() => new Response('<h1>Moved</h1>', {status: 404})]);
  await assert.rejects(client.getWebhook('w'), {code: 'http_404', message: /"<h1>Moved<\/h1>"/});
});

test('the error of a cut answer does not quote its secret', async t => {
  const {client} = scripted(t, [() => new Response('{"success":true,"data":{"secret":"whsec_1')], {retries: 0});
  await assert.rejects(client.rotateSecret('w'), (e: EdgerelayError) => e.temporary && !e.message.includes('whsec_1'));
});

test('a deletion whose first response was lost succeeds', async t => {
  const {client} = scripted(t, [lost, failure(404, 'not_found')]);
  await client.deleteWebhook('w');
  await assert.rejects(client.deleteWebhook('w'), {code: 'not_found'});
});

test('ids are escaped, and an empty one is an error', async t => {
  const {client, sent} = scripted(t, [answer({})]);
  await client.getWebhook('a/b');
  assert.equal(sent[0]!.url, 'http://node/api/webhooks/a%2Fb');
  for (const id of ['', '.', '..']) await assert.rejects(client.testWebhook(id), {code: 'invalid'});
  assert.equal(sent.length, 1);
});

test('a list loads page after page, up to its limit', async t => {
  const rows = (from: number, n: number) => Array.from({length: n}, (_, i) => ({id: `${from + i}`}));
  const pages = [answer(rows(0, 100), {next_cursor: 'a&b'}), answer([], {next_cursor: 'c'}), answer(rows(100, 30))];
  const {client, sent} = scripted(t, pages);
  const ids = [];
  for await (const event of client.listEvents({limit: 130, since: new Date(0)})) ids.push(event.id);
  assert.equal(ids.length, 130);
  const query = (cursor: string, limit: number) => `?limit=${limit}&since=1970-01-01T00%3A00%3A00.000Z${cursor}`;
  assert.deepEqual(
    sent.map(s => s.url.replace('http://node/api/events', '')),
    [query('', 100), query('&cursor=a%26b', 30), query('&cursor=c', 30)],
  );
});

test('warnings reach the program', async t => {
  const warnings: Warning[] = [];
  const warning = {code: 'insecure_url', message: 'url uses http', field: 'url'};
  const {client} = scripted(t, [answer({}, {warnings: [warning]})], {onWarning: w => warnings.push(w)});
  await client.createWebhook(webhook);
  assert.deepEqual(warnings, [warning]);
});

test('a signal ends a call, also between two tries', async t => {
  const controller = new AbortController();
  const {client, sent} = scripted(t, [() => (controller.abort(new Error('enough')), lost(sent[0]!))]);
  await assert.rejects(client.getWebhook('w', {signal: controller.signal}), /enough/);
  assert.equal(sent.length, 1);
});

test('a plugin is uploaded as it is', async t => {
  const {client, sent} = scripted(t, [answer({name: 'redact', version: 3})]);
  assert.equal((await client.pushPlugin(new Uint8Array([97]), {name: 'redact'})).version, 3);
  assert.deepEqual([sent[0]!.body, sent[0]!.headers.get('Content-Type')], ['a', 'application/wasm']);
});

test('a mock needs only the shape of an answer', async t => {
  const receipt = {id: 'evt_1'};
  const {client} = scripted(t, [
    () => Response.json({data: receipt}),
    () => Response.json({data: [receipt]}),
    () => new Response('script'),
    () => new Response(new Uint8Array([0])),
    () => Response.json({error: {code: 'invalid', message: 'the reason'}}, {status: 400}),
  ]);
  const event = {event: 'order.created', data: {}};
  assert.deepEqual(await client.publish(event), receipt);
  assert.deepEqual(await client.publishBatch([event]), [receipt]);
  assert.equal((await client.pullPlugin('p')).length, 6);
  assert.equal((await client.pullPlugin('p')).length, 1);
  await assert.rejects(client.publish(event), {code: 'invalid'});
});

test('a subclass sees the calls in request', async () => {
  const paths: string[] = [];
  class Traced extends Client {
    override async request(_: string, path: string) {
      paths.push(`${path} ${this.retries}`);
      return {data: path === '/api/events/batch' || path === '/api/webhooks' ? [{id: 'a'}] : {id: 'a'}};
    }
  }
  const client = new Traced({retries: 0, fetch: () => assert.fail()});
  await client.publish({event: 'order.created', data: {}});
  await client.publishBatch([{event: 'order.created', data: {}}]);
  await client.getWebhook('w');
  await client.listWebhooks().next();
  assert.deepEqual(paths, ['/api/events 0', '/api/events/batch 0', '/api/webhooks/w 0', '/api/webhooks 0']);
});

test('wrong options are rejected', () => {
  for (const server of ['localhost:8080', 'ftp://x', 'http://key@x', 'http://x?store=a']) {
    assert.throws(() => new Client({server}), TypeError);
  }
  assert.throws(() => new Client({key: 'a\nb'}), TypeError);
});
