// The path of --public-url. Scripts name pages and routes without it, and add it where an address goes to the browser.

/** basePath is a path such as /hooks, or ''. The node has put it before the address of this script. */
export const basePath = new URL(import.meta.url).pathname.match(/^(.*)\/webhooks\/-\//)?.[1] ?? '';

/** currentPath returns the page's path without the base path, which may be missing if a node is opened directly. */
export function currentPath() {
  const path = location.pathname;
  if (path === basePath) return '/webhooks';
  const hasBase = ['/webhooks', '/portal'].some(root => path.startsWith(basePath + root));
  return hasBase ? path.slice(basePath.length) : path;
}
