import {test} from 'node:test';
import assert from 'node:assert/strict';
import {errorsOfAttempts} from '../assets/pages/plugins/plugin-errors.js';
import {previousOf, unusedName} from '../assets/pages/plugins/plugin-source.js';

test('a plugin has one error for each event and version, and none of other plugins', () => {
  const attempt = (id, error, plugins = []) => ({delivery_id: id, event_id: id, error, plugins});
  const attempts = [
    attempt('a', 'plugin: ship@2: TypeError: no city'),
    attempt('a', 'plugin: ship@2: TypeError: no city'),
    attempt('a', 'plugin: ship@1: too old'),
    attempt('b', 'plugin: ship-2@1: of another plugin'),
    attempt('c', 'status_500'),
    attempt('d', null, [{name: 'ship', version: 2, decision: 'error', reason: 'delivered unchanged'}]),
    {...attempt('e', 'plugin: ship@2: in Send Test'), test: true},
  ];

  const errors = errorsOfAttempts('ship', {id: 'w', name: 'ERP'}, attempts);
  assert.deepEqual(
    errors.map(e => [e.href, e.version, e.reason]),
    [
      ['/webhooks/events/a', 'ship@2', 'TypeError: no city'],
      ['/webhooks/events/a', 'ship@1', 'too old'],
      ['/webhooks/events/d', 'ship@2', 'delivered unchanged'],
    ],
  );
});

test('the previous version is the newest one with other code', () => {
  const versions = (...sums) => sums.map((sha256, i) => ({sha256, version: sums.length - i}));
  assert.equal(previousOf(versions('b', 'b', 'a')).version, 1);
  assert.equal(previousOf(versions('a')), undefined);
  assert.equal(previousOf([]), undefined);
});

test('a suggested name is valid and free', () => {
  const taken = new Set(['erp', 'erp-2']);
  assert.equal(unusedName('ERP', taken), 'erp-3');
  assert.equal(unusedName(' Aufträge → Lager (EU) ', taken), 'auftrage-lager-eu');
  assert.equal(unusedName('注文', taken), 'script');
  assert.ok(unusedName('long '.repeat(50), taken).length <= 40);
});
