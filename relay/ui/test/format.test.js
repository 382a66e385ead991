import {test} from 'node:test';
import assert from 'node:assert/strict';
import {formatsFor, visibleText} from '../assets/text/format.js';

test('numbers, percents and durations have the notation of one locale', () => {
  const german = formatsFor('de-DE');
  assert.equal(german.count(5784), '5.784');
  assert.equal(german.percent(0.958), '95,8\u00a0%');
  assert.equal(german.percent(1), '100\u00a0%');
  assert.equal(german.duration(1500), '1,5 s');
  assert.equal(german.duration(4.25), '4,3 ms');
  assert.equal(german.bytes(1536), '1,5 KiB');
  const english = formatsFor('en-GB');
  assert.equal(english.plural(5784, 'event'), '5,784 events');
  assert.equal(english.percent(0.958), '95.8%');
  assert.equal(english.duration(90_000), '1.5 min');
});

test('a low rate has a longer unit of time', () => {
  const {rateText} = formatsFor('en-GB');
  const texts = [0, 1200, 0.5, 0.005, 0.000012].map(rateText);
  assert.deepEqual(texts, ['0/s', '1,200/s', '30/min', '18/h', '1/day']);
});

test('a time of day has a leading zero only on a 24-hour clock', () => {
  const at = new Date(2026, 0, 5, 2, 50).getTime();
  assert.equal(formatsFor('en-GB').timeOfDay(at), '02:50');
  assert.match(formatsFor('en-US').timeOfDay(at), /^2:50\sAM$/);
});

test('the time in a list is as long as it has to be', () => {
  const {recentTime} = formatsFor('en-GB');
  const now = Date.parse('2026-12-21T12:00:00');
  assert.equal(recentTime(now - 59_000, now), 'just now');
  assert.equal(recentTime(now + 5_000, now), 'just now'); // the clock of the node is ahead
  assert.equal(recentTime(now - 150_000, now), '2 min ago');
  assert.equal(recentTime('2026-12-21T09:05:00', now), '09:05');
  assert.equal(recentTime('2026-12-20T09:05:00', now), '20 Dec, 09:05');
  assert.equal(recentTime('2025-12-20T09:05:00', now), '20 Dec 2025, 09:05');
});

test('joiners belong to words and emoji', () => {
  for (const name of ['می‌خواهم', 'क्‍ष', 'നന്‍', '👩‍👩‍👧', '🏳️‍🌈', '👩🏽‍💻']) assert.equal(visibleText(name), name);
});

test('hidden characters that could mislead are shown', () => {
  assert.equal(visibleText('pay\u200cpal'), 'payU+200Cpal');
  assert.equal(visibleText('\u200d'), 'U+200D');
  assert.equal(visibleText('می\u200c\u200cخواهم'), 'میU+200CU+200Cخواهم');
  assert.equal(visibleText('👩\u200d'), '👩U+200D');
  assert.equal(visibleText('a\u202eb\u0007'), 'aU+202EbU+0007');
});
