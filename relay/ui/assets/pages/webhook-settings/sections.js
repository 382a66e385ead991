// The sections of a webhook's form. A new webhook, the Settings tab and the portal have the same ones.
import {html, session} from '../../kit.js';
import {General, Events, Request, Responses, Retries, Limits, Batches} from './settings-fields.js';
import {Authentication} from './settings-auth.js';
import {Signatures} from './settings-signature.js';
import {Connection} from './settings-tls.js';
import {PluginChain} from './settings-plugins.js';
import {kindOf} from './settings-table.js';

/** @typedef {{id: string, title: string, panels: Function[]}} Section */

/** @type {Section[]} */
const sections = [
  {id: 'general', title: 'General', panels: [General]},
  {id: 'events', title: 'Events', panels: [Events]},
  {id: 'plugins', title: 'Plugins', panels: [PluginChain]},
  {id: 'request', title: 'Request', panels: [Authentication, Request, Batches, Connection]},
  {id: 'delivery', title: 'Delivery', panels: [Retries, Limits, Responses]},
  {id: 'signing', title: 'Signing', panels: [Signatures]},
];

/** @type {Function[]} */
const notInPortal = [Connection, Limits, Responses, Signatures];

/** shownSections returns the sections with the panels that the user gets. @returns {Section[]} */
export function shownSections() {
  if (!session.portal) return sections;

  // Signing stays without panels, because the Settings tab adds the secret to it.
  return sections
    .filter(section => section.id !== 'plugins')
    .map(section => ({...section, panels: section.panels.filter(panel => !notInPortal.includes(panel))}));
}

// fitsKind reports whether the kind of destination has a panel's settings. One that is in use stays, so that it can be
// turned off.
function fitsKind(panel, {url, batch, auth}) {
  const {requests, signed, logins} = kindOf(url);
  if (panel === Responses) return requests;
  if (panel === Batches) return requests || Boolean(batch);
  if (panel === Authentication) return logins.length > 0 || Boolean(auth.type);
  return panel !== Connection || signed;
}

/**
 * Panels draws a section. A webhook that is being created has no id.
 * @param {{section: Section, w: any, form: any}} props
 */
export function Panels({section, w, form}) {
  const draw = Panel => fitsKind(Panel, form.values) && html`<${Panel} w=${w} form=${form}/>`;
  return html`<div class="stack">${section.panels.map(draw)}</div>`;
}
