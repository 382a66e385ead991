import {test} from 'node:test';
import assert from 'node:assert/strict';
import {readFileSync} from 'node:fs';
import {keyNames, matchesFilter, pageOf, sentences} from '../assets/pages/audit/audit-record.js';

const record = {
  action: 'webhook.change',
  actor: 'key_1',
  address: '10.0.0.1',
  target: 'w1',
  target_name: 'Inventory',
  changes: [{field: 'url', old: 'https://a.example', new: 'https://b.example'}],
};

test('every action that the API records has a sentence', () => {
  const routes = readFileSync(new URL('../../internal/api/routes.go', import.meta.url), 'utf8');
  const actions = [...routes.matchAll(/audit: "([\w.]+)"/g)].map(match => match[1]);
  assert.ok(actions.length > 20);
  actions.push('session.refuse', 'session.sign_in', 'session.sign_out'); // their handlers choose the action
  assert.deepEqual([...new Set(actions)].sort(), Object.keys(sentences).sort());
});

test('changed items have links, deleted ones have none', () => {
  assert.equal(pageOf(record), '/webhooks/w1');
  assert.equal(pageOf({action: 'webhook.delete', target: 'w1'}), null);
  assert.equal(pageOf({action: 'event_type.put', target: 'a.b'}), '/webhooks/event-types?type=a.b');
  assert.equal(pageOf({action: 'inbound.change', target: 'shop'}), '/webhooks/inbound/shop');
  assert.equal(pageOf({action: 'cluster.pause', target: null}), null);
});

test('a filter finds names, keys, fields and values', () => {
  for (const text of ['inventory', 'Changed webhook', 'B.EXAMPLE', 'url', 'checkout', '10.0.0.1', '']) {
    assert.ok(matchesFilter(record, {text}, 'Checkout'), text);
  }
  assert.ok(!matchesFilter(record, {text: 'orders'}, 'Checkout'));
  assert.ok(!matchesFilter(record, {kind: 'plugin'}, 'Checkout'));
  assert.ok(!matchesFilter({...record, action: 'event_type.put'}, {kind: 'event'}, 'Checkout'));
});

test('revoked keys keep the names that the log has', () => {
  const revoked = {...record, action: 'key.delete', target: 'key_1', target_name: 'Old shop'};
  const names = keyNames([revoked]);
  assert.deepEqual([names.key_1, names.open], ['Old shop', 'No key']);
});
