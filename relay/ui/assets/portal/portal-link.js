// @ts-check
// The link that opened the portal. Its key is after the #, which browsers send to no server. The key is kept for the
// tab, so that the page can be loaded again, and not in a cookie, which browsers don't send from a frame on another site.
import {basePath, currentPath} from '../frame/base-path.js';

/**
 * @typedef {object} PortalLink
 * @property {string} key
 * @property {string | null} [theme] light or dark; by default the browser's
 * @property {string | null} [name] of the company, if the link was valid once
 */

/** rootOf returns the portal's address, /portal/TENANT, without the page. */
export const rootOf = (/** @type {string} */ path) => path.split('/').slice(0, 3).join('/');

const itemName = () => 'edgerelay' + basePath + rootOf(currentPath());

/** @type {PortalLink | undefined} */
let link;

// Many browsers forbid a frame on another site to use sessionStorage. There, each entry of the history has the key.
function read() {
  try {
    return JSON.parse(sessionStorage.getItem(itemName()) || 'null');
  } catch {
    return history.state?.portal;
  }
}

function write() {
  try {
    sessionStorage.setItem(itemName(), JSON.stringify(link));
  } catch {
    history.replaceState({...history.state, portal: link}, '');
  }
}
addEventListener('navigated', write);

/**
 * takeLink returns the link in the address, from which it removes the key, or else the last one.
 * @returns {PortalLink | undefined}
 */
export function takeLink() {
  link ??= read() || undefined;
  const [key, options] = location.hash.slice(1).split('&');
  if (key.startsWith('erk_')) {
    history.replaceState(history.state, '', location.pathname + location.search);
    link = {...link, key, theme: new URLSearchParams(options).get('theme')};
    write();
  }
  return link;
}

/** @param {string | null} name */
export function saveName(name) {
  if (!link) return;
  link = {...link, name};
  write();
}
