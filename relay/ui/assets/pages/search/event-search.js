// Searches events by text, page by page, until enough are found or the search has taken long enough.
import {useState, useEffect, useRef, useRetry, apiRequest} from '../../kit.js';

const enoughRows = 25;
const maxPages = 200;
const maxTime = 10e3; // milliseconds

/**
 * @typedef {{data: any[], next_cursor: string | null, searched_since?: string, stored_since?: string | null,
 *   warnings?: any[]}} Page
 * @typedef {{rows: any[], cursor: string | null, isSearching: boolean, isComplete: boolean,
 *   searchedSince?: string, storedSince?: string | null, warnings?: any[],
 *   error?: import('../../api/api.js').ApiError}} Search
 */

/**
 * searchPages loads the pages after a cursor and passes each one on. It ends with the list, after
 * enoughRows rows, maxPages pages or maxTime, when onPage returns false, and when the node refuses a further page
 * because the search has used up its share.
 * @param {(cursor: string) => Promise<Page>} load
 * @param {string} cursor
 * @param {(page: Page) => boolean} onPage
 * @param {() => number} now
 */
export async function searchPages(load, cursor, onPage, now = Date.now) {
  const end = now() + maxTime;
  let found = 0;
  for (let pages = 0; pages < maxPages && found < enoughRows && now() < end; pages++) {
    const page = await load(cursor).catch(error => {
      if (error.status !== 429 || pages === 0) throw error;
    });
    if (!page) return;

    found += page.data.length;
    if (!onPage(page) || page.next_cursor === null) return;
    cursor = page.next_cursor;
  }
}

/** @type {Search} */
const newSearch = {rows: [], cursor: '', isSearching: true, isComplete: false};

/**
 * useEventSearch searches a path of the API that has parameters. searchFurther continues where the
 * search stopped. Rows of the last search stay until the first page is there.
 * @param {string} path
 */
export function useEventSearch(path) {
  const [search, setSearch] = useState(newSearch);
  const running = useRef(/** @type {object | null} */ (null));
  /** @param {any[]} rows @param {string} cursor */
  const run = async (rows, cursor) => {
    const own = (running.current = {});
    let warnings = cursor ? search.warnings : undefined; // such as a part that can't be read now
    /** @param {Partial<Search>} change */
    const show = change => {
      if (running.current === own) setSearch(now => ({...now, ...change}));
      return running.current === own;
    };
    /** @param {string} cursor @returns {Promise<any>} */
    const load = cursor => apiRequest('GET', `${path}&cursor=${encodeURIComponent(cursor)}`);
    /** @param {Page} page */
    const onPage = page => {
      rows = [...rows, ...page.data];
      warnings ||= page.warnings;
      const {next_cursor, searched_since, stored_since} = page;
      return show({
        rows,
        cursor: next_cursor,
        isComplete: next_cursor === null,
        searchedSince: searched_since,
        storedSince: stored_since,
        warnings,
        error: undefined,
      });
    };
    show({isSearching: true, isComplete: false});
    try {
      await searchPages(load, cursor, onPage);
    } catch (error) {
      show({error: /** @type {import('../../api/api.js').ApiError} */ (error)});
    }
    show({isSearching: false});
  };
  useEffect(() => {
    setSearch(now => ({...now, error: undefined}));
    run([], '');
    return () => {
      running.current = null;
    };
  }, [path]);
  const searchFurther = () => run(search.rows, search.cursor || '');
  useRetry(search.error, searchFurther);
  return {...search, searchFurther};
}
