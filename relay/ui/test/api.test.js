import test from 'node:test';
import assert from 'node:assert/strict';
import {apiRequest, eventAddress, isTemporary, session} from '../assets/api/api.js';

// serve answers like a node whose current session has the given role and the token "new".
const serve = role => {
  const saved = [];
  globalThis.fetch = /** @type {any} */ (
    async (path, {method, headers}) => {
      const isAllowed = method === 'GET' || headers['X-CSRF-Token'] === 'new';
      if (method !== 'GET' && isAllowed) saved.push(path);
      const error = {code: 'forbidden', message: 'the header X-CSRF-Token is missing or wrong'};
      const body = isAllowed
        ? {success: true, data: {token: 'new', role, store: 'default'}}
        : {success: false, error};
      return {status: isAllowed ? 200 : 403, headers: new Map(), text: async () => JSON.stringify(body)};
    }
  );
  Object.assign(session, {token: 'old', role: 'manage', store: 'default'});
  return saved;
};

test('a change is saved once after somebody signed in again in another tab', async () => {
  const saved = serve('manage');
  await apiRequest('PATCH', '/api/webhooks/1', {paused: true});
  assert.deepEqual(saved, ['/api/webhooks/1']);
});

test('a change is refused if the new session has other rights', async () => {
  const saved = serve('admin');
  await assert.rejects(apiRequest('PATCH', '/api/webhooks/1', {paused: true}), {status: 403});
  assert.deepEqual(saved, []);
});

test('the address of an event has its ordering key, if it has one', () => {
  assert.equal(eventAddress('evt_1', null), '/webhooks/events/evt_1');
  assert.equal(eventAddress('evt_1', 'a b'), '/webhooks/events/evt_1?ordering_key=a+b');
});

test('requests are repeated by themselves if the node was away or busy, not if they were wrong', () => {
  assert.deepEqual(
    [0, 429, 500, 503].map(status => isTemporary({status})),
    [true, true, true, true],
  );
  assert.deepEqual(
    [400, 401, 404, 409].map(status => isTemporary({status})),
    [false, false, false, false],
  );
});
