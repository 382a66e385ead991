// @ts-check
// The use of a plugin, and the durations of its calls.

/** @param {number} us microseconds */
const shortDuration = us =>
  us < 1000 ? us + ' µs' : us < 1e6 ? +(us / 1000).toFixed(1) + ' ms' : +(us / 1e6).toFixed(1) + ' s';

/**
 * durationBars returns the bars of a histogram, from the first to the last one with calls. The last entry of durations
 * has no limit.
 *
 * @param {{up_to_us: number | null, calls: number}[]} durations
 */
export function durationBars(durations) {
  const hasCalls = (/** @type {{calls: number}} */ d) => d.calls > 0;
  const label = (/** @type {number | null} */ limit, /** @type {number} */ i) =>
    limit === null ? '> ' + shortDuration(durations[i - 1]?.up_to_us ?? 0) : '≤ ' + shortDuration(limit);
  return durations
    .map((d, i) => ({label: label(d.up_to_us, i), calls: d.calls}))
    .slice(Math.max(0, durations.findIndex(hasCalls)), durations.findLastIndex(hasCalls) + 1);
}

/**
 * usageOf returns how all versions of a plugin are used. A node of release 0.6.0 describes only the newest one.
 * @param {any} p
 * @returns {{status: string, versions: number[], users: number, calls: number, errors: number}}
 */
export function usageOf(p) {
  if (p.usage) return p.usage;

  const users = p.used_by.length + (p.used_by_inbound?.length ?? 0);
  const whenUsed = p.quarantined.length > 0 ? 'stopped' : p.failing ? 'failing' : 'active';
  return {...p.stats, status: users > 0 ? whenUsed : 'unused', versions: [], users};
}
