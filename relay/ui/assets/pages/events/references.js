// @ts-check
// What a search by reference says about older events that it can't find.
import {html} from '../../kit.js';
import {loadedPage} from '../../frame/page-loader.js';

export const EraseDialog = loadedPage('pages/events/erase.js', 'EraseDialog');

/** @typedef {{code: string}} Warning */

const isMissing = (/** @type {Warning} */ warning) => warning.code === 'references_missing';

/** otherWarnings returns the warnings that MissingReferences doesn't show. @param {Warning[]} [warnings] */
export const otherWarnings = (warnings = []) => warnings.filter(warning => !isMissing(warning));

/** @param {{warnings?: Warning[], onSearch: () => void}} props */
export const MissingReferences = ({warnings, onSearch}) =>
  warnings?.some(isMissing) &&
  html`<div class="note warn row" role="status">
    <span><b>Older events may be missing.</b> They were received before their type had its references.</span>
    <button class="mini" onClick=${onSearch}>Search their payloads</button></div>`;
