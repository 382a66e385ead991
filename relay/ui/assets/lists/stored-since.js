// Says how far back a list without rows could look.
import {html, Time} from '../kit.js';

/**
 * StoredSince shows the field stored_since of a page. It is undefined if the API could not tell.
 * @param {{at?: string | null}} props
 */
export function StoredSince({at}) {
  if (at === undefined) return null;
  if (at === null)
    return html`<p class="soft">There are no recent events. Older ones are no longer stored.</p>`;
  return html`<p class="soft">Events are stored back to <${Time} exact at=${at}/>. Older ones can’t be searched.</p>`;
}
