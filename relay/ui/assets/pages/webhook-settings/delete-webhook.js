// Deletes a webhook after its name was typed.
import {html, useState, apiRequest, navigate, Text, visibleText} from '../../kit.js';
import {Panel, Field, ActionButton, Modal} from '../../components/parts.js';

export function DeleteWebhook({w}) {
  const [open, setOpen] = useState(false),
    [name, setName] = useState('');
  const remove = async () => {
    await apiRequest('DELETE', '/api/webhooks/' + w.id);
    navigate('/webhooks');
  };
  const confirmed = name === w.name || name === visibleText(w.name);
  return html`<${Panel} id="delete" title="Delete"><div class="row spread">
      <p class="soft">Pending deliveries are cancelled. Failed deliveries are removed after a day.</p>
      <button class="danger" onClick=${() => setOpen(true)}>Delete webhook …</button>
    </div></>
    ${
      open &&
      html`<${Modal} title="Delete this webhook?" onClose=${() => setOpen(false)}>
      <p>Type <b><${Text}>${w.name}</></b> to confirm.</p>
      <${Field} label="Name"><input value=${name} onInput=${e => setName(e.target.value)} autocomplete="off"/></>
      <div class="row"><${ActionButton} class="danger" disabled=${!confirmed} action=${remove}
        success="Webhook deleted">Delete webhook</></div></>`
    }`;
}
