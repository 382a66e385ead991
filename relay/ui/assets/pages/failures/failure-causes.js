// @ts-check
// Why deliveries failed: a line for each cause, with a button that resends its deliveries.
import {html, count, hasRole, plural, Text} from '../../kit.js';
import {Panel} from '../../components/parts.js';
import {errorTitle} from '../../text/delivery-error.js';
import {causeFilter, excerptLine, timeSpan, total} from './failure-text.js';
import {ResendButton} from '../resend/resend.js';
import {timeFilter} from '../../components/time-range.js';

const noCause = {error: '', response_code: ''};

/** @param {import('./failure-text.js').Cause} cause */
function overlapsLastNight(cause) {
  const {since = '', until} = timeFilter({range: 'night'});
  if (until && Date.parse(cause.first_failed_at) > Date.parse(until)) return false;
  return Date.parse(cause.last_failed_at) >= Date.parse(since);
}

/**
 * Causes lists the causes of failed deliveries, the most frequent first. Without an id, they are of all webhooks.
 *
 * @param {{
 *   id?: string,
 *   causes: import('./failure-text.js').Cause[],
 *   atLeast?: boolean,
 *   selection: import('../resend/resend.js').Selection,
 *   onDismiss?: (changes?: object) => void,
 *   onChange: (changes: object) => void,
 * }} props
 */
export function Causes({id, causes, atLeast, selection, onDismiss, onChange}) {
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
        ${!id && html`<${Text}>${cause.webhook_name || plural(cause.webhook_count, 'webhook')}</> · `}
        ${cause.will_resend_count > 0 && `${count(cause.will_resend_count)} will be resent automatically · `}
        ${timeSpan(cause.first_failed_at, cause.last_failed_at)}</span>
      ${onDismiss && html`<button type="button" class="mini plain" onClick=${() => onDismiss(only)}>Dismiss …</button>`}
      ${
        hasRole('replay')
          ? html`<${ResendButton} class="mini" id=${id} selection=${{...selection, ...only}}>
            ${cause.count === 1 && !atLeast ? 'Resend this one' : 'Resend these ' + number}</>`
          : html`<span class="num">${number}</span>`
      }</li>`;
  };

  const hasTime = selection.range || selection.since || selection.until;
  const offersNight = !id && !hasTime && (atLeast || causes.some(overlapsLastNight));
  const actions = html`<div class="row">
    ${selection.error && html`<button type="button" onClick=${() => onChange(noCause)}>All causes</button>`}
    ${offersNight && html`<${ResendButton} selection=${{...selection, range: 'night'}}>Resend last night</>`}
    <${ResendButton} id=${id} selection=${selection}>Resend all ${count(total(causes))}${atLeast && '+'}</></div>`;
  return html`<${Panel} title="Causes" actions=${actions}><ul class="causes">${causes.map(line)}</ul></>`;
}
