// Lists of the API as hooks: useList loads pages, useLiveList also adds what the event stream brings.
import {useState, useEffect, useRef, useMemo} from '../lib/hooks.js';
import {hasRole, useRetry} from '../api/api.js';
import {useStream} from '../api/stream.js';
import {PagedList} from './paged-list.js';
import {listKey} from './live-rows.js';

// Customers can't follow the event stream. Their live lists are loaded again instead.
const reloadEvery = 4000; // ms

function useReload(reload, enabled) {
  useEffect(() => {
    const timer = enabled && setInterval(() => document.hidden || reload(), reloadEvery);
    return () => clearInterval(timer);
  }, [reload, enabled]);
}

// The lists of the last pages are kept, so that Back returns to the same rows.
const maxKept = 5;
const kept = new Map(); // by address and path
let isBack = false;
globalThis.addEventListener?.('popstate', () => (isBack = true)); // tests import this file without a browser
globalThis.addEventListener?.('navigated', () => (isBack = false));

// wasReachedByBack reports whether the browser's Back or Forward led to this page.
export const wasReachedByBack = () => isBack;

const keyOf = path => `${location.pathname}${location.search} ${path?.split('?')[0]}`;

function keep(key, list) {
  kept.delete(key);
  kept.set(key, list);
  if (kept.size > maxKept) kept.delete(kept.keys().next().value);
}

/**
 * useLiveList loads a list of the API and puts new rows from the event stream on top. The rows of the last path stay
 * until those of a new one are loaded.
 * @param {object} options
 * @param {string | null} options.path null loads nothing
 * @param {import('../api/stream-hub.js').Filter | null} [options.stream] selects the new rows: attempts if kind is
 *   "attempt", otherwise events. Without it, the list changes by reload only
 * @param {(row: object) => boolean | null} [options.matches] filters new rows; null means that only the API can tell
 * @param {(row: object, message: object) => object} [options.update] returns the row with what a message of the stream
 *   changes, or the same row. Only messages that name the row, or its event, in event_id or webhook_id are passed
 */
export function useLiveList({path, stream = null, matches = () => true, update}) {
  const [, setTurn] = useState(0),
    [isPaused, setPaused] = useState(false),
    isStill = useRef(false), // somebody reads; Table sets it
    draw = () => setTurn(n => n + 1);
  const current = useMemo(
    () => new PagedList(path, draw, isBack ? kept.get(keyOf(path)) : undefined),
    [path],
  );
  const shown = useRef(current),
    key = useRef('');
  if (!path || current.data || current.error) shown.current = current;
  key.current = keyOf(path);
  if (update) current.updateRow = update;
  current.hold = () => !!stream && (isPaused || isStill.current);
  useEffect(() => {
    current.reload();
    return () => current.close();
  }, [current]);
  useRetry(current.error, current.reload);
  useEffect(() => () => keep(key.current, shown.current), []);

  const rowKind = stream?.kind || 'event';
  const onMessages = messages => {
    const rows = messages.filter(m => m.kind === rowKind).reverse();
    const unknown = rows.filter(row => matches(row) === null);
    current.add(rows.filter(matches));
    if (unknown.length > 0) current.search(unknown.map(row => row.created_at).sort()[0]);
    if (update) current.update(messages);
  };
  // Attempts change the outcome of events.
  const filter = update ? {...stream, kind: ''} : {...stream, kind: rowKind};
  const isLive = !!stream && !!path,
    canStream = hasRole('read');
  const isConnected = useStream(filter, onMessages, isLive && canStream, current.reload);
  useReload(current.reload, isLive && !canStream);

  const latest = useRef();
  latest.current = current;
  const pause = isOn => {
    setPaused(isOn);
    if (!isOn) current.showHeld();
  };
  const setStill = useMemo(
    () => still => {
      if (isStill.current === still) return;
      isStill.current = still;
      if (!latest.current.hold()) latest.current.showHeld();
    },
    [],
  );
  const {list, data, total, storedSince, warnings, error} = shown.current,
    isCurrent = shown.current === current;
  // This function is another one for each page, so that an effect can load the next one.
  const more = useMemo(
    () => isCurrent && list.next && (() => current.more()),
    [current, isCurrent, list.next],
  );
  return {
    data,
    total,
    storedSince,
    warnings,
    error,
    isOld: !isCurrent, // these are the rows of the last path
    loading: !data && !error,
    reload: current.reload,
    rows: data && list.rows,
    more,
    isConnected: isConnected || (isLive && !canStream && !shown.current.error),
    isPaused,
    setPaused: pause,
    held: list.held.length,
    hasMoreHeld: !!list.heldNext,
    showHeld: current.showHeld,
    setStill,
    top: list.added - list.held.length, // how many rows were put on top since the beginning
    source: shown.current,
  };
}

// useList loads a list of the API. more() loads the next page and returns its number of rows; reload() loads the rows
// again that are shown.
/** @type {(path: string | null, options?: object) => ReturnType<typeof useLiveList>} */
export const useList = path => useLiveList({path});
