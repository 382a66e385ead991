// @ts-check
// How webhooks use a plugin: the durations of its calls, and its config.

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

/** @typedef {{name: string, plugins: {name: string, config: object | null}[]}} Webhook */

/**
 * knownConfig returns the config that a webhook gives a plugin, or undefined. Null stands for a deleted webhook, and
 * the key *** for a config that this key can't read.
 *
 * @param {string} name
 * @param {(Webhook | null)[]} webhooks
 * @returns {{webhook: string, config: object} | undefined}
 */
export function knownConfig(name, webhooks) {
  for (const webhook of webhooks) {
    const config = webhook?.plugins.find(p => p.name.split('@')[0] === name)?.config;
    if (webhook && config && !('***' in config)) return {webhook: webhook.name, config};
  }
}
