// The rows of a list, newest first: pages of the API, merged with rows of the event stream. Each row is there once,
// and none is missing in between. These functions return a new list and change nothing.

/**
 * @typedef {{id?: string, accepted_at?: string, created_at?: string, duration_ms?: number, [field: string]: any}} Row
 *
 * @typedef {object} RowList
 * @property {Row[]} rows the rows shown
 * @property {PageParams | null} next parameters that load the rows below them; null if there are none
 * @property {Row[]} held new rows that aren't shown yet
 * @property {PageParams | null | undefined} heldNext set if there are rows between held and rows: it loads them
 * @property {number} live how many of the rows came from the stream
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

// listedAt returns the time by which the API sorts an event, a failure or an attempt.
function listedAt(row) {
  const time = row.accepted_at || row.failed_at;
  return time ? Date.parse(time) : Date.parse(row.created_at) + Math.floor(row.duration_ms || 0);
}

// merge inserts rows by their time, because the stream may lag behind the API, and has no order between partitions.
function merge(rows, added) {
  const waiting = added.map(row => ({row, time: listedAt(row)})).sort((a, b) => b.time - a.time);
  const merged = [];
  for (const row of rows) {
    while (waiting.length > 0 && waiting[0].time >= listedAt(row)) merged.push(waiting.shift().row);
    merged.push(row);
  }
  return [...merged, ...waiting.map(({row}) => row)];
}

// before returns the parameters that load rows again which were removed from the end of the list. next are those of
// the rows below them.
const before = (removed, next) => {
  const latest = removed.reduce(
    (time, row) => Math.max(time, listedAt(row)),
    Date.parse(next?.until || '') || 0,
  );
  return {until: new Date(Math.ceil(latest)).toISOString()};
};

// insert merges added rows with rows that next continues. Those that belong to a later page are left to that page.
function insert(rows, next, added) {
  const end = next && rows.length > 0 ? listedAt(rows.at(-1)) : 0;
  const inside = added.filter(row => listedAt(row) >= end);

  // A cursor would skip rows that were stored after it was made.
  if (inside.length < added.length) next = before(rows.slice(-1), next);
  return {rows: merge(rows, inside), next};
}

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

  let {rows: held, next: heldNext} = insert(list.held, list.heldNext, added);
  if (held.length > maxLive) {
    heldNext = before(held.slice(maxLive), heldNext);
    held = held.slice(0, maxLive);
  }
  const next = {...list, held, heldNext, added: list.added + added.length};
  return hold ? next : showHeld(next);
}

/**
 * showHeld merges the held rows with the others.
 * @param {RowList} list
 * @returns {RowList}
 */
export function showHeld(list) {
  if (list.held.length === 0) return list;
  const shown = {...list, held: [], heldNext: undefined};
  const {rows, next} = insert(list.rows, list.next, list.held);

  // Rows below the held ones aren't loaded: the list continues with them, and the old rows come again after them.
  const end = list.heldNext ? rows.indexOf(list.held.at(-1)) + 1 : 0;
  if (end > 0) return cut({...shown, rows: rows.slice(0, end), next: list.heldNext, live: end});
  return cut({...shown, rows, next, live: list.live + rows.length - list.rows.length});
}

// cut removes the rows at the end if too many came on top. The API has them.
function cut(list) {
  if (list.live <= maxLive || list.rows.length <= maxLive) return list;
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
export function appendPage(list, rows, next) {
  const added = without(rows, idsOf([...list.held, ...list.rows]));
  // A page that is loaded by time may have rows that the stream has yet to bring.
  const all = list.next?.until ? merge(added, list.rows) : [...list.rows, ...added];
  return {...list, rows: all, next};
}

/**
 * refreshRows puts the newest rows of the API, loaded again, in place of the same range of the list. Rows below that
 * range stay. If hold is set, rows above the first one shown are held.
 * @param {RowList} list
 * @param {Row[]} loaded
 * @param {PageParams | null} next loads the rows below loaded
 * @param {Row[]} arrived rows that were added since the request was sent, which may be missing in loaded
 * @param {boolean} [hold]
 * @returns {RowList}
 */
export function refreshRows(list, loaded, next, arrived, hold = false) {
  if (loaded.length === 0 && next) return list; // a filtered list can have empty pages

  const old = insert(list.rows, list.next, list.heldNext ? [] : list.held);
  const shown = idsOf(list.rows);
  const lastId = next && idOf(loaded.at(-1));
  const last = shown.has(lastId) ? old.rows.findIndex(row => idOf(row) === lastId) : -1;
  // Rows that couldn't be held may be missing below. Then the rows there stay only until showHeld.
  const keepsBelow = last >= 0 && (!list.heldNext || (hold && !shown.has(idOf(loaded[0]))));
  const below = keepsBelow ? without(old.rows.slice(last + 1), idsOf(loaded)) : [];

  const known = [...loaded, ...below];
  const missing = new Map(without(arrived, idsOf(known)).map(row => [idOf(row), row])); // each once
  const all = insert(known, below.length > 0 ? old.next : next, [...missing.values()]);
  const refreshed = {...list, ...all, held: [], heldNext: undefined};

  const firstShown = all.rows.findIndex(row => shown.has(idOf(row)));
  if (!hold || list.rows.length === 0 || (firstShown < 0 && !next)) {
    // Other lists than live ones aren't sorted by time, and stay as long as they are.
    const live = list.added === 0 || firstShown < 0 ? 0 : list.live + firstShown;
    return cut({...refreshed, live});
  }
  if (firstShown < 0) return {...list, held: all.rows, heldNext: all.next};

  const held = all.rows.slice(0, firstShown);
  const heldNext = list.heldNext && below.length > 0 ? before([all.rows[firstShown]], null) : undefined;
  return {...refreshed, held, heldNext, rows: all.rows.slice(firstShown)};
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
    will_resend: attempt.will_resend,
    ...(old?.dismissed && {dismissed: false}),
  };
  return {
    ...event,
    deliveries: old ? deliveries.map(d => (d === old ? delivery : d)) : [...deliveries, delivery],
  };
}
