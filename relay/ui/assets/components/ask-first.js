// @ts-check
// The question before a request in which the server sees a risk.
import {html, render, apiRequest} from '../kit.js';
import {isRepeatedClick, Modal, Warnings} from './parts.js';

/**
 * confirmedRequest is apiRequest for a request that may send old events to an ordered webhook, or saved credentials to
 * another host. It then asks first, and throws an error unless the user agrees.
 * @type {typeof apiRequest}
 */
export async function confirmedRequest(method, path, body, options) {
  try {
    return await apiRequest(method, path, body, {...options, askFirst: true});
  } catch (error) {
    if (error.code !== 'unconfirmed') throw error;
    if (!(await ask(error))) throw new Error('Cancelled.', {cause: error});

    const result = await apiRequest(method, path, body, options);
    return {...result, warnings: result.warnings?.filter(({message}) => !error.message.includes(message))};
  }
}

// The dialog is outside the page, because the row of a live list may disappear while its button waits.
async function ask(risk) {
  const container = document.body.appendChild(document.createElement('div'));
  const close = answer => container.querySelector('dialog').close(answer);
  const cancel = () => close('');
  addEventListener('popstate', cancel);

  await new Promise(onClose => {
    const dialog = html`<${Modal} title="Before you continue" onClose=${onClose}>
      <${Warnings} all=${[risk]}/>
      <div class="row">
        <button type="button" class="main" onClick=${e => isRepeatedClick(e) || close('yes')}>Continue</button>
        <button type="button" onClick=${cancel}>Cancel</button></div></>`;
    render(dialog, container);
  });
  const agrees = container.querySelector('dialog').returnValue === 'yes';

  removeEventListener('popstate', cancel);
  render(null, container);
  container.remove();
  return agrees;
}
