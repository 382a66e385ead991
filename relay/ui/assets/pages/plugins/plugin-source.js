// @ts-check
// The code of a plugin's versions, and names for new plugins.
import {apiRequest, fetchAll} from '../../kit.js';

/** @typedef {{name: string, version: number, sha256: string, created_at: string, language?: string}} Version */

/** @param {Version} version */
export const refOf = ({name, version}) => `${name}@${version}`;

/** nameOf returns a reference such as split@3 without its version. */
export const nameOf = (reference = '') => reference.split('@')[0];

/** loadSource returns a script with the line ends of the editor. @param {Version} version */
export async function loadSource(version) {
  const {data} = await apiRequest('GET', `/api/plugins/${refOf(version)}/module`);
  return data.replaceAll('\r\n', '\n');
}

/**
 * previousOf returns the newest version that differs from the latest one.
 * @param {Version[]} versions newest first
 */
export const previousOf = versions => versions.find(v => v.sha256 !== versions[0].sha256);

export const takenNames = async () => new Set((await fetchAll('/api/plugins')).map(plugin => plugin.name));

const maxSuggested = 40; // characters

/**
 * unusedName makes a valid name from a title. It returns no taken one, because an upload to that would change the
 * webhooks that use it.
 * @type {(title: string, taken: Set<string>) => string}
 */
export function unusedName(title, taken) {
  const plain = title.normalize('NFKD').replace(/\p{Mark}/gu, '');
  const words = plain
    .toLowerCase()
    .slice(0, maxSuggested)
    .match(/[a-z0-9]+/g) ?? ['script'];
  const wanted = words.join('-');

  let name = wanted;
  for (let number = 2; taken.has(name); number++) name = `${wanted}-${number}`;
  return name;
}
