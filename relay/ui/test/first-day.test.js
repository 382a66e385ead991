import {test} from 'node:test';
import assert from 'node:assert/strict';
import {loadDefaultRange} from '../assets/components/first-day.js';

const minute = 60e3;
const hour = 60 * minute;
const day = 24 * hour;
const noon = Date.parse('2026-01-10T12:00:00Z');
const iso = time => new Date(time).toISOString();

let tenants = 0;

// newTenant returns a function that loads the statistics of events at these times, as they are at some time.
function newTenant(times, warnings) {
  const path = '/api/stats?tenant=' + ++tenants;
  const respond = (address, now) => {
    if (address === '/api/retention') return {data: {data_since: iso(times[0])}};

    const params = new URLSearchParams(address.split('?')[1]);
    const until = Date.parse(params.get('until')) || now;
    const since = Math.max(Date.parse(params.get('since')) || now - day, now - 7 * day);
    const step = params.has('since') ? 5 * minute : hour;
    const period = (from, to) => {
      const events = times.filter(time => from <= time && time < to).length;
      return {at: iso(from), seconds: (to - from) / 1000, events, attempts: events, failed_attempts: 0};
    };

    const series = [];
    for (let at = since - (since % step); at < until; at += step)
      series.push(period(at, Math.min(until, at + step)));
    return {data: {...period(since, until), until: iso(until), series}, warnings};
  };
  return async now => (await loadDefaultRange(path, async address => respond(address, now))).data;
}

const burst = Array(50).fill(noon + 23 * minute);

test('50 events in the first minute are 50 a minute', async () => {
  const s = await newTenant(burst)(noon + 23 * minute + 2000);
  assert.equal(s.series.length, 1);
  assert.equal(s.events_per_second, 50 / 60);
  assert.equal(s.series[0].deliveries_per_second, 50 / 60);
});

test('the first day grows, and then becomes the last 24 hours', async () => {
  const load = newTenant(burst);
  const s = await load(noon + 73 * minute);
  assert.equal(s.series[0].at, iso(noon + 20 * minute));
  assert.equal(s.events_per_second, 1 / 60);

  const later = await load(noon + day + hour);
  assert.deepEqual([later.isFirstDay, later.series.length], [undefined, 24]);
});

test('a quiet time after older events stays visible', async () => {
  const s = await newTenant([noon - 3 * day, ...burst])(noon + hour);
  assert.deepEqual([s.isFirstDay, s.series.length], [undefined, 24]);
});

test('missing data is not taken for a first day', async () => {
  const s = await newTenant(burst, [{code: 'partition_unavailable'}])(noon + hour);
  assert.equal(s.isFirstDay, undefined);
});

test('the first day begins while the page is open', async () => {
  const load = newTenant(burst);
  assert.equal((await load(noon)).isFirstDay, undefined);
  assert.equal((await load(noon + hour)).isFirstDay, true);
});
