import {test} from 'node:test';
import assert from 'node:assert/strict';
import {durationBars} from '../assets/pages/plugins/plugin-usage.js';

test('a histogram begins and ends with calls', () => {
  const durations = [
    {up_to_us: 5, calls: 0},
    {up_to_us: 250, calls: 3},
    {up_to_us: 2500, calls: 0},
    {up_to_us: 1e6, calls: 1},
    {up_to_us: null, calls: 0},
  ];
  assert.deepEqual(durationBars(durations), [
    {label: '≤ 250 µs', calls: 3},
    {label: '≤ 2.5 ms', calls: 0},
    {label: '≤ 1 s', calls: 1},
  ]);
  assert.equal(durationBars([durations[3], {up_to_us: null, calls: 2}])[1].label, '> 1 s');
  assert.deepEqual(durationBars([durations[0]]), []);
});
