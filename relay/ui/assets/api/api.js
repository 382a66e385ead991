// Requests to the API, the session they use, and hooks that load data.
import {useState, useEffect, useMemo} from '../lib/hooks.js';
import {parseJSON} from './exact-json.js';
import {Reloader} from './reloader.js';
import {basePath} from '../frame/base-path.js';
import {withoutRoutes} from '../text/error-text.js';

/**
 * session describes who is signed in. frame.js fills it from the API. portal.js sets key and root.
 * @type {{open: boolean, role: string, store: string, token: string, root: string, key?: string, customer?: string,
 *   name?: string, roles?: Record<string, string>, tenants?: string[],
 *   header_prefix?: string, portal?: {name: string | null, logo: string | null, color: string | null}}}
 */
export const session = {open: true, role: 'read', store: 'default', token: '', root: '/webhooks'};

/**
 * hasRole reports whether the session may do what needs a role: read, manage or admin. Three more names stand for
 * actions. With customer, it may change webhooks, and with replay, replay failures, send missed events and stop
 * jobs: a customer may do both with its own. With resend, it may send any event again, which a customer may not.
 * @param {string} role
 */
export const hasRole = role => (permitted[currentRole()] || []).includes(role);

const permitted = {
  customer: ['customer', 'replay'],
  read: ['read'],
  support: ['read', 'replay', 'resend'],
  manage: ['read', 'replay', 'resend', 'customer', 'manage'],
  admin: ['read', 'replay', 'resend', 'customer', 'manage', 'admin'],
};

/** tenantIn returns the tenant that an address names, or ''. The docs of 0.6.0 show ?store= for bookmarks. */
export function tenantIn(address = globalThis.location?.search || '') {
  const params = new URLSearchParams(address.match(/\?[^#]*/)?.[0]);
  return params.get('tenant') || params.get('store') || '';
}

// roleIn returns the role that the session has in a tenant as an admin, or through a person's groups.
function roleIn(tenant) {
  const {role, roles = {}} = session;
  return role === 'admin' ? role : roles[Object.hasOwn(roles, tenant) ? tenant : '*'];
}

/** currentTenant returns the tenant in the address if the session may open it, or else the session's own. */
export const currentTenant = () => (roleIn(tenantIn()) && tenantIn()) || session.store;

/** currentRole returns the session's role in the current tenant. */
export const currentRole = () => (session.roles && roleIn(currentTenant())) || session.role;

/** selectedTenant returns the tenant for addresses, requests and commands: '' for the default, and in the portal. */
export const selectedTenant = () => (session.portal || currentTenant() === 'default' ? '' : currentTenant());

/** tenantHint is for things that aren't found: a link of the default tenant names none, so it opens in the key's. */
export const tenantHint = () =>
  session.role !== 'admin' && !session.roles && selectedTenant()
    ? `Your key belongs to the tenant ${session.store}. A link of another tenant needs a key of that tenant.`
    : '';

// ApiError is an error response, or a request that got no response (status 0).
export class ApiError extends Error {
  /**
   * @param {number} status
   * @param {{code: string, field?: string, message: string}} error
   */
  constructor(status, {code, field, message}) {
    super(message);
    this.status = status;
    this.code = code;
    this.field = field;
  }
}

// Messages that must say something else in a browser than in a program, by the error's code.
const messages = {
  internal: resp =>
    `Internal error. The node's log has the details, request ID ${resp.headers.get('X-Request-Id')}.`,
  precondition_failed: () => 'Someone else changed this at the same time. Try again.',
  meta_unavailable: () => 'Temporarily unavailable. Try again in a few seconds.',
};

/** connection has the time of the node's last response, and whether a request has got none since then. */
export const connection = {answeredAt: Date.now(), isInDoubt: false};

const etags = new WeakMap();

/** etagOf returns the ETag of a response's data, if it had one. @type {(data: any) => string | undefined} */
export const etagOf = data => etags.get(data);

/** @typedef {{ifMatch?: string, askFirst?: boolean, isRetry?: boolean, signal?: AbortSignal}} RequestOptions */

// apiRequest sends a value as JSON, or a Blob as it is. It returns {data, next_cursor?, warnings?}, where data is the
// text if the response is a script, or a Blob if it is a module, and throws an ApiError.
/** @type {(method: string, path: string, body?: any, options?: RequestOptions) => Promise<any>} */
export async function apiRequest(method, path, body, {ifMatch, askFirst, isRetry, signal} = {}) {
  // The browser would resolve these names, and send the request to another path.
  if (/^[^?]*\/\.\.?([/?]|$)/.test(path))
    throw new ApiError(404, {code: 'not_found', message: 'A name can’t consist of dots only.'});
  const headers = {};
  const isBlob = body instanceof Blob;
  if (body !== undefined) headers['Content-Type'] = isBlob ? body.type : 'application/json';
  if (method !== 'GET' && session.token) headers['X-CSRF-Token'] = session.token;
  if (selectedTenant() && !tenantIn(path) && !path.startsWith('/webhooks/'))
    headers['Edgerelay-Tenant'] = selectedTenant();
  if (ifMatch) headers['If-Match'] = ifMatch;
  if (askFirst !== undefined) headers['Edgerelay-Ask-First'] = String(askFirst);
  // A proxy may need Authorization for itself.
  if (session.key) headers['Edgerelay-Portal-Key'] = session.key;
  let resp, result;
  try {
    const payload = body === undefined || isBlob ? body : JSON.stringify(body);
    resp = await fetch(basePath + path, {method, headers, body: payload, signal});
    result = await readBody(resp);
    Object.assign(connection, {answeredAt: Date.now(), isInDoubt: false});
  } catch {
    connection.isInDoubt = true;
    const message = 'Can’t reach the server. Nothing you entered was lost.';
    throw new ApiError(0, {code: 'unreachable', message});
  }
  if (result.data instanceof Object) etags.set(result.data, resp.headers.get('ETag') ?? undefined);
  if (result.success) return result;
  const {error} = result;
  const status = error.code === 'unauthorized' ? 401 : resp.status; // it is 403 behind a proxy's password
  const mayBeOld = status === 403 && headers['X-CSRF-Token'] && !isRetry;
  if (mayBeOld && (await renewToken()))
    return apiRequest(method, path, body, {ifMatch, askFirst, isRetry: true});
  if (status === 401 && path !== '/webhooks/session') dispatchEvent(new Event('signedout'));
  if (status === 404 && error.field === 'store') dispatchEvent(new Event('notenant'));
  const mayBeOfOtherTenant = status === 404 && method === 'GET' && tenantHint();
  const message = mayBeOfOtherTenant ? 'Not found. ' + tenantHint() : withoutRoutes(error.message);
  throw new ApiError(status, {...error, message: messages[error.code]?.(resp) || message});
}

/** @param {globalThis.Response} resp */
async function readBody(resp) {
  const type = (resp.ok && resp.headers.get('Content-Type')) || '';
  if (type.startsWith('text/javascript')) return {success: true, data: await resp.text()};
  if (type.startsWith('application/wasm')) return {success: true, data: await resp.blob()};
  return parseJSON(await resp.text());
}

// renewToken continues with a new session if somebody signed in again in another tab, with the same rights. It returns
// whether the token has changed.
async function renewToken() {
  const {data} = await apiRequest('GET', '/webhooks/session');
  const isNew = data.token !== session.token && data.role === session.role && data.store === session.store;
  if (isNew) Object.assign(session, data);
  return isNew;
}

// query returns a query string without the empty parameters.
/** @type {(params: Record<string, any>) => string} */
export function query(params) {
  const search = new URLSearchParams(
    Object.entries(params).filter(([, value]) => value !== '' && value != null),
  );
  return search.size ? '?' + search : '';
}

/**
 * eventAddress returns the address of an event's page. Events of older releases may share an ID, and differ in their
 * ordering keys.
 * @param {string} id
 * @param {string | null} [orderingKey]
 */
export const eventAddress = (id, orderingKey) =>
  '/webhooks/events/' + encodeURIComponent(id) + query({ordering_key: orderingKey});

/** @param {string} id */
export const customerAddress = id => '/webhooks/customers/' + encodeURIComponent(id);

/**
 * @typedef {{data?: any, next_cursor?: string | null, warnings?: any[], error?: ApiError, isOld?: boolean,
 *   loading: boolean, reload: () => void, replace: (data: any) => void, [field: string]: any}} Response
 */

const retryDelay = 3000; // ms

/**
 * isTemporary reports whether a request may succeed later: the node was away or busy.
 * @param {{status?: number}} error
 */
export const isTemporary = ({status}) => status === 0 || status === 429 || status >= 500;

/**
 * useRetry calls an action again some time after each temporary error, and after signing in again, so that a page
 * recovers by itself.
 * @param {ApiError | undefined} error
 * @param {() => void} action
 */
export function useRetry(error, action) {
  useEffect(() => {
    if (!error) return;
    const timer = isTemporary(error) && setTimeout(action, retryDelay);
    if (error.status === 401) addEventListener('sessionstart', action);
    return () => {
      clearTimeout(timer);
      removeEventListener('sessionstart', action);
    };
  }, [error]);
}

/** @type {(path: string) => Promise<any>} */
export const getOne = path => apiRequest('GET', path);

/**
 * useApi loads a path when it changes, on reload(), and again after a temporary error; null loads nothing. After an
 * error, the data loaded before stays. replace() shows the response to a change as the new data. With keepOld, the data
 * of the previous path stays while the next one loads, marked isOld, so that the page doesn't jump. With allPages, the
 * data has the rows of all pages of a list. get replaces the request, and must be the same function for a path.
 * @type {(path: string | null, options?: {keepOld?: boolean, allPages?: boolean, get?: typeof getOne}) => Response}
 */
export function useApi(path, {keepOld = false, allPages = false, get = getOne} = {}) {
  const [state, setState] = useState({});
  const [changes, setChanges] = useState(0);
  const reloader = useMemo(() => {
    const load = async () => {
      const result = allPages ? {data: await fetchAll(path)} : await get(path);
      if (!reloader.isClosed) setState({...result, path});
    };
    const onError = error => setState(now => ({...(now.path === path ? now : {}), error, path}));
    const reloader = new Reloader(load, onError);
    return reloader;
  }, [path, changes]);
  const reload = useMemo(() => () => (path ? reloader.reload() : undefined), [reloader]);
  useEffect(() => {
    reload();
    return reloader.close;
  }, [reloader]);
  const isOld = state.path !== path;
  const current = !isOld ? state : keepOld && path && state.data ? {...state, error: undefined, isOld} : {};
  useRetry(current.error, reload);
  // A response that is still on its way may be older than the new data: it is ignored.
  const replace = data => {
    reloader.close();
    setState({data, path});
    setChanges(n => n + 1);
  };
  return {...current, loading: !current.data && !current.error, reload, replace};
}

const withCursor = (path, cursor) =>
  path + (path.includes('?') ? '&' : '?') + 'cursor=' + encodeURIComponent(cursor);

// fetchAll loads every page of a list.
export async function fetchAll(path) {
  const rows = [];
  for (let cursor = ''; cursor !== null;) {
    const page = await apiRequest(
      'GET',
      withCursor(path + (path.includes('?') ? '&' : '?') + 'limit=200', cursor),
    );
    rows.push(...page.data);
    cursor = page.next_cursor;
  }
  return rows;
}

/**
 * useEventTypes returns all event types once they are loaded, the error if that failed, and a function that loads them
 * again. The tenant's own types come first. expected adds the usual types of inbound endpoints, and their samples.
 * In the portal, it also marks the unused types, which come last.
 * @param {{expected?: boolean}} [options]
 * @returns {[any[] | undefined, ApiError | undefined, () => void]}
 */
export function useEventTypes({expected = false} = {}) {
  const path = expected ? '/api/event-types?expected=true' : '/api/event-types';
  const {data, error, reload} = useApi(path, {allPages: true});
  const rank = t => (t.unused ? 2 : t.custom && !t.built_in ? 0 : 1);
  return [useMemo(() => data?.toSorted((a, b) => rank(a) - rank(b)), [data]), error, reload];
}

/**
 * useHeaderName returns the name of a header in requests to webhooks, such as X-Webhook-Signature. A tenant can have
 * another prefix than X-Webhook-.
 * @param {string} name without the prefix
 */
export function useHeaderName(name) {
  const {data} = useApi(hasRole('read') ? '/api/settings' : null);
  return (session.header_prefix || data?.header_prefix || 'X-Webhook-') + name;
}

// useWebhooks loads webhooks by id. A webhook that doesn't exist is null.
export function useWebhooks(ids = []) {
  const [found, setFound] = useState({}),
    [error, setError] = useState();
  const wanted = ids.slice(0, 100).join();
  const load = () => {
    const put = (id, webhook) => setFound(now => ({...now, [id]: webhook}));
    for (const id of wanted.split(',')) {
      if (!id || id in found) continue;
      apiRequest('GET', '/api/webhooks/' + id).then(
        ({data}) => put(id, data),
        error => (error.status === 404 ? put(id, null) : setError(error)),
      );
    }
  };
  useEffect(load, [wanted]);
  useRetry(error, load);
  return found;
}
