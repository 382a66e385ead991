// The rows of a list, newest first: pages of the API below, rows of the event stream on top. Each row is there once,
// and none is missing in between. These functions return a new list and change nothing.

/**
 * @typedef {{id?: string, accepted_at?: string, created_at?: string, duration_ms?: number, [field: string]: any}} Row
 *
 * @typedef {object} RowList
 * @property {Row[]} rows the rows shown
 * @property {PageParams | null} next parameters that load the rows below them; null if there are none
 * @property {Row[]} held new rows that aren't shown yet
 * @property {PageParams | null | undefined} heldNext set if there are rows between held and rows: it loads them
 * @property {number} live how many rows at the top of rows came from the stream
 * @property {number} added how many rows the stream has added since the beginning
 *
 * @typedef {{cursor?: string, since?: string, until?: string}} PageParams
 */

// The maximum number of rows from the stream. The API has the older ones.
export const maxLive = 300;

/** @type {RowList} */
export const emptyList = {rows: [], next: null, held: [], heldNext: undefined, live: 0, added: 0};

/**
 * idOf tells rows apart. Events of older releases may share an ID, and differ in their ordering keys.
 * @param {Row} row
 */
export const idOf = row => (row.ordering_key ? `${row.id} ${row.ordering_key}` : (row.id ?? row));
const idsOf = rows => new Set(rows.map(idOf));
const without = (rows, ids) => rows.filter(row => !ids.has(idOf(row)));

// listedAt returns the time by which the API sorts a row: when an event was accepted, or when an attempt ended.
const listedAt = row =>
  Date.parse(row.accepted_at || row.created_at) + (row.accepted_at ? 0 : row.duration_ms || 0);

// before returns the parameters that load rows again which were removed from the end of the list. next are those of
// the rows below them.
const before = (removed, next) => {
  const latest = removed.reduce(
    (time, row) => Math.max(time, listedAt(row)),
    Date.parse(next?.until || '') || 0,
  );
  return {until: new Date(Math.ceil(latest)).toISOString()};
};

/**
 * addRows adds rows of the stream, newest first. If hold is set, they aren't shown until showHeld.
 * @param {RowList} list
 * @param {Row[]} rows
 * @param {boolean} hold
 * @returns {RowList}
 */
export function addRows(list, rows, hold) {
  const known = idsOf([...list.held, ...list.rows]);
  const added = without(rows, known);
  if (added.length === 0) return list;
  let held = [...added, ...list.held],
    heldNext = list.heldNext;
  if (held.length > maxLive) {
    heldNext = before(held.slice(maxLive), heldNext);
    held = held.slice(0, maxLive);
  }
  const next = {...list, held, heldNext, added: list.added + added.length};
  return hold ? next : showHeld(next);
}

/**
 * showHeld puts the held rows on top of the others.
 * @param {RowList} list
 * @returns {RowList}
 */
export function showHeld(list) {
  if (list.held.length === 0) return list;
  const shown = {...list, held: [], heldNext: undefined};
  // The rows in between aren't loaded: the list continues with them, and the old rows come again after them.
  if (list.heldNext !== undefined)
    return {...shown, rows: list.held, next: list.heldNext, live: list.held.length};
  return cut({...shown, rows: [...list.held, ...list.rows], live: list.live + list.held.length});
}

// cut removes the rows at the end if too many came on top. The API has them.
function cut(list) {
  if (list.live <= maxLive) return list;
  const next = before(list.rows.slice(maxLive), list.next);
  return {...list, rows: list.rows.slice(0, maxLive), next, live: maxLive};
}

/**
 * appendPage adds the page that was loaded with list.next.
 * @param {RowList} list
 * @param {Row[]} rows
 * @param {PageParams | null} next
 * @returns {RowList}
 */
export const appendPage = (list, rows, next) => ({
  ...list,
  rows: [...list.rows, ...without(rows, idsOf([...list.held, ...list.rows]))],
  next,
});

/**
 * refreshRows puts the newest rows of the API, loaded again, in place of the same range of the list. Rows below that
 * range stay. If hold is set, rows above the first one shown are held.
 * @param {RowList} list
 * @param {Row[]} loaded
 * @param {PageParams | null} next loads the rows below loaded
 * @param {number} addedBefore list.added when the request was sent: rows added since may be missing in loaded
 * @param {boolean} [hold]
 * @returns {RowList}
 */
export function refreshRows(list, loaded, next, addedBefore, hold = false) {
  const recent = [...list.held, ...list.rows].slice(0, list.added - addedBefore);
  const newest = [...without(recent, idsOf(loaded)), ...loaded],
    shown = idsOf(list.rows);
  if (loaded.length === 0 && next) return list; // a filtered list can have empty pages
  const last = loaded.length > 0 ? list.rows.findIndex(row => idOf(row) === idOf(loaded.at(-1))) : -1;
  const below = last >= 0 && next ? without(list.rows.slice(last + 1), idsOf(newest)) : [];
  const refreshed = {
    ...list,
    held: [],
    heldNext: undefined,
    next: below.length > 0 ? list.next : next,
  };
  const firstShown = newest.findIndex(row => shown.has(idOf(row)));
  if (!hold || list.rows.length === 0 || (firstShown < 0 && !next)) {
    // Other lists than live ones aren't sorted by time, and stay as long as they are.
    const live = list.added === 0 || firstShown < 0 ? 0 : list.live + firstShown;
    return cut({...refreshed, rows: [...newest, ...below], live});
  }
  if (firstShown < 0) return {...list, held: newest, heldNext: next};
  return {...refreshed, held: newest.slice(0, firstShown), rows: [...newest.slice(firstShown), ...below]};
}

/**
 * updateRows calls update for each row that messages of the stream are about: they name the row, or its event, in
 * event_id or webhook_id.
 * @param {RowList} list
 * @param {Row[]} messages
 * @param {(row: Row, message: Row) => Row} update returns a changed row, or the same one
 * @returns {RowList}
 */
export function updateRows(list, messages, update) {
  const byRow = new Map();
  for (const message of messages) {
    for (const id of [message.event_id, message.webhook_id]) {
      if (!byRow.has(id)) byRow.set(id, []);
      byRow.get(id).push(message);
    }
  }
  let isChanged = false;
  const updated = row => {
    const result = (byRow.get(row.event_id ?? row.id) || []).reduce(update, row);
    isChanged ||= result !== row;
    return result;
  };
  const rows = list.rows.map(updated),
    held = list.held.map(updated);
  return isChanged ? {...list, rows, held} : list;
}

const groupRows = 50;

/**
 * groupsOf splits a list into groups of rows for a table. The groups stay the same when rows are put on top.
 * @param {number} length
 * @param {number} top how many rows were put on top since the beginning
 * @returns {[number, number, number][]} [key, start, end] of each group
 */
export function groupsOf(length, top) {
  const groups = [];
  for (let start = 0; start < length;) {
    const key = Math.floor((start - top) / groupRows),
      end = Math.min(length, (key + 1) * groupRows + top);
    groups.push([key, start, end]);
    start = end;
  }
  return groups;
}

/**
 * pagePath returns the path of a page of a list.
 * @param {string} path of the first page
 * @param {PageParams | null} [next]
 * @param {number} [wanted] how many rows are needed: more than usual are loaded at once
 */
export function pagePath(path, next, wanted = 0) {
  const [name, query] = path.split('?'),
    params = new URLSearchParams(query);
  for (const [key, value] of Object.entries(next || {})) params.set(key, value);
  if (wanted > Number(params.get('limit') || 50)) params.set('limit', '200');
  return name + (params.size > 0 ? '?' + params : '');
}

/**
 * listKey returns what tells the lists of a page apart. A named range of time in the address, such as the last hour,
 * moves on every minute, and the list stays the same.
 * @param {string | null} path
 * @param {string} search the query of the page's address
 */
export function listKey(path, search) {
  const range = new URLSearchParams(search).get('range');
  if (!path || !range) return path;
  const url = new URL(path, 'http://node');
  url.searchParams.delete('since');
  url.searchParams.delete('until');
  return `${url.pathname}${url.search} ${range}`;
}

/**
 * withAttempt returns an event of a list with the outcome of an attempt. It is an update for updateRows.
 * @param {Row} event
 * @param {Row} attempt
 * @returns {Row}
 */
export function withAttempt(event, attempt) {
  const deliveries = event.deliveries || [],
    old = deliveries.find(d => d.webhook_id === attempt.webhook_id);
  // The API may have told of later attempts already. A replay counts its attempts from 1 again.
  const isOld = old?.last_attempt_at
    ? attempt.created_at < old.last_attempt_at
    : old && !attempt.replay && attempt.attempt < old.attempts;
  const isOther = (attempt.ordering_key || null) !== (event.ordering_key || null); // an event with the same ID
  if (attempt.kind !== 'attempt' || attempt.test || isOld || isOther) return event;
  const delivery = {
    ...old,
    webhook_id: attempt.webhook_id,
    status: attempt.status !== 'failed' ? attempt.status : attempt.next_attempt_at ? 'retrying' : 'dead',
    attempts: attempt.attempt,
    response_code: attempt.response_code,
    last_attempt_at: attempt.created_at,
    next_attempt_at: attempt.next_attempt_at,
  };
  return {
    ...event,
    deliveries: old ? deliveries.map(d => (d === old ? delivery : d)) : [...deliveries, delivery],
  };
}
