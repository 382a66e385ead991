// @ts-check
// What a record of the audit log says: a sentence, the page of the changed item, and whether a filter matches.

/** @typedef {{field: string, old: string | null, new: string | null}} Change */
/**
 * @typedef {object} AuditRecord
 * @property {string} action
 * @property {string} actor
 * @property {string | null} actor_name
 * @property {string} store
 * @property {string | null} target
 * @property {string | null} target_name
 * @property {string} address
 * @property {Change[]} changes
 */

// The words before the name of the changed item, by action.
/** @type {Record<string, string>} */
export const sentences = {
  'cluster.backup': 'Made a backup',
  'cluster.confirm_backup': 'Confirmed a backup',
  'cluster.verify': 'Compared the replicas',
  'cluster.confirm_clock': 'Confirmed the time',
  'cluster.drain': 'Drained node',
  'cluster.leader_zones': 'Set the zones that lead to',
  'cluster.partitions': 'Changed the number of partitions to',
  'cluster.pause': 'Paused all deliveries',
  'cluster.rebalance': 'Rebalanced the leaders',
  'cluster.remove': 'Removed node',
  'cluster.repair': 'Repaired lost partitions',
  'cluster.replicas': 'Changed the number of replicas to',
  'cluster.resume': 'Resumed all deliveries',
  'cluster.rotate_secret_key': 'Replaced the key that encrypts secrets',
  'cluster.transfer': 'Moved the leader of partition',
  'cluster.undrain': 'Undrained node',
  'event.erase': 'Erased the payload of',
  'event.erase_reference': 'Erased payloads by a reference',
  'event_type.delete': 'Deleted event type',
  'event_type.put': 'Saved event type',
  'inbound.change': 'Changed inbound endpoint',
  'inbound.create': 'Created inbound endpoint',
  'inbound.delete': 'Deleted inbound endpoint',
  'inbound.retry': 'Retried kept requests',
  'job.cancel': 'Stopped job',
  'key.create': 'Created key',
  'key.delete': 'Revoked key',
  'plugin.delete': 'Deleted plugin',
  'plugin.push': 'Uploaded plugin',
  'plugin.release': 'Restarted a plugin of',
  'portal_link.create': 'Created portal link for',
  'portal_link.delete': 'Revoked portal link for',
  'session.refuse': 'Was refused a sign-in',
  'session.sign_in': 'Signed in',
  'session.sign_out': 'Signed out',
  'settings.change': 'Changed the settings of tenant',
  'store.create': 'Created tenant',
  'store.delete': 'Deleted tenant',
  'failures.replay': 'Resent failed deliveries of all webhooks with job',
  'webhook.change': 'Changed webhook',
  'webhook.create': 'Created webhook',
  'webhook.delete': 'Deleted webhook',
  'webhook.replay': 'Resent failed deliveries of',
  'webhook.try_now': 'Tried the waiting deliveries of',
  'webhook.dismiss': 'Dismissed failed deliveries of',
  'failures.dismiss': 'Dismissed failed deliveries of tenant',
  'webhook.dismiss_unsent': 'Dismissed the failed and skipped events of',
  'event.dismiss_refused': 'Dismissed the refused events of tenant',
  'event.dismiss_silence': 'Dismissed the silence of',
  'webhook.give_up': 'Gave up a delivery to',
  'webhook.resend': 'Resent events to',
  'webhook.rotate_secret': 'Rotated the secret of',
  'webhook.skip': 'Skipped waiting events of',
  'webhook.test': 'Sent a test to',
};

/**
 * pageOf returns the address of the changed item, or null if it has no page or was deleted.
 *
 * @param {Pick<AuditRecord, 'action' | 'target'>} record
 */
export function pageOf({action, target}) {
  if (!target || action.endsWith('.delete')) return null;
  const id = encodeURIComponent(target);
  if (action.startsWith('webhook.') || action === 'plugin.release') return '/webhooks/' + id;
  if (action.startsWith('inbound.')) return '/webhooks/inbound/' + id;
  if (action === 'plugin.push') return '/webhooks/plugins/' + id;
  if (action === 'event_type.put') return '/webhooks/event-types?type=' + id;
  if (action === 'event.erase') return '/webhooks/events/' + id;
  return action === 'key.create' ? '/webhooks/keys' : null;
}

/** The kinds of items that the list can be limited to. @type {[string, string][]} */
export const kinds = [
  ['', 'All changes'],
  ['webhook', 'Webhooks'],
  ['inbound', 'Inbound endpoints'],
  ['event_type', 'Event types'],
  ['plugin', 'Plugins'],
  ['key', 'API keys'],
  ['session', 'Sign-ins'],
  ['cluster', 'Cluster'],
];

/**
 * matchesFilter reports whether a record is about a kind of item and contains a text, ignoring case.
 *
 * @param {AuditRecord} record
 * @param {{kind?: string, text?: string}} filter
 * @param {string} who the name of the key or person
 */
export function matchesFilter(record, {kind, text}, who) {
  if (kind && !record.action.startsWith(kind + '.')) return false;
  if (!text) return true;
  const {action, actor, address, target, target_name, changes} = record;
  const values = changes.flatMap(c => [c.field, c.old, c.new]);
  const all = [sentences[action], action, who, actor, address, target, target_name, ...values];
  return all.some(value => value?.toLowerCase().includes(text.toLowerCase()));
}

/**
 * keyNames returns names by id for the actors that have no actor_name, such as revoked keys in records of older
 * versions.
 *
 * @param {AuditRecord[]} records
 */
export function keyNames(records) {
  /** @type {Record<string, string>} */
  const names = {'admin-key-file': 'Admin key file', open: 'No key', anonymous: 'Unknown'};
  for (const {action, target, target_name} of records) {
    if (action.startsWith('key.') && target && target_name) names[target] = target_name;
  }
  return names;
}

/**
 * listsWholeItem reports whether the changes of a record are all the values of a new or deleted item.
 *
 * @param {Pick<AuditRecord, 'action' | 'changes'>} record
 */
export const listsWholeItem = ({action, changes}) =>
  /\.(create|delete|put|push)$/.test(action) && changes.every(c => c.old === null || c.new === null);
