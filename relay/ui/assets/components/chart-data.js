// @ts-check
// The figures behind a webhook's charts: heights, shares and periods. Nothing here draws.

/**
 * @typedef {{at: string, deliveries: number, succeeded: number, failed: number, pending: number, filtered: number,
 *   superseded: number, attempts: number, failed_attempts: number, p50: number | null, p95: number | null,
 *   p99: number | null}} Point a period of the API's statistics
 * @typedef {{since: string, until: string}} Range
 */

/**
 * stackedValues returns where each bar ends. It begins where the bar of the next series ends, so the first series is on
 * top. A period without a value has no bar.
 * @param {number[][]} all the values of each series
 * @returns {(number | null)[][]}
 */
export const stackedValues = all =>
  all.map((values, i) =>
    values.map((value, n) => (value > 0 ? all.slice(i).reduce((sum, other) => sum + other[n], 0) : null)),
  );

/**
 * levelLine returns the corners of a line that has the value of each period from its beginning to its end, like a
 * bar. A line from one value to the next would run diagonally into a single bar.
 * @param {number[]} times the middle of each period
 * @param {number[]} values
 * @param {number} length of a period
 * @returns {[time: number, value: number][]}
 */
export const levelLine = (times, values, length) =>
  times.flatMap((time, i) => [
    [time - length / 2, values[i]],
    [time + length / 2, values[i]],
  ]);

/**
 * shareOf returns a part of a whole as a rate, or null if there is no whole.
 * @type {(part: number, whole: number) => number | null}
 */
export const shareOf = (part, whole) => (whole > 0 ? part / whole : null);

/**
 * periodsBetween returns the time range of all periods that two times touch, in any order.
 * @type {(points: Point[], step: number, from: number, to?: number) => Range}
 */
export function periodsBetween(points, step, from, to = from) {
  const first = Date.parse(points[0].at);
  const periodOf = (/** @type {number} */ time) =>
    Math.min(points.length - 1, Math.max(0, Math.floor((time - first) / step)));
  const start = first + periodOf(Math.min(from, to)) * step,
    end = first + (periodOf(Math.max(from, to)) + 1) * step;
  const toISO = (/** @type {number} */ time) => new Date(time).toISOString().replace('.000Z', 'Z');
  return {since: toISO(start), until: toISO(end)};
}

/**
 * sinceIfNew returns the start of the sparkline of a webhook that is less than a day old, and otherwise null.
 * @type {(createdAt: string, now?: number) => string | null}
 */
export const sinceIfNew = (createdAt, now = Date.now()) =>
  now - Date.parse(createdAt) < 24 * 3600e3 ? createdAt : null;

const minBars = 6; // fewer would look like a progress bar
const maxBars = 25; // the hours that a day touches

/**
 * sparkBars returns the bars of a sparkline. It joins periods if there are too many, and adds empty bars in front if
 * there are too few.
 * @type {(points: Pick<Point, 'succeeded' | 'failed'>[]) => Pick<Point, 'succeeded' | 'failed'>[]}
 */
export function sparkBars(points) {
  const perBar = Math.max(1, Math.ceil(points.length / maxBars));
  const used = Math.ceil(points.length / perBar);
  const bars = Array.from({length: Math.max(minBars, used)}, () => ({succeeded: 0, failed: 0}));

  points.forEach((p, i) => {
    const bar = bars[bars.length - used + Math.floor(i / perBar)];
    bar.succeeded += p.succeeded;
    bar.failed += p.failed;
  });
  return bars;
}
