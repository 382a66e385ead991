// Merges the values of a form with those that someone else has saved since it was opened.

/** @typedef {{field: string, base: any, mine: any, theirs: any, both?: any}} Conflict */

/** mask stands for a stored secret, in the API and in forms. */
export const mask = '***';

const isObject = value => value?.constructor === Object;

// An input turns a number into a text.
const textOf = value =>
  JSON.stringify(value ?? '', (_, part) => (typeof part === 'number' ? String(part) : part));
export const isSame = (a, b) => textOf(a) === textOf(b);

const masksIn = value => textOf(value).match(/(?:"|: )\*{3}(?:"|\\n)/g)?.length ?? 0;

// The members of different kinds of authentication or signature don't fit together.
const areOfOneKind = all =>
  all.every(isObject) && all.every(one => ['type', 'grant', 'preset'].every(key => one[key] === all[0][key]));

/**
 * merge returns theirs with the changes from base to mine. resolve returns the value of a field that both have changed.
 * Replacing a masked secret is a conflict too, because the mask doesn't show whether they have replaced it.
 * @type {(base: any, mine: any, theirs: any, resolve: (conflict: Conflict) => any, field?: string) => any}
 */
export function merge(base, mine, theirs, resolve, field = '') {
  if (isSame(mine, base) || isSame(mine, theirs)) return theirs;

  if (!field || areOfOneKind([base, mine, theirs])) {
    const member = key => merge(base[key], mine[key], theirs[key], resolve, field ? `${field}.${key}` : key);
    const members = Object.keys({...theirs, ...mine}).map(key => [key, member(key)]);
    return Object.fromEntries(members.filter(([, value]) => value !== undefined));
  }

  if (isSame(theirs, base) && masksIn(mine) >= masksIn(base)) return mine;
  return resolve({field, base, mine, theirs, both: combine(field, base, mine, theirs)});
}

const withLines = ['headers', 'channels', 'ip_whitelist', 'portal.origins'];

// combine returns a list with the additions and removals of both, or undefined if that is not possible.
function combine(field, base, mine, theirs) {
  if (field === 'events') return combineLists([base, mine, theirs]);
  if (!withLines.includes(field) || masksIn(mine) < masksIn(base)) return undefined;

  const lines = combineLists([base, mine, theirs].map(text => text.split('\n').filter(line => line.trim())));
  const names = new Set(lines.map(line => line.split(':')[0].trim().toLowerCase()));
  return field === 'headers' && names.size < lines.length ? undefined : lines.join('\n');
}

/** @param {string[][]} lists */
function combineLists([base, mine, theirs]) {
  const stays = entry => !base.includes(entry) || (mine.includes(entry) && theirs.includes(entry));
  return [...new Set([...theirs, ...mine])].filter(stays);
}
