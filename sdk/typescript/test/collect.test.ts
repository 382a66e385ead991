import assert from 'node:assert/strict';
import {AsyncLocalStorage} from 'node:async_hooks';
import {test, type TestContext} from 'node:test';
import {setImmediate as turn} from 'node:timers/promises';
import {Client, type EdgerelayError, type Options} from '../src/index.js';
import {answer, circular, failure, lost, scripted, type Sent} from './node.js';

function idsOf({body}: Sent): string[] {
  return body.split('\n').map(line => JSON.parse(line).id);
}

const accept = (sent: Sent) => answer(idsOf(sent).map(id => ({id})))(sent);

/** Returns a client with two calls in flight, so that the next ones wait. Single events are accepted. */
function busy(t: TestContext, batch = accept, options: Options = {}) {
  const isBatch = (sent: Sent) => sent.url.endsWith('/batch');
  const reply = (sent: Sent) => (isBatch(sent) ? batch : answer({id: idsOf(sent)[0]}))(sent);
  const {client, sent, pauses} = scripted(t, [reply], {collect: true, ...options});
  const publish = (id: string, data = {}, signal?: AbortSignal) =>
    client.publish({id, event: 'order.created', data}, {signal});
  void publish('first');
  void publish('second');
  const requests = () => sent.slice(2).map(s => `${isBatch(s) ? 'batch' : 'alone'} ${idsOf(s).join(' ')}`);
  return {publish, requests, sent, pauses};
}

test('waiting calls share a request, and a lone call does not', async t => {
  const {publish, requests} = busy(t);
  assert.deepEqual(await Promise.all([publish('a'), publish('b')]), [{id: 'a'}, {id: 'b'}]);
  await publish('c');
  assert.deepEqual(requests(), ['batch a b', 'alone c']);
});

for (const name of ['WebSocketPair', 'EdgeRuntime']) {
  test(`calls are sent alone in a runtime that has ${name}`, async t => {
    Reflect.set(globalThis, name, {});
    t.after(() => Reflect.deleteProperty(globalThis, name));

    const {publish, requests} = busy(t);
    await Promise.all([publish('a'), publish('b')]);
    assert.deepEqual(requests(), ['alone a', 'alone b']);
  });
}

test('a refused event is sent alone, and one that is not JSON fails alone', async t => {
  const warned = {id: 'c', warnings: [{code: 'large_body'}]};
  const {publish, requests} = busy(t, answer([{error: {code: 'invalid'}}, {error: {code: 'overloaded'}}, warned]));
  const calls = Promise.all([publish('a'), publish('b'), publish('c')]);
  await assert.rejects(publish('d', circular()), TypeError);
  assert.deepEqual(await calls, [{id: 'a'}, {id: 'b'}, warned]);
  assert.deepEqual(requests(), ['batch a b c', 'alone a', 'alone b']);
});

test('an event is sent as it was at the time of the call', async t => {
  const {publish, sent} = busy(t);
  const data = {n: 1};
  const call = publish('a', data);
  data.n = 2;
  await call;
  assert.equal(JSON.parse(sent[2]!.body).data.n, 1);
});

for (const [events, characters, want] of [
  [1001, 1, 2],
  [40, 30_000, 3],
  [4, 35_000, 4],
] as const) {
  test(`${events} events of ${characters} characters need ${want} requests`, async t => {
    const {publish, requests} = busy(t);
    await Promise.all(Array.from({length: events}, () => publish('a', {pad: 'é'.repeat(characters)})));
    assert.equal(requests().length, want);
  });
}

const unknown = {error: {code: 'outcome_unknown'}};
for (const [name, batch, pause, last] of [
  ['is lost', lost, 50, '0 unreachable'],
  ['has unknown outcomes', answer([unknown, unknown]), 1_000, '503 outcome_unknown'],
  ['is throttled', failure(429, 'overloaded', {retryAfter: 7}), 7_000, ''],
  ['is refused', failure(503, 'unavailable', {retryAfter: 90}), 0, ''],
  ['is too large', failure(413, 'too_large'), 0, ''],
  ['has too few results', answer([{}]), 0, ''],
] as const) {
  test(`the events of a batch that ${name} are sent alone`, async t => {
    const {publish, requests, pauses} = busy(t, batch);
    await Promise.all([publish('a'), publish('b')]);
    assert.deepEqual(requests(), ['batch a b', 'alone a', 'alone b']);
    assert.equal(pauses.filter(ms => ms >= pause).length, pause ? 2 : 0);
  });

  test(`without retries, the calls of a batch that ${name} get their own results`, async t => {
    const {publish} = busy(t, batch, {retries: 0});
    const describe = (e: EdgerelayError) => ({id: `${e.status} ${e.code}${e.id}`});
    const results = await Promise.all(['a', 'b'].map(id => publish(id).catch(describe)));
    assert.deepEqual(results, [{id: `${last}a`}, {id: `${last}b`}]);
  });
}

test('a waiting call that is aborted is not sent', async t => {
  const {publish, requests} = busy(t);
  const controller = new AbortController();
  const [a, b] = [publish('a', {}, controller.signal), publish('b')];
  controller.abort('enough');
  await assert.rejects(a, reason => reason === 'enough');
  await b;
  assert.deepEqual(requests(), ['batch b']);
});

test('a batch ends with its last call', async t => {
  t.mock.timers.enable({apis: ['setTimeout']});
  let request: AbortSignal | null | undefined;
  const fetch = async (url: string, init: RequestInit) => {
    if (!url.endsWith('/batch')) return Response.json({success: true, data: {id: 'a'}});
    request = init.signal;
    return new Promise<Response>(() => {});
  };
  const client = new Client({collect: true, retries: 0, fetch});
  const publish = (signal?: AbortSignal) => client.publish({id: 'a', event: 'order.created', data: {}}, {signal});
  const controller = new AbortController();
  const [first, second, aborted, late] = [publish(), publish(), publish(controller.signal), publish()];
  await Promise.all([first, second, turn()]);
  controller.abort();
  await assert.rejects(aborted, {name: 'AbortError'});
  assert.equal(request?.aborted, false);
  t.mock.timers.tick(30_000);
  await assert.rejects(late, {code: 'unreachable', message: 'no response within 30 s'});
  assert.equal(request?.aborted, true);
});

test('a batch does not run in the context of a call', async () => {
  const trace = new AsyncLocalStorage<string>();
  const traces: unknown[] = [];
  const fetch = async (url: string) => {
    traces.push(trace.getStore());
    return Response.json({success: true, data: url.endsWith('/batch') ? [{id: 'a'}, {id: 'a'}] : {id: 'a'}});
  };
  const client = new Client({collect: true, fetch});
  await Promise.all(
    [...'abcd'].map(id => trace.run(id, () => client.publish({id: 'a', event: 'order.created', data: {}}))),
  );
  assert.deepEqual(traces, ['a', 'b', undefined]);
});
