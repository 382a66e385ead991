import {test} from 'node:test';
import assert from 'node:assert/strict';
import {mostOverdue} from '../assets/pages/search/current-events.js';
import {searchPages} from '../assets/pages/search/event-search.js';

// endless returns a list whose pages have some rows each and never end, and the cursors it was asked for.
function endless(rows) {
  const cursors = [];
  const load = async cursor => {
    cursors.push(cursor);
    return {data: Array(rows).fill({}), next_cursor: String(cursors.length)};
  };
  return {cursors, load};
}

test('a search goes on through empty pages to the end of the list', async () => {
  const pages = {'': ['a', []], a: ['b', []], b: [null, [{id: 'evt_1'}]]};
  const found = [];
  await searchPages(
    async cursor => ({next_cursor: pages[cursor][0], data: pages[cursor][1]}),
    '',
    page => found.push(...page.data) >= 0,
  );
  assert.deepEqual(found, [{id: 'evt_1'}]);
});

test('a search stops once it has enough rows', async () => {
  const {cursors, load} = endless(10);
  await searchPages(load, 'start', () => true);
  assert.deepEqual(cursors, ['start', '1', '2']);
});

test('a search that finds nothing stops after some pages or some time', async () => {
  const many = endless(0);
  await searchPages(
    many.load,
    '',
    () => true,
    () => 0,
  );
  assert.equal(many.cursors.length, 200);
  const slow = endless(0);
  let clock = 0;
  await searchPages(
    slow.load,
    '',
    () => true,
    () => (clock += 3000),
  );
  assert.ok(slow.cursors.length > 0 && slow.cursors.length < 5, String(slow.cursors.length));
});

test('a search stops when its results are no longer wanted', async () => {
  const {cursors, load} = endless(0);
  await searchPages(load, '', () => cursors.length < 3);
  assert.equal(cursors.length, 3);
});

test('a search that has used up its share stops, and fails only if it has no page', async () => {
  const refuse = async () => Promise.reject({status: 429});
  const {load} = endless(0);
  await searchPages(
    cursor => (cursor ? refuse() : load(cursor)),
    '',
    () => true,
  );
  await assert.rejects(searchPages(refuse, '', () => true));
});

test('few results are loaded again at once, and those that are likely to change first', () => {
  const event = status => ({id: status, deliveries: [{status}]});
  const events = ['succeeded', 'dead', 'retrying'].map(event);
  const after = ms => mostOverdue(events, () => ms).map(e => e.id);
  assert.deepEqual(after(0), []);
  assert.deepEqual(after(5000), ['retrying', 'dead']);
  assert.deepEqual(after(60000), ['retrying', 'dead', 'succeeded']);
  assert.equal(mostOverdue(Array(200).fill(event('dead')), () => 60000).length, 5);
});
