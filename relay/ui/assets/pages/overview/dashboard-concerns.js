// @ts-check
// The concerns that are not about one webhook's deliveries, as the server has judged them.
import {html, apiRequest, hasRole, plural, ApiText, Link} from '../../kit.js';
import {ActionButton} from '../../components/parts.js';

/**
 * @typedef {{kind: string, severity: string, message: string, detail?: string, remedy: string, link?: string,
 *   dismiss_id?: string}} Concern
 */

/** @param {{all?: Concern[], severity: string, onDismiss: () => void}} props */
export function Concerns({all = [], severity, onDismiss}) {
  const lines = all
    .filter(c => c.severity === severity)
    .map(c => html`<${Line} c=${c} onDismiss=${onDismiss}/>`);
  if (lines.length === 0) return null;

  if (severity === 'notice') {
    return html`<details class="note concerns" open=${lines.length <= 3}>
      <summary>${plural(lines.length, 'notice')}</summary>${lines}</details>`;
  }

  const isProblem = severity === 'problem';
  return html`<section class=${'note concerns ' + (isProblem ? 'bad' : 'warn')}
    aria-label=${isProblem ? 'Needs attention' : 'Warnings'}>${lines}</section>`;
}

/** @param {{c: Concern, onDismiss: () => void}} props */
function Line({c, onDismiss}) {
  const dismissButton = (/** @type {string} */ path, /** @type {string} */ label) =>
    hasRole('replay') &&
    html`<${ActionButton} class="mini" action=${() => apiRequest('DELETE', path).then(onDismiss)}>${label}</>`;
  const isRefusal = c.kind === 'refused_events' || c.kind === 'inbound_refused';
  const more = [c.detail, c.remedy].filter(Boolean).join(' ');

  return html`<div class="row" data-concern=${c.kind}>
    <div class="sentence"><b><${ApiText}>${c.message}</></b>
      ${more && html`<details><summary>${c.remedy ? 'What to do' : 'More'}</summary><${ApiText}>${more}</></details>`}
    </div>
    ${c.link && html`<${Link} class="button mini" href=${c.link}>View</>`}
    ${c.dismiss_id && dismissButton('/api/attention/' + c.dismiss_id, 'Dismiss')}
    ${isRefusal && dismissButton('/api/refused-events', 'Dismiss all refusals')}</div>`;
}
