// Everything that pages import besides components: drawing, the API, text, and the address bar.
import {h, render, cloneElement, options} from './lib/preact.js';
import {useState, useReducer, useEffect, useLayoutEffect, useRef, useMemo, useCallback} from './lib/hooks.js';
import htm from './lib/htm.js';
import {session, selectedTenant, tenantIn} from './api/api.js';
import {basePath, currentPath} from './frame/base-path.js';

// Run effects right after drawing. By default, Preact waits for the next paint, and an earlier key or click would reach
// outdated listeners.
options.requestAnimationFrame = queueMicrotask;

export const html = htm.bind(h);
export {render, cloneElement};
export {useState, useReducer, useEffect, useLayoutEffect, useRef, useMemo, useCallback};
export * from './api/api.js';
export * from './text/format.js';
export {errorText, settingLabels} from './text/error-text.js';
export {useStream, endStreams} from './api/stream.js';
export {useList, useLiveList, wasReachedByBack} from './lists/live-list.js';

// useDraft is a state that outlives the page; undefined means that there is no draft. Without a name
// it is a state like others.
/** @type {Map<string, any>} */
const drafts = new Map();
/** hasDrafts reports whether something was entered that isn't saved yet. */
export const hasDrafts = () => drafts.size > 0;
/** dropDrafts forgets what was entered, so that the next user doesn't see it. */
export const dropDrafts = () => drafts.clear();

// Drafts are not stored, because they may have secrets. Tests import this file without a browser.
globalThis.addEventListener?.('beforeunload', e => hasDrafts() && e.preventDefault());

/** @type {(name?: string) => [any, (next?: any) => void]} */
export function useDraft(name) {
  const [draft, setDraft] = useState(name && drafts.get(name));
  const put = next => {
    if (name) next ? drafts.set(name, next) : drafts.delete(name);
    setDraft(next);
  };
  return [draft, put];
}

/**
 * useDebounced returns a value once it has stayed the same for a moment.
 * @template T
 * @type {(value: T, ms?: number) => T}
 */
export function useDebounced(value, ms = 250) {
  const [debounced, setDebounced] = useState(value);
  useEffect(() => {
    const timer = setTimeout(() => setDebounced(value), ms);
    return () => clearTimeout(timer);
  }, [value]);
  return debounced;
}

/**
 * useInterval calls a function repeatedly while the page is visible, and when it becomes visible again. If the function
 * returns a promise, the next call waits for that, so that a slow node isn't asked more and more.
 * @type {(ms: number, callback: () => any, enabled?: boolean) => void}
 */
export function useInterval(ms, callback, enabled = true) {
  useEffect(() => {
    if (!enabled) return;
    let isRunning = false;
    const run = async () => {
      if (document.hidden || isRunning) return;
      isRunning = true;
      await callback();
      isRunning = false;
    };

    const timer = setInterval(run, ms);
    document.addEventListener('visibilitychange', run);
    return () => {
      clearInterval(timer);
      document.removeEventListener('visibilitychange', run);
    };
  }, [ms, callback, enabled]);
}

/**
 * useOnChange calls a function when a value has changed, but not for its first value.
 * @type {(value: any, callback: () => any) => void}
 */
export function useOnChange(value, callback) {
  const last = useRef(value);
  useEffect(() => {
    if (last.current !== value) callback();
    last.current = value;
  }, [value]);
}

/**
 * setTitle sets the title of the window: the page's, and the name of the admin UI or portal.
 * @param {string} title
 */
export const setTitle = title => {
  document.title = [title, session.portal ? session.portal.name : 'edgerelay'].filter(Boolean).join(' · ');
};

/**
 * addressOf returns the address of a page that is named as in the admin UI, /webhooks/… The portal has it elsewhere.
 * The address names the current tenant, unless the page names one: /webhooks/…?tenant=NAME. The default is left out.
 * @param {string} page
 */
export function addressOf(page) {
  const [, path, search, hash] = page.match(/^\/webhooks(?![^/?#])([^?#]*)([^#]*)(.*)/s) || [];
  if (path === undefined) return page.startsWith('/') ? basePath + page : page;

  const tenant = tenantIn(search) || selectedTenant();
  const params = new URLSearchParams(search);
  if (tenant && tenant !== 'default') params.set('tenant', tenant);
  else params.delete('tenant');

  return basePath + session.root + path + (params.size ? '?' + params : '') + hash;
}

let leaveQuestion = '';
let askingAddress = '';

/**
 * navigate opens a page; main.js or portal.js draws it.
 * @type {(page: string, replace?: boolean) => void}
 */
export function navigate(page, replace) {
  const path = addressOf(page);
  // Another tenant gets a new document, so that no list, draft or stream of this one remains.
  if (!session.portal && tenantIn(path) !== tenantIn()) return location.assign(path);
  if (leaveQuestion && !confirm(leaveQuestion)) return;
  // When Back closes a drawer, the window stays at the row that was open last.
  if (!replace) history.scrollRestoration = path.split('?')[0] === location.pathname ? 'manual' : 'auto';
  if (replace) history.replaceState(history.state, '', path);
  else history.pushState({from: currentPath() + location.search}, '', path);
  dispatchEvent(new Event('navigated'));
}

/**
 * backGuards has a function for each open dialog. One that undoes Back returns true.
 * @type {Set<() => boolean>}
 */
export const backGuards = new Set();

/** mayGoBack is for Back, which has changed the address already: if the page stays, so does its address. */
export function mayGoBack() {
  if ([...backGuards].some(undoBack => undoBack())) return false;
  if (!leaveQuestion || confirm(leaveQuestion)) return true;
  history.pushState(null, '', askingAddress);
  return false;
}

/**
 * useLeaveQuestion asks before a link, Back or a reload leaves the page. It returns a function that
 * allows leaving.
 * @param {string} question
 */
export function useLeaveQuestion(question) {
  useEffect(() => {
    const onUnload = e => leaveQuestion && e.preventDefault();
    leaveQuestion = question;
    askingAddress = location.href;
    addEventListener('beforeunload', onUnload);
    return () => {
      leaveQuestion = '';
      removeEventListener('beforeunload', onUnload);
    };
  }, []);
  return () => {
    leaveQuestion = '';
  };
}

export function Link({href, children, onClick = undefined, ...rest}) {
  const open = e => {
    onClick?.(e);
    if (e.defaultPrevented || e.metaKey || e.ctrlKey || e.shiftKey || e.button !== 0) return;
    e.preventDefault();
    navigate(href);
  };
  return html`<a href=${addressOf(href)} ...${rest} onClick=${open}>${children}</a>`;
}

/**
 * useParams returns the address's query parameters without the tenant, and a function that changes some of them.
 * With push, Back undoes the change, as it closes a drawer. A change that leads back to the address before
 * the push does the same as Back.
 * @returns {[Record<string, string>, (changes: Record<string, any>, options?: {push?: boolean}) => void]}
 */
export function useParams() {
  const change = (changes, {push = false} = {}) => {
    const params = new URLSearchParams(location.search);
    for (const [name, value] of Object.entries(changes))
      value ? params.set(name, value) : params.delete(name);
    const address = currentPath() + (params.size ? '?' + params : '');
    if (!push && history.state?.from === address) history.back();
    else navigate(address, !push);
  };
  const params = Object.fromEntries(new URLSearchParams(location.search));
  delete params.tenant;
  return [params, change];
}
