// @ts-check
// The ctx of a script, as completion shows it. A test compares the names with sdk/javascript/edgerelay.d.ts.

/** Described is a member of ctx whose value the editor doesn't know. */
export class Described {
  /** @param {string} detail */
  constructor(detail) {
    this.detail = detail;
  }
}

const described = (/** @type {string} */ detail) => new Described(detail);

const shared = {
  drop: described('(reason) skips the event'),
  setHeader: described('(name, value) adds a header'),
  id: described('the event’s ID'),
  event: described('the event type'),
  createdAt: described('the event’s time'),
  orderingKey: described('text or null'),
  webhook: {id: described('text'), name: described('text')},
  store: described('the tenant'),
  version: described('of this plugin'),
};

const ofDeliveries = {
  header: described('(name) reads an added header'),
  setMethod: described('(method) GET, POST, PUT, PATCH or DELETE (a tombstone in Kafka)'),
  setPath: described('(path) appends to the webhook’s URL'),
  raw: described('(contentType, body) makes a body that is not JSON'),
  customer: described('text or null'),
  channels: described('list of names'),
  attemptAt: described('the time of this attempt'),
};

/** @type {(config: object | undefined, isInbound: boolean) => object} */
export const contextOf = (config, isInbound) => ({
  config: config ?? {},
  ...shared,
  ...(!isInbound && ofDeliveries),
});
