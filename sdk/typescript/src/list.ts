import type {Answer} from './answer.js';
import type {Warning} from './types.js';

const pageSize = 100; // the API allows 200, but attempts contain whole bodies

/** Yields the results of a list, and loads one page after the other. */
export async function* pages<T>(
  load: (query: object) => Promise<Answer>,
  filter: {limit?: number} = {},
  onWarning: (warning: Warning) => void,
): AsyncGenerator<T> {
  let left = filter.limit || Infinity;
  let cursor: string | null | undefined;
  do {
    const page = await load({...filter, limit: Math.min(pageSize, left), cursor});
    page.warnings?.forEach(onWarning);
    const rows = page.data as T[];
    yield* rows;
    left -= rows.length;
    cursor = page.next_cursor;
  } while (cursor && left > 0);
}
