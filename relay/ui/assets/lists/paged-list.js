// A list of the API that is loaded page by page, loaded again in place, and extended by rows of the event stream.
import {apiRequest, fetchAll} from '../api/api.js';
import {Reloader} from '../api/reloader.js';
import {emptyList, addRows, showHeld, appendPage, refreshRows, updateRows, pagePath} from './live-rows.js';

const maxReloaded = 5000; // rows
const searchEvery = 1000; // ms
const incompleteRetry = 3000; // ms
const maxRecent = 5000; // messages

export class PagedList {
  /**
   * @param {string | null} path of the first page; null stays empty
   * @param {() => void} onChange
   * @param {PagedList} [kept] the same list when the page was left
   */
  constructor(path, onChange, kept) {
    this.path = path;
    this.onChange = onChange;
    this.list = kept?.list || emptyList;
    this.data = kept?.data; // of the first page; undefined until it is loaded
    this.place = kept?.place; // what the reader saw when the page was left; table.js sets it
    this.total = kept?.total; // of all pages, if the API says it
    this.storedSince = kept?.storedSince; // of the last page, if it has no rows
    this.warnings = undefined;
    this.error = undefined;
    this.hold = () => false; // whether new rows are held
    this.running = 0; // requests
    this.recent = []; // messages that came during the requests
    this.arrived = []; // rows that were added during the reload
    /** @type {(row: any, message: any) => any} */
    this.updateRow = row => row; // returns the row with what a message changes
    const load = () => this.duringRequest(() => this.load());
    this.reloader = new Reloader(load, error => this.change({error}));
  }

  // reload loads the rows shown again, and new ones.
  reload = () => (this.path ? this.reloader.reload() : undefined);

  change(changes) {
    if (this.isClosed) return;
    const isSame = Object.entries(changes).every(([name, value]) => this[name] === value);
    Object.assign(this, changes);
    if (!isSame) this.onChange();
  }

  close() {
    this.isClosed = true;
    this.reloader.close();
    clearTimeout(this.retry);
  }

  // duringRequest runs an action that loads rows. Messages that come meanwhile are kept, because the responses may be
  // older, and applied to the rows that they bring.
  async duringRequest(action) {
    this.running++;
    try {
      return await action();
    } finally {
      if (--this.running === 0) this.recent = [];
    }
  }

  async load() {
    this.arrived = [];
    const wanted = Math.min(this.list.rows.length, maxReloaded);
    const loaded = [];
    let page,
      next = null,
      isIncomplete = false;
    do {
      page = await apiRequest('GET', pagePath(this.path, next, wanted));
      loaded.push(...page.data);
      isIncomplete ||= page.warnings?.some(warning => warning.code === 'partition_unavailable');
      next = page.next_cursor ? {cursor: page.next_cursor} : null;
    } while (next && page.data.length > 0 && loaded.length < wanted && !this.isClosed);
    // A filtered list can begin with an empty page. Keep its cursor, which refreshRows would ignore.
    const before = !this.data && loaded.length === 0 ? {...this.list, next} : this.list;
    const refreshed = refreshRows(before, loaded, next, this.arrived.splice(0), this.hold());
    const list = updateRows(refreshed, this.recent, this.updateRow);
    const {total, warnings, stored_since: storedSince} = page;
    this.change({list, data: loaded, total, storedSince, warnings, error: undefined});

    // The stream doesn't repeat the rows that an incomplete response has removed.
    clearTimeout(this.retry);
    if (isIncomplete && !this.isClosed) this.retry = setTimeout(this.reload, incompleteRetry);
  }

  // more appends the next page and returns its number of rows.
  more = () =>
    this.duringRequest(async () => {
      const {next} = this.list,
        page = await apiRequest('GET', pagePath(this.path, next));
      if (this.list.next !== next) return page.data.length; // the list was loaded again meanwhile
      const following = page.next_cursor ? {...next, cursor: page.next_cursor} : null;
      const list = appendPage(this.list, page.data, following);
      this.change({list: updateRows(list, this.recent, this.updateRow), storedSince: page.stored_since});
      return page.data.length;
    });

  // add inserts new rows, which are given newest first.
  add(rows) {
    if (this.reloader.running) {
      if (this.arrived.length + rows.length > maxRecent) this.reload(); // brings those that aren't kept
      this.arrived = [...rows, ...this.arrived].slice(0, maxRecent);
    }
    this.change({list: addRows(this.list, rows, this.hold())});
  }

  // update applies messages to the rows that they are about.
  update(messages) {
    if (this.running > 0) this.recent = [...this.recent, ...messages].slice(-maxRecent);
    this.change({list: updateRows(this.list, messages, this.updateRow)});
  }

  showHeld = () => this.change({list: showHeld(this.list)});

  // search adds the rows since a time that the API finds, once per second.
  async search(since) {
    if (this.searchedSince) {
      if (since < this.searchedSince) this.searchedSince = since;
      return;
    }
    this.searchedSince = since;
    await new Promise(done => setTimeout(done, searchEvery));
    const path = pagePath(this.path, {since: this.searchedSince});
    this.searchedSince = undefined;
    if (this.isClosed) return;
    try {
      this.add(await fetchAll(path));
    } catch (error) {
      this.change({error});
    }
  }
}
