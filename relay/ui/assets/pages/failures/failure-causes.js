// @ts-check
// Why deliveries failed: a line for each cause, with the replay of its deliveries.
import {html, count, plural, Text} from '../../kit.js';
import {ActionButton, Panel} from '../../components/parts.js';
import {errorTitle} from '../../text/delivery-error.js';
import {causeFilter, excerptLine, replayBody, timeSpan, total} from './failure-text.js';
import {replayResult} from './replay.js';
import {timeFilter} from '../../components/time-range.js';

const noCause = {error: '', response_code: ''};
const maxDirect = 1000; // deliveries; more are counted and limited in the dialog

const shortResult = result =>
  result.data.job_id ? replayResult(result) : 'Replaying ' + count(result.data.replayed);

/** @param {import('./failure-text.js').Cause} cause */
function overlapsLastNight(cause) {
  const {since = '', until} = timeFilter({range: 'night'});
  if (until && Date.parse(cause.first_failed_at) > Date.parse(until)) return false;
  return Date.parse(cause.last_failed_at) >= Date.parse(since);
}

/**
 * ReplayButton replays at once what its text names. If that is a lot, or with asks, it opens the dialog.
 *
 * @param {{count: number, asks?: boolean, replay: () => any, onOpenDialog: () => void, children?: any,
 *   [prop: string]: any}} props
 */
export const ReplayButton = ({count: n, asks, replay, onOpenDialog, children, ...rest}) =>
  n > maxDirect || asks
    ? html`<button type="button" ...${rest} onClick=${() => onOpenDialog()}>${children} …</button>`
    : html`<${ActionButton} ...${rest} action=${replay} success=${shortResult}>${children}</>`;

/**
 * Causes lists the causes of failed deliveries, the most frequent first. Without replay, it only shows them. A
 * replay for all webhooks always opens the dialog, which says what it leaves out.
 *
 * @param {{
 *   causes: import('./failure-text.js').Cause[],
 *   atLeast?: boolean,
 *   isForAll?: boolean,
 *   params: Record<string, string>,
 *   filter: import('./failure-text.js').FailureFilter,
 *   replay?: (body: object) => Promise<any>,
 *   onOpenDialog: (changes?: object) => void,
 *   onDismiss?: (changes?: object) => void,
 *   onChange: (changes: object) => void,
 * }} props
 */
export function Causes({
  causes,
  atLeast,
  isForAll,
  params,
  filter,
  replay,
  onOpenDialog,
  onDismiss,
  onChange,
}) {
  const all = total(causes),
    asks = atLeast || isForAll;
  const line = cause => {
    const only = causeFilter(cause),
      title = cause.error
        ? errorTitle(cause.error)
        : cause.response_code
          ? 'HTTP ' + cause.response_code
          : 'Unknown';
    const number = count(cause.count) + (atLeast ? '+' : '');
    return html`<li key=${title + cause.error} data-cause=${cause.error}>
      <button type="button" class="plain cause" title="Show only these" onClick=${() => onChange(only)}>
        <b><${Text}>${title}</></b>${' '}
        <span class="soft"><${Text}>${excerptLine(cause.response_excerpt)}</></span></button>
      <span class="soft small when">
        ${isForAll && html`<${Text}>${cause.webhook_name || plural(cause.webhook_count, 'webhook')}</> · `}
        ${timeSpan(cause.first_failed_at, cause.last_failed_at)}</span>
      ${onDismiss && html`<button type="button" class="mini plain" onClick=${() => onDismiss(only)}>Dismiss …</button>`}
      ${
        replay
          ? html`<${ReplayButton} class="mini" count=${cause.count} asks=${asks}
            replay=${() => replay(replayBody({...filter, ...only}))} onOpenDialog=${() => onOpenDialog(only)}>
            ${cause.count === 1 && !atLeast ? 'Replay this one' : 'Replay these ' + number}</>`
          : html`<span class="num">${number}</span>`
      }</li>`;
  };
  const actions = html`<div class="row">
    ${params.error && html`<button type="button" onClick=${() => onChange(noCause)}>All causes</button>`}
    ${replay && html`<button type="button" onClick=${() => onOpenDialog()}>Replay with options …</button>`}
    ${
      replay &&
      isForAll &&
      !filter.since &&
      !filter.until &&
      (atLeast || causes.some(overlapsLastNight)) &&
      html`<button type="button" onClick=${() => onOpenDialog({range: 'night'})}>Replay last night …</button>`
    }
    ${
      replay &&
      causes.length > 1 &&
      html`<${ReplayButton} count=${all} asks=${asks} replay=${() => replay(replayBody(filter))}
        onOpenDialog=${onOpenDialog}>Replay all ${count(all)}${atLeast && '+'}</>`
    }</div>`;
  return html`<${Panel} title="Causes" actions=${actions}><ul class="causes">${causes.map(line)}</ul></>`;
}
