import {test} from 'node:test';
import assert from 'node:assert/strict';
import {
  levelLine,
  periodsBetween,
  shareOf,
  sinceIfNew,
  sparkBars,
  stackedValues,
} from '../assets/components/chart-data.js';

test('bars stand on those of the series after them', () => {
  const succeeded = [5, 0, 2],
    failed = [1, 3, 0];
  assert.deepEqual(stackedValues([succeeded, failed]), [
    [6, null, 2],
    [1, 3, null],
  ]);
});

test('a share of nothing is no share', () => {
  assert.equal(shareOf(1, 4), 0.25);
  assert.equal(shareOf(0, 0), null);
});

const hour = 3600e3,
  points = ['10', '11', '12'].map(h => ({at: `2026-01-02T${h}:00:00Z`}));
const at = time => Date.parse(`2026-01-02T${time}:00Z`);

test('a click opens the whole period of a bar', () => {
  const eleven = {since: '2026-01-02T11:00:00Z', until: '2026-01-02T12:00:00Z'};
  assert.deepEqual(periodsBetween(points, hour, at('11:00')), eleven);
  assert.deepEqual(periodsBetween(points, hour, at('11:59')), eleven);
});

test('dragging selects all periods that it touches, in both directions', () => {
  const two = {since: '2026-01-02T11:00:00Z', until: '2026-01-02T13:00:00Z'};
  assert.deepEqual(periodsBetween(points, hour, at('11:50'), at('12:10')), two);
  assert.deepEqual(periodsBetween(points, hour, at('12:10'), at('11:50')), two);
});

test('nothing outside the chart can be selected', () => {
  const all = {since: '2026-01-02T10:00:00Z', until: '2026-01-02T13:00:00Z'};
  assert.deepEqual(periodsBetween(points, hour, at('01:00'), at('23:00')), all);
});

test('a line is level over the period of a single value, and upright at its ends', () => {
  const corners = levelLine([30, 90, 150], [0, 8, 0], 60);
  assert.deepEqual(corners, [
    ...[
      [0, 0],
      [60, 0],
    ],
    ...[
      [60, 8],
      [120, 8],
    ],
    ...[
      [120, 0],
      [180, 0],
    ],
  ]);
});

test('the sparkline of a new webhook begins with its creation', () => {
  const created = '2026-01-02T03:04:05Z';
  assert.equal(sinceIfNew(created, Date.parse('2026-01-03T03:00:00Z')), created);
  assert.equal(sinceIfNew(created, Date.parse('2026-01-03T04:00:00Z')), null);
});

test('a sparkline has 6 to 25 bars, ends with the newest, and loses no delivery', () => {
  for (let length = 1; length <= 101; length++) {
    const bars = sparkBars(Array.from({length}, () => ({succeeded: 1, failed: 2})));
    const total = name => bars.reduce((sum, bar) => sum + bar[name], 0);
    assert.ok(bars.length >= 6 && bars.length <= 25 && bars.at(-1).succeeded > 0);
    assert.deepEqual([total('succeeded'), total('failed')], [length, 2 * length]);
  }
});
