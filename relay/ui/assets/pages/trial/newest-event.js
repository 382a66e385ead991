// @ts-check
// Finds a real event for a test.
import {apiRequest, query} from '../../kit.js';
import {matchesType} from '../../components/typepicker.js';

/** @typedef {{events: string[], channels?: string[], customer?: string | null}} Subscriber */

/**
 * newestEvent returns a recent event with data that a webhook subscribes to, or undefined. It prefers the given type.
 * @param {Subscriber} webhook
 * @param {string} [type]
 */
export async function newestEvent({events, channels, customer}, type) {
  const fits = e =>
    e.data &&
    !e.id.startsWith('evt_test_') &&
    matchesType(events, e.event) &&
    (!channels?.length || channels.some(channel => e.channels.includes(channel))) &&
    (events.includes(e.event) || !e.event.startsWith('delivery.')); // system events say little about a script

  for (const event of new Set([type, events.length === 1 && events[0] !== '*' ? events[0] : undefined])) {
    const {data} = await apiRequest('GET', '/api/events' + query({event, customer, limit: 25}));
    if (data.some(fits)) return data.find(fits);
  }
  return undefined;
}
