// @ts-check
// The portal's search for events, in which one text may be an order number or an event's ID.

const generatedId = /^evt_[0-9a-f]{32}$/;
const validId = /^[\w-]{1,128}$/;

// A request for a reference searches as many of the customer's events as its limit, so it has the highest one.
const limit = 200;

/**
 * searchesFor returns the parameters of one or two lists. Only the first can have several pages.
 * @type {(text: string) => Record<string, string | number>[]}
 */
export function searchesFor(text) {
  if (generatedId.test(text)) return [{event_id: text}];

  const byReference = {ref: text, limit};
  return validId.test(text) ? [byReference, {event_id: text}] : [byReference];
}

/**
 * mergeFound returns the events of both lists, each once and the newest first.
 * @type {<T extends {id: string, accepted_at: string}>(byReference: T[], byId: T[]) => T[]}
 */
export function mergeFound(byReference, byId) {
  const others = byId.filter(e => !byReference.some(found => found.id === e.id));
  return [...byReference, ...others].sort((a, b) => Date.parse(b.accepted_at) - Date.parse(a.accepted_at));
}
