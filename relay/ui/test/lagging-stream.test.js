// A busy node or tab delays the event stream and the responses of the API independently of each other.
import {test} from 'node:test';
import assert from 'node:assert/strict';
import {setImmediate as settle} from 'node:timers/promises';
import {PagedList} from '../assets/lists/paged-list.js';

const ids = rows => rows.map(row => row.id);

// Node has events in two partitions. Its messages and responses wait until the test passes them on.
class Node {
  events = []; // newest first
  unsent = [[], []]; // messages of each partition, oldest first
  responses = [];
  list = new PagedList('/api/events', () => {});

  constructor(t) {
    t.mock.method(globalThis, 'fetch', path => {
      const body = JSON.stringify(this.page(new URL(path, 'http://node').searchParams));
      return new Promise(done =>
        this.responses.push(() => done({status: 200, headers: new Headers(), text: async () => body})),
      );
    });
  }

  page(params) {
    const until = params.get('cursor') || params.get('until');
    const limit = Number(params.get('limit') || 50);
    const rows = this.events.filter(event => !until || event.accepted_at <= until);
    return {success: true, data: rows.slice(0, limit), next_cursor: rows[limit]?.accepted_at};
  }

  publish(count, partition = 0) {
    for (let i = 0; i < count; i++) {
      const number = this.events.length + 1;
      const event = {id: 'evt_' + number, accepted_at: new Date(1e12 + number).toISOString()};
      this.events.unshift(event);
      this.unsent[partition].push(event);
    }
  }

  stream(count, partition = 0) {
    this.list.add(this.unsent[partition].splice(0, count).reverse());
  }

  async respond(count = 100) {
    for (let i = 0; i < count && this.responses.length > 0; i++) {
      this.responses.shift()();
      await settle();
    }
  }

  // expectAllInOrder lets the stream catch up, and then reads the list to its end.
  async expectAllInOrder(message) {
    await this.respond();
    this.stream(Infinity, 0);
    this.stream(Infinity, 1);
    this.list.showHeld();
    assert.equal(this.list.list.rows[0].id, this.events[0].id, message);

    for (let pages = 0; pages < 200 && this.list.list.next; pages++) {
      this.list.more();
      await this.respond();
    }
    assert.deepEqual(ids(this.list.list.rows), ids(this.events), message);
  }
}

for (const isHeld of [false, true]) {
  const rows = isHeld ? 'held rows' : 'rows';

  test(`older ${rows} that arrive after a reload stay below its rows`, async t => {
    const node = new Node(t);
    node.list.hold = () => isHeld;
    node.publish(500);
    node.list.reload();
    await node.expectAllInOrder();
  });

  test(`older ${rows} that arrive during a reload stay below its rows`, async t => {
    const node = new Node(t);
    node.list.hold = () => isHeld;
    node.publish(500);
    node.list.reload();
    node.stream(480);
    await node.expectAllInOrder();
  });

  test(`older ${rows} of another partition stay below the newest row`, async t => {
    const node = new Node(t);
    node.publish(500, 1);
    node.publish(1, 0);
    node.stream(1, 0);
    node.list.hold = () => isHeld;
    await node.expectAllInOrder();
  });
}

// randomOf returns a function that draws whole numbers below a limit.
const randomOf = seed => limit => {
  seed = (Math.imul(seed, 1664525) + 1013904223) >>> 0;
  return Math.floor((seed / 2 ** 32) * limit);
};

test('any order of messages and responses ends with all rows, newest first', async t => {
  for (let seed = 1; seed <= 40; seed++) {
    const random = randomOf(seed);
    const count = () => [1, 10, 70, 350][random(4)];
    const node = new Node(t);
    const {list} = node;
    let isHeld = false;
    list.hold = () => isHeld;

    const steps = [
      () => node.publish(count(), random(2)),
      () => node.stream(count(), 0),
      () => node.stream(count(), 1),
      () => node.respond(1 + random(3)),
      () => void list.reload(),
      () => void (list.list.next && list.more()),
      () => {
        isHeld = !isHeld;
        if (!isHeld) list.showHeld();
      },
    ];
    node.publish(1);
    list.reload();
    for (let i = 0; i < 50; i++) await steps[random(steps.length)]();

    await node.expectAllInOrder('seed ' + seed);
    t.mock.reset();
  }
});
