// @ts-check
// The question before a request in which the server sees a risk.
import {html, apiRequest} from '../kit.js';
import {isRepeatedClick, Modal, showDialog, Warnings} from './parts.js';

/**
 * confirmedRequest is apiRequest for a request that may send old events to an ordered webhook, or that takes a plugin
 * from waiting events. It then asks first, and throws an error unless the user agrees.
 * @type {typeof apiRequest}
 */
export async function confirmedRequest(method, path, body, options) {
  try {
    return await apiRequest(method, path, body, {...options, askFirst: true});
  } catch (error) {
    if (error.code !== 'unconfirmed') throw error;
    await requireConsent(error);

    const result = await apiRequest(method, path, body, {...options, askFirst: false});
    return {...result, warnings: result.warnings?.filter(({message}) => !error.message.includes(message))};
  }
}

/**
 * requireConsent asks about a risk, and throws an error unless the user agrees.
 * @param {{message: string}} risk
 */
export async function requireConsent(risk) {
  if (!(await ask(risk))) throw new Error('Nothing was changed.', {cause: risk});
}

const ask = risk =>
  showDialog(
    ({close, onClose}) => html`<${Modal} title="Before you continue" onClose=${onClose}>
      <${Warnings} all=${[risk]}/>
      <div class="row">
        <button type="button" class="main" onClick=${e => isRepeatedClick(e) || close('yes')}>Continue</button>
        <button type="button" onClick=${() => close('')}>Cancel</button></div></>`,
  );
