// The secret of an inbound endpoint. After a change, the previous secret stays valid for a while.
import {html, useState, hasRole, Time} from '../../kit.js';
import {
  Panel,
  Modal,
  Field,
  Select,
  ErrorNote,
  ActionButton,
  SubmitButton,
  requireFields,
  toast,
} from '../../components/parts.js';
import {useEditForm, sourceOf} from '../../components/edit-form.js';
import {mask} from '../../components/merge.js';
import {providerOf, SecretField} from './providers.js';

const overlaps = [
  ['0', 'Now'],
  ['1', 'In 1 hour'],
  ['24', 'In 24 hours'],
  ['168', 'In 7 days'],
];

// This time has passed for the node too, even if the browser's clock is ahead.
const longAgo = '2000-01-01T00:00:00Z';

const expiryIn = hours => ({
  previous_secret_expires_at: hours > 0 ? new Date(Date.now() + hours * 3600e3).toISOString() : longAgo,
});

function State({endpoint}) {
  const end = endpoint.previous_secret_expires_at;
  if (!endpoint.secret) return html`<p class="note warn">All events are refused until the secret is set.</p>`;
  if (end) return html`<p class="soft">Both secrets are valid until <${Time} exact at=${end}/>.</p>`;
  return html`<p class="soft">The secret is stored encrypted and never shown.</p>`;
}

export function EndpointSecret({endpoint, save}) {
  const [isOpen, setIsOpen] = useState(false);
  const title = endpoint.secret ? 'Change secret' : 'Set secret';

  const actions = () => html`<div class="row">
    <button class=${endpoint.secret ? '' : 'main'} onClick=${() => setIsOpen(true)}>${title} …</button>
    ${
      endpoint.previous_secret_expires_at &&
      html`<${ActionButton} action=${() => save(expiryIn(0))} success="Old secret retired">Retire the old secret now</>`
    }</div>`;

  return html`<${Panel} title="Secret">
    <div class="stack"><${State} endpoint=${endpoint}/>${hasRole('manage') && actions()}</div>
    ${isOpen && html`<${Change} title=${title} endpoint=${endpoint} save=${save} onClose=${() => setIsOpen(false)}/>`}
  </>`;
}

function Change({title, endpoint, save, onClose}) {
  const submit = async ({secret, hours}, _, options) => {
    if (secret === mask) return onClose(); // the user keeps the secret that someone else has set

    requireFields({secret}, {secret: 'Enter the secret.'});
    await save({secret, ...expiryIn(+hours)}, options);

    onClose();
    toast('Secret saved');
  };
  const formOf = stored => ({secret: stored.secret ? mask : '', hours: '24'});
  const source = sourceOf('/api/inbound/' + endpoint.id, endpoint, formOf);
  const form = useEditForm({...source, values: formOf({})}, submit);

  const older = endpoint.previous_secret_expires_at ? ' The secret before it is retired now.' : '';
  const overlap = () => html`<${Field} label="Retire the current secret"
      hint=${'Until then, the provider may use it or the new one.' + older}>
    <${Select} value=${form.values.hours} options=${overlaps} onChange=${hours => form.change({hours})}/></>`;

  return html`<${Modal} title=${title} onClose=${onClose}>
    ${form.conflictDialog}
    <form class="stack" novalidate onSubmit=${form.onSubmit}>
      <${SecretField} form=${form} label="New secret" hint=${providerOf(endpoint.provider).secretHint}/>
      ${endpoint.secret && overlap()}
      ${form.error && html`<${ErrorNote} error=${form.error}/>`}
      <div class="row"><${SubmitButton} form=${form}>Save secret</></div></form></>`;
}
