// @ts-check
// Statistics whose default range begins with their first data, if that is less than a day old.
import {getOne, query, useApi} from '../kit.js';
import {statsRange} from './time-range.js';

/** @typedef {typeof getOne} Get */

const day = 24 * 3600e3;
const minSeconds = 60; // a few events in the first second must not look like thousands per minute
const beforeAnyData = '2000-01-01T00:00:00Z'; // the API begins with the oldest statistics that it has

const hasData = (/** @type {any} */ p) => p.events > 0 || p.deliveries > 0 || p.attempts > 0 || p.backlog > 0;

/** @type {(path: string, params: object) => string} */
const withParams = (path, params) => path + query(params).replace('?', path.includes('?') ? '&' : '?');

/** @type {(period: any, seconds: number) => any} */
function withRates(period, measured) {
  const seconds = Math.max(minSeconds, measured);
  return {
    ...period,
    seconds,
    events_per_second: period.events / seconds,
    deliveries_per_second: (period.attempts - period.failed_attempts) / seconds,
  };
}

/**
 * fromFirstData returns statistics without the empty periods at their start. Rates are of the remaining time, or of
 * the time since the oldest stored event if that is in the first period.
 * @type {(s: any, oldestEvent?: string | null) => any}
 */
export function fromFirstData(s, oldestEvent) {
  const series = s.series.slice(Math.max(0, s.series.findIndex(hasData)));
  const [first, ...others] = series;
  const hasRates = 'seconds' in s;
  if (!hasRates) return {...s, series};

  const offset = (Date.parse(oldestEvent ?? '') - Date.parse(first.at)) / 1000;
  const idle = offset > 0 && offset <= first.seconds ? offset : 0;
  const seconds = series.reduce((sum, p) => sum + p.seconds, 0) - idle;
  return {...withRates(s, seconds), series: [withRates(first, first.seconds - idle), ...others]};
}

/**
 * starts has the beginning of the data by path, or null if it is known to be older than a day.
 * @type {Map<string, {since: string, oldestEvent?: string | null} | null>}
 */
const starts = new Map();

/**
 * findStart notes where the data of a path begins, unless that can't be known from its last day.
 * @type {(path: string, lastDay: any, get: Get) => Promise<void>}
 */
async function findStart(path, {data, warnings}, get) {
  const index = data.series.findIndex(hasData);
  const isIncomplete = warnings?.length > 0 || data.complete_since;
  if (index <= 0 || isIncomplete) return;

  const since = data.series[index].at;
  const older = await get(withParams(path, {since: beforeAnyData, until: since}));
  if (older.data.series.some(hasData)) {
    starts.set(path, null);
    return;
  }
  if (older.warnings?.length > 0) return;

  const reach = 'seconds' in data ? await get('/api/retention') : undefined;
  starts.set(path, {since, oldestEvent: reach?.data.data_since});
}

/**
 * loadDefaultRange returns the response for the last day. If there is no data before some time in that day, it begins
 * then, and has isFirstDay. A quiet time after older data stays visible.
 * @type {(path: string, get?: Get) => Promise<any>}
 */
export async function loadDefaultRange(path, get = getOne) {
  if (!starts.has(path)) {
    const lastDay = await get(path);
    await findStart(path, lastDay, get);
    if (!starts.get(path)) return lastDay;
  }

  const start = starts.get(path);
  if (!start) return get(path);

  const response = await get(withParams(path, {since: start.since}));
  const {data} = response;
  const isOver = Date.parse(data.until) - Date.parse(start.since) > day || data.series.length === 0;
  if (isOver) {
    starts.set(path, null);
    return get(path);
  }
  return {...response, data: {...fromFirstData(data, start.oldestEvent), isFirstDay: true}};
}

/**
 * useStats loads statistics for the range in the address. It also returns the properties of their TimeRange.
 * @param {string} path without a range
 * @param {import('./time-range.js').TimeParams} params
 */
export function useStats(path, params) {
  const {range, period} = statsRange(params);
  const isDefault = !params.range && !params.since && !params.until;
  const get = isDefault ? loadDefaultRange : undefined;
  const stats = useApi(isDefault ? path : withParams(path, period), {keepOld: true, get});

  const isFirstDay = Boolean(starts.get(path));
  const shown = isDefault && isFirstDay ? {} : range;
  return {stats, range, control: {params: shown, defaultText: isFirstDay ? 'Since the first event' : ''}};
}
