// Deletes a webhook after its name was typed.
import {html, useState, useApi, apiRequest, count, navigate, Text, visibleText} from '../../kit.js';
import {Panel, Field, ActionButton, Modal} from '../../components/parts.js';

const deliveries = (n, kind) => `${count(n)} ${kind} ${n === 1 ? 'delivery' : 'deliveries'}`;

/** LostDeliveries says how many deliveries a deletion ends. */
export const LostDeliveries = ({waiting, failed = 0}) => html`
  <p class=${waiting + failed > 0 ? 'note warn' : 'soft'} role="status">
    ${waiting > 0 ? `This skips ${deliveries(waiting, 'waiting')}.` : 'No deliveries are waiting.'}
    ${failed > 0 && ` ${deliveries(failed, 'failed')} can no longer be resent.`}</p>`;

export function DeleteWebhook({w}) {
  const [open, setOpen] = useState(false),
    [name, setName] = useState('');
  const remove = async () => {
    await apiRequest('DELETE', '/api/webhooks/' + w.id);
    navigate('/webhooks');
  };
  const current = useApi(open ? '/api/webhooks/' + w.id : null).data ?? w;
  const confirmed = name === w.name || name === visibleText(w.name);
  return html`<${Panel} id="delete" title="Delete"><div class="row spread">
      <p class="soft">Waiting deliveries are skipped. Failed deliveries are removed after a day. The name, the
        address and the attempts stay until the events expire.</p>
      <button class="danger" onClick=${() => setOpen(true)}>Delete webhook …</button>
    </div></>
    ${
      open &&
      html`<${Modal} title="Delete this webhook?" onClose=${() => setOpen(false)}>
      <${LostDeliveries} waiting=${current.pending} failed=${current.failed_deliveries}/>
      <p>Type <b><${Text}>${w.name}</></b> to confirm.</p>
      <${Field} label="Name"><input value=${name} onInput=${e => setName(e.target.value)} autocomplete="off"/></>
      <div class="row"><${ActionButton} class="danger" disabled=${!confirmed} action=${remove}
        success="Webhook deleted">Delete webhook</></div></>`
    }`;
}
