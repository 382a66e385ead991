// Short messages at the corner of the window, above every dialog.
import {html, useReducer, useLayoutEffect, Text} from '../kit.js';

/** @typedef {{text: string, isError: boolean, isSpoken: boolean}} Message */

/** @type {Message[]} */
let messages = [];

// Each dialog has a region for messages, because everything outside the open dialog is covered, and
// ignored by screen readers. The region that opened last shows them.
/** @type {(() => void)[]} */
const regions = [];
const redraw = () => regions.forEach(update => update());

/** @param {Partial<Message> & {text: string}} message */
function show(message) {
  const shown = {isError: false, isSpoken: false, ...message};
  messages = [...messages, shown];
  redraw();
  const remove = () => {
    messages = messages.filter(m => m !== shown);
    redraw();
  };
  setTimeout(remove, shown.isError ? 15000 : 7000);
}

/**
 * toast shows a message for some seconds; screen readers read it out.
 * @type {(text: string, options?: {isError?: boolean}) => void}
 */
export const toast = (text, options) => show({text, ...options});

/**
 * announce has screen readers read out what is visible elsewhere.
 * @param {string} text
 */
export function announce(text) {
  const page = /** @type {Document & {ariaNotify?: (text: string) => void}} */ (document);
  page.ariaNotify ? page.ariaNotify(text) : show({text, isSpoken: true});
}

export function Toasts() {
  const [, update] = useReducer(n => n + 1, 0);
  useLayoutEffect(() => {
    regions.push(update);
    redraw();
    return () => {
      regions.splice(regions.indexOf(update), 1);
      redraw();
    };
  }, []);
  const shown = regions.at(-1) === update ? messages : [];
  const classOf = ({isError, isSpoken}) => (isSpoken ? 'skip' : isError ? 'toast bad' : 'toast');
  return html`<div class="toasts" role="status" aria-live="polite">
    ${shown.map(m => html`<div class=${classOf(m)}><${Text}>${m.text}</></div>`)}</div>`;
}
