import assert from 'node:assert/strict';
import {test} from 'node:test';
import {BatchError, EdgerelayError, newId, type NewEvent} from '../src/index.js';
import {answer, circular, failure, lost, scripted, type Sent} from './node.js';

/** Answers a batch. The data of each event has the errors that the event gets, one per try. */
function batches() {
  const seen = new Map<string, number>();
  const requests: string[][] = [];
  const reply = ({body}: Sent) => {
    const events = body
      .trimEnd()
      .split('\n')
      .map(line => JSON.parse(line));
    requests.push(events.map(e => e.id));
    const data = events.map(({id, data}) => {
      const tries = seen.get(id) ?? 0;
      seen.set(id, tries + 1);
      const code = data.fail?.[tries];
      return code ? {id, error: {code, reason: 'r', message: 'm', field: 'f'}} : {id, matched: tries};
    });
    if (data.some(result => !result.error)) return Response.json({success: true, data}, {status: 202});
    return Response.json({success: false, data, error: {code: 'invalid', message: 'none'}}, {status: 400});
  };
  return {reply, requests};
}

function event(id: string | undefined, data: object = {}): NewEvent {
  return {...(id && {id}), event: 'order.created', data};
}

test('an id starts with the time and ends with random digits', t => {
  t.mock.method(Date, 'now', () => 1_700_000_000_000);
  const ids = new Set(Array.from({length: 100}, newId));
  assert.equal(ids.size, 100);
  for (const id of ids) assert.match(id, /^evt_060a24181e4000[0-9a-f]{18}$/);
});

test('an event gets an id, which the error of a lost call has', async t => {
  const {client, sent} = scripted(t, [lost], {retries: 1});
  await assert.rejects(client.publish(event(undefined)), (e: EdgerelayError) => {
    assert.match(e.id!, /^evt_[0-9a-f]{32}$/);
    assert.deepEqual(
      sent.map(s => JSON.parse(s.body).id),
      [e.id, e.id],
    );
    return e.temporary;
  });
  assert.equal(sent[0]!.headers.get('Idempotency-Key'), null);
});

test('a receipt has the warnings about the event', async t => {
  const warnings = [{code: 'large_body', message: 'm'}];
  const {client} = scripted(t, [answer({id: 'a', matched: 1, duplicate: false}, {warnings})]);
  assert.deepEqual(await client.publish(event('a')), {id: 'a', matched: 1, duplicate: false, warnings});
});

test('events that a busy node refused are sent again, and the results keep their order', async t => {
  const {reply, requests} = batches();
  const {client} = scripted(t, [reply], {retries: 4});
  const busy = (id: string, ...fail: string[]) => event(id, {fail});
  const events = [
    busy('a'),
    busy('b', 'overloaded', 'outcome_unknown'),
    busy('c', 'id_conflict'),
    event('d', circular()),
    busy('e', 'unavailable'),
    busy('f', ...Array(5).fill('overloaded')),
  ];
  await assert.rejects(client.publishBatch(events), (e: BatchError) => {
    const results = e.results.map(r => (r instanceof EdgerelayError ? `${r.id} ${r.code}` : `${r.id} ${r.matched}`));
    assert.deepEqual(results, ['a 0', 'b 2', 'c id_conflict', 'd invalid', 'e 1', 'f overloaded']);
    assert.equal((e.results[2] as EdgerelayError).reason, 'r');
    assert.match(e.message, /^3 of 6 events were not accepted, the first: id_conflict/);
    return e instanceof BatchError;
  });
  assert.deepEqual(
    requests.map(ids => ids.join('')),
    ['abcef', 'bef', 'bf', 'f', 'f'],
  );
});

test('events of a costly batch are sent again without using up retries', async t => {
  const refusal = {error: {code: 'invalid', reason: 'batch_too_costly', message: 'm'}};
  const acceptFirst = ({body}: Sent) => {
    const lines = body.trimEnd().split('\n');
    const data = lines.map((line, i) => (i === 0 ? {id: JSON.parse(line).id} : refusal));
    return Response.json({success: true, data}, {status: 202});
  };
  const {client} = scripted(t, [acceptFirst], {retries: 0});

  const receipts = await client.publishBatch([event('a'), event('b'), event('c')]);
  assert.equal(receipts.map(r => r.id).join(''), 'abc');
});

test('an event that is given up is not overtaken in a later request', async t => {
  const {reply, requests} = batches();
  const {client} = scripted(t, [reply], {retries: 0});
  const events = [
    {...event('a', {fail: ['overloaded']}), ordering_key: 'busy'},
    {...event('b', {fail: ['invalid']}), ordering_key: 'bad'},
    ...Array.from({length: 998}, () => event(undefined)),
    {...event('c'), ordering_key: 'busy'},
    {...event('d'), ordering_key: 'bad'},
  ];

  await assert.rejects(client.publishBatch(events), (error: BatchError) => {
    const held = error.results[1_000] as EdgerelayError;
    assert.deepEqual([held.id, held.code], ['c', 'overloaded']);
    return true;
  });
  assert.deepEqual(requests.at(-1), ['d']);
});

test('a large batch is split by number and by size', async t => {
  for (const [events, bytes, sizes] of [
    [2_500, 10, [1_000, 1_000, 500]],
    [12, 200_000, [5, 5, 2]],
  ] as const) {
    const {reply, requests} = batches();
    const {client} = scripted(t, [reply]);
    const all = Array.from({length: events}, () => event(undefined, {pad: 'x'.repeat(bytes)}));
    assert.equal((await client.publishBatch(all)).length, events);
    assert.deepEqual(
      requests.map(r => r.length),
      sizes,
    );
  }
});

const tooLarge = () => new Response('<html>', {status: 413});

test('a batch is split in order behind a size limit', async t => {
  const ids = Array.from({length: 400}, (_, i) => `e${i}`);
  for (const refuse of [tooLarge, lost]) {
    const {reply, requests} = batches();
    const {client, sent} = scripted(t, [s => (s.body.length > 100_000 ? refuse(s) : reply(s))]);

    await client.publishBatch(ids.map(id => event(id, {pad: 'x'.repeat(3_000)})));
    assert.deepEqual(requests.flat(), ids);
    assert.ok(sent.length - requests.length <= 5);
  }
});

test('batches grow again after a lost connection', async t => {
  const {reply, requests} = batches();
  await scripted(t, [lost, reply]).client.publishBatch(Array(5_000).fill({event: 'order.created', data: {}}));
  assert.equal(requests[0]!.length, 500);
  assert.ok(requests.some(ids => ids.length > 550));
});

test('the size limit of another server leaves the outcome unknown', async t => {
  const {client} = scripted(t, [lost, tooLarge], {server: 'http://a,http://b'});
  await assert.rejects(client.publish(event('a')), {temporary: true, id: 'a'});
});

test('the error of an event that is too large for a proxy names the proxy', async t => {
  for (const last of [tooLarge, lost]) {
    const {client} = scripted(t, [lost, last], {retries: 1});
    const call = client.publish(event('a', {pad: 'x'.repeat(100_000)}));
    await assert.rejects(call, {message: /proxy's size limit/, temporary: last === lost});
  }
});

test('the option fetch is not called as a method', async t => {
  const fetch = t.mock.fn(async () => Response.json({data: {id: 'a'}}));
  await scripted(t, [], {fetch}).client.publish(event('a'));
  assert.equal(fetch.mock.calls[0]!.this, undefined);
});

test('without a node, or with a rejected key, the remaining events are not sent', async t => {
  for (const [reply, requests, code] of [
    [lost, 2, 'unreachable'],
    [failure(403, 'forbidden'), 1, 'forbidden'],
  ] as const) {
    const {client, sent} = scripted(t, [reply], {retries: 1});
    await assert.rejects(client.publishBatch(Array(3_000).fill(event(undefined))), (e: BatchError) => {
      const errors = e.results as EdgerelayError[];
      assert.ok(errors.every(r => r.code === code));
      return new Set(errors.map(r => r.id)).size === 3_000;
    });
    assert.equal(sent.length, requests);
  }
});

test('a stream continues after the last message', async t => {
  const stream = (text: string) => () => new Response(text, {headers: {'Content-Type': 'text/event-stream'}});
  const first = ': hello\nretry: 1500\n\nid: 1\nevent: event\ndata: {"id":"a"}\n\nid: 2\nevent: dropped\ndata: {}\n\n';
  const second = 'id: 3\r\nevent: attempt\r\ndata: {"id":"b"}\r\n\r\nid: 4\nevent: eve';
  const {client, sent, pauses} = scripted(t, [stream(first), lost, stream(second), failure(403, 'forbidden')]);
  const got: string[] = [];
  await assert.rejects(async () => {
    for await (const m of client.stream({event: 'order.*'})) got.push(`${m.cursor} ${m.kind}`);
  }, /the reason/);
  assert.deepEqual(got, ['1 event', '3 attempt']);
  assert.equal(sent[0]!.url, 'http://node/api/events/stream?event=order.*');
  assert.deepEqual(
    sent.map(s => s.headers.get('Last-Event-ID')),
    [null, '2', '2', '3'],
  );
  assert.ok(pauses[0]! >= 1_500);
});
