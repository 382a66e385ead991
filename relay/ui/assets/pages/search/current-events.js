// @ts-check
// Keeps the results of a search up to date. Repeating the search would cost more, so single events are loaded again.
import {useCallback, useInterval, useRef, useState, apiRequest, query} from '../../kit.js';
import {outcomes} from '../../text/words.js';

/** @typedef {{id: string, accepted_at: string, deliveries: {status: string}[], [field: string]: any}} Event */

const tick = 1000; // ms
const maxPerTick = 5; // requests

/** maxAge returns how old a result may get, in ms. The likelier a change is, the sooner. @param {Event} e */
function maxAge(e) {
  const has = word => e.deliveries.some(d => outcomes[d.status] === word);
  return has(outcomes.waiting) ? 2000 : has(outcomes.failed) ? 4000 : 15000;
}

/**
 * mostOverdue returns the events that are loaded next.
 * @type {(events: Event[], ageOf: (e: Event) => number) => Event[]}
 */
export function mostOverdue(events, ageOf) {
  const lateness = (/** @type {Event} */ e) => ageOf(e) / maxAge(e);
  return events
    .filter(e => lateness(e) >= 1)
    .sort((a, b) => lateness(b) - lateness(a))
    .slice(0, maxPerTick);
}

// Events of older releases may share an ID, and a customer doesn't always see their ordering keys.
/** @param {Event} e */
const keyOf = e => `${e.id} ${e.accepted_at}`;

/**
 * useCurrentEvents returns the events as they are now, and a function that loads those with an ID at once.
 * @type {(found: Event[]) => [Event[], (id: string) => Promise<void>]}
 */
export function useCurrentEvents(found) {
  const [, redraw] = useState({});
  // A newer search brings other objects, so it isn't overwritten by what was loaded for an older one.
  const known = useRef(/** @type {WeakMap<Event, {now: Event, at: number}>} */ (new WeakMap())).current;
  for (const e of found) if (!known.has(e)) known.set(e, {now: e, at: Date.now()});

  const shown = useRef(found);
  shown.current = found;
  const reload = useCallback(async (/** @type {string} */ id) => {
    // After an error, the result stays as it is until its next turn.
    const {data} = await apiRequest('GET', '/api/events' + query({event_id: id})).catch(() => ({data: []}));
    for (const e of shown.current.filter(e => e.id === id)) {
      const now = data.find(other => keyOf(other) === keyOf(e)) ?? known.get(e).now;
      known.set(e, {now: now.erased_at ? now : {sent_body: e.sent_body, ...now}, at: Date.now()});
    }
    redraw({});
  }, []);

  const reloadOverdue = useCallback(async () => {
    const states = shown.current.map(e => known.get(e));
    const loadedAt = new Map(states.map(({now, at}) => [now, at]));
    for (const e of mostOverdue([...loadedAt.keys()], e => Date.now() - loadedAt.get(e))) await reload(e.id);
  }, []);
  useInterval(tick, reloadOverdue);

  return [found.map(e => known.get(e).now), reload];
}
