import {test} from 'node:test';
import assert from 'node:assert/strict';
import {merge} from '../assets/components/merge.js';

function conflictsOf(base, mine, theirs) {
  const all = {};
  merge(base, mine, theirs, ({field, both}) => (all[field] = both));
  return all;
}

test('different fields and equal changes merge', () => {
  const base = {name: 'a', timeout: 30, retry: {jitter: 0, multiplier: 2}};
  const mine = {name: 'b', timeout: '10', retry: {jitter: 1, multiplier: 2}};
  const theirs = {name: 'a', timeout: 10, retry: {jitter: 0, multiplier: 3}};
  assert.deepEqual(
    merge(base, mine, theirs, () => assert.fail()),
    {name: 'b', timeout: 10, retry: {jitter: 1, multiplier: 3}},
  );
});

test('lists can be combined, unless both have set the same header', () => {
  const base = {events: ['a', 'b'], headers: 'Key: old'};
  const theirs = {events: ['b', 'c'], headers: 'Key: new'};
  assert.deepEqual(conflictsOf(base, {events: ['a', 'b', 'd'], headers: 'Key: old\nEnv: 1'}, theirs), {
    events: ['b', 'c', 'd'],
    headers: 'Key: new\nEnv: 1',
  });
  assert.deepEqual(conflictsOf(base, {...base, headers: 'key: mine'}, theirs), {headers: undefined});
});

test('replacing a masked secret is a conflict, and keeping it is not', () => {
  const base = {auth: {username: 'a', password: '***'}, headers: 'Key: ***'};
  const replaced = {auth: {username: 'a', password: 'new'}, headers: 'Key: new'};
  const kept = {auth: {username: 'b', password: '***'}, headers: 'Key: ***\nEnv: 1'};
  assert.deepEqual(Object.keys(conflictsOf(base, replaced, base)), ['auth.password', 'headers']);
  assert.deepEqual(conflictsOf(base, kept, base), {});
});

test('a change of an authentication that they have replaced is a conflict', () => {
  const form = (type, username) => ({auth: {type, username}});
  assert.deepEqual(conflictsOf(form('basic', 'a'), form('basic', 'b'), form('aws', 'a')), {auth: undefined});
});
