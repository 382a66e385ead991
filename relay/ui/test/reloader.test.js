import {test} from 'node:test';
import assert from 'node:assert/strict';
import {Reloader} from '../assets/api/reloader.js';

const settled = () => new Promise(done => setImmediate(done));

// slowNode has a reloader whose requests wait until the test answers them.
function slowNode() {
  const waiting = [],
    shown = [],
    errors = [];
  const reloader = new Reloader(
    async () => {
      const response = await new Promise((answer, fail) => waiting.push({answer, fail}));
      if (!reloader.isClosed) shown.push(response);
    },
    error => errors.push(error),
  );
  return {reloader, waiting, shown, errors};
}

test('a response is shown however slow it is, and no request starts before it', async () => {
  const {reloader, waiting, shown} = slowNode();
  for (let polls = 0; polls < 3; polls++) reloader.reload();
  assert.equal(waiting.length, 1);
  waiting[0].answer('first');
  await settled();
  assert.deepEqual(shown, ['first']);
  assert.equal(waiting.length, 2, 'the first response may be outdated');
  waiting[1].answer('second');
  await reloader.running;
  assert.deepEqual(shown, ['first', 'second']);
});

test('loading goes on after an error', async () => {
  const {reloader, waiting, shown, errors} = slowNode();
  reloader.reload();
  waiting[0].fail('away');
  await settled();
  assert.deepEqual(errors, ['away']);
  reloader.reload();
  waiting[1].answer('back');
  await settled();
  assert.deepEqual(shown, ['back']);
});

test('a response that comes after the page was left is ignored', async () => {
  const {reloader, waiting, errors} = slowNode();
  reloader.reload();
  reloader.close();
  waiting[0].fail('away');
  await settled();
  assert.deepEqual(errors, []);
});
