import {test} from 'node:test';
import assert from 'node:assert/strict';
import {causeFilter, excerptLine, replayBody, timeSpan} from '../assets/pages/failures/failure-text.js';

test('a replay selects what the list shows', () => {
  const filter = {since: '2026-01-01T17:00:00.000Z', until: undefined, event: 'order.*'};
  const cause = causeFilter({response_code: 500, error: 'status_500'});
  assert.deepEqual(replayBody({...filter, ...cause}), {
    since: '2026-01-01T17:00:00.000Z',
    event: 'order.*',
    response_code: 500,
    error: 'status_500',
  });
});

test('without a time, everything is replayed', () => {
  assert.deepEqual(replayBody({event: '', ...causeFilter({response_code: null, error: 'timeout'})}), {
    all: true,
    error: 'timeout',
  });
});

test('times of today have no date', () => {
  const at = (day, time) => `2026-03-${day}T${time}:00`;
  const now = Date.parse(at(12, '09:00'));
  assert.match(timeSpan(at(12, '02:57'), at(12, '02:58'), now, 'en-GB'), /^02:57\s?–\s?02:58$/);
  assert.equal(timeSpan(at(12, '02:57'), at(12, '02:57'), now, 'en-GB'), '02:57');
  assert.match(timeSpan(at(12, '13:51'), at(12, '13:51'), now, 'en-US'), /^1:51\sPM$/);
  assert.match(
    timeSpan(at(11, '23:50'), at(12, '02:58'), now, 'en-GB'),
    /^11 Mar.*23:50\s?–\s?12 Mar.*02:58$/,
  );
});

test('an excerpt is what a person would read out', () => {
  assert.equal(excerptLine('duplicate key\n  DETAIL: exists'), 'duplicate key DETAIL: exists');
  assert.equal(excerptLine('{"code":7,"error":"Invalid signature"}'), 'Invalid signature');
  assert.equal(excerptLine('<html><body><h1>502 Bad Gateway</h1></bo'), '502 Bad Gateway');
  assert.equal(excerptLine('{"id":1}'), '{"id":1}');
  assert.equal(excerptLine(null), '');
});
