import {test} from 'node:test';
import assert from 'node:assert/strict';
import {PagedList} from '../assets/lists/paged-list.js';
import {withAttempt} from '../assets/lists/live-rows.js';

// answer lets requests wait until the test answers them with the rows of a page.
function answer(t) {
  const waiting = [];
  t.mock.method(globalThis, 'fetch', () => new Promise(done => waiting.push(done)));
  return (rows, next = null, warnings = []) => {
    const body = {success: true, data: rows, next_cursor: next, warnings};
    waiting.shift()({status: 200, headers: new Headers(), text: async () => JSON.stringify(body)});
  };
}

const event = {id: 'evt_1', accepted_at: '2026-01-01T00:00:00Z'};
const attempt = {kind: 'attempt', event_id: 'evt_1', webhook_id: 'w', attempt: 1, status: 'succeeded'};

test('an outcome that arrives while the list loads is not lost', async t => {
  const respond = answer(t);
  const list = new PagedList('/api/events', () => {});
  list.updateRow = withAttempt;
  const loaded = list.reload();
  list.update([{...attempt, created_at: '2026-01-01T00:00:01Z'}]);
  respond([{...event, deliveries: [{webhook_id: 'w', status: 'pending', attempts: 0}]}]);
  await loaded;
  assert.equal(list.list.rows[0].deliveries[0].status, 'succeeded');
});

test('a reload while the list loads makes it load once more', async t => {
  const respond = answer(t);
  const list = new PagedList('/api/events', () => {});
  const loaded = list.reload();
  list.reload();
  respond([event]);
  await new Promise(done => setImmediate(done));
  respond([{...event, id: 'evt_2'}, event]);
  await loaded;
  assert.deepEqual(
    list.list.rows.map(row => row.id),
    ['evt_2', 'evt_1'],
  );
});

test('a list is loaded again until all partitions have answered', async t => {
  t.mock.timers.enable({apis: ['setTimeout']});
  const respond = answer(t);
  const list = new PagedList('/api/events', () => {});
  list.add([event]);
  const loaded = list.reload();
  respond([], null, [{code: 'partition_unavailable'}]);
  await loaded;

  t.mock.timers.tick(3000);
  respond([event]);
  await list.reloader.running;
  assert.deepEqual(list.list.rows, [event]);

  t.mock.timers.tick(3000);
  assert.equal(list.reloader.running, undefined);
});

test('a list whose first page is empty goes on with the next one', async t => {
  const respond = answer(t);
  const list = new PagedList('/api/events?text=old', () => {});
  const loaded = list.reload();
  respond([], 'second');
  await loaded;
  assert.deepEqual(list.list.next, {cursor: 'second'});
});
