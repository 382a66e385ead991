// A customer's links to the portal: list, create and revoke them.
import {html, useState, apiRequest, useList, query, session, Link, Time} from '../../kit.js';
import {
  Panel,
  Loaded,
  Modal,
  Field,
  Select,
  ErrorNote,
  ActionButton,
  SubmitButton,
  CopyButton,
} from '../../components/parts.js';
import {useForm, requireFields} from '../../components/parts.js';
import {Table} from '../../lists/table.js';

const heads = html`<th>Created</th><th class="hide">Last used</th><th>Expires</th>
  <th><span class="unseen">Actions</span></th>`;

/** @param {{customer: string}} props */
export function PortalLinks({customer}) {
  const list = useList('/api/portal-links' + query({customer}));
  const [isCreating, setCreating] = useState(false);
  const revoke = link => apiRequest('DELETE', '/api/portal-links/' + link.id).then(list.reload);
  const row = link => html`<tr key=${link.id}>
    <td><${Time} at=${link.created_at}/></td>
    <td class="hide"><${Time} at=${link.last_used_at}/></td>
    <td><${Time} exact at=${link.expires_at}/></td>
    <td class="num"><${ActionButton} class="mini danger" action=${() => revoke(link)} success="Link revoked">
      Revoke</></td></tr>`;
  const actions = html`<button class="mini" onClick=${() => setCreating(true)}>Create Portal Link</button>`;
  return html`<${Loaded} of=${list}>${() =>
    list.rows.length > 0
      ? html`<${Table} title="Portal links" actions=${actions} list=${list} row=${row} heads=${heads}/>`
      : html`<${Panel} title="Portal links" actions=${actions}>
        <p class="soft">No link is valid. With a link, the customer manages its own webhooks.</p></>`}</>
    ${
      isCreating &&
      html`<${CreatePortalLink} customer=${customer} onCreate=${list.reload} onClose=${() => setCreating(false)}/>`
    }`;
}

// In hours. The longest stays below the limit of 30 days, because this computer's clock may be ahead of the node's.
const lifetimes = [
  ['1', '1 hour'],
  ['24', '1 day'],
  ['168', '1 week'],
  ['672', '4 weeks'],
];

/**
 * CreatePortalLink is the dialog that creates a link and shows it. Without a customer, it asks for one.
 * @param {{customer?: string, onCreate: () => void, onClose: () => void}} props
 */
export function CreatePortalLink({customer = '', onCreate, onClose}) {
  const [link, setLink] = useState();
  const form = useForm({customer, hours: '24'}, async ({customer, hours}) => {
    requireFields({customer}, {customer: 'Enter your ID of the customer.'});
    const expires_at = new Date(Date.now() + +hours * 3600e3).toISOString();
    setLink((await apiRequest('POST', '/api/portal-links', {customer: customer.trim(), expires_at})).data);
    onCreate();
  });
  if (link)
    return html`<${Modal} key="link" title="The portal link" confirm="I have saved it" onClose=${onClose}>
      <p>Copy it now – you won’t see it again. Anyone who has it can change the webhooks of
        ${' '}<b class="wrap">${link.customer}</b>.</p>
      <div class="row"><code class="tag wrap">${link.url}</code>
        <${CopyButton} text=${link.url} label="Copy link"/></div>
    </>`;
  if (session.open)
    return html`<${Modal} title="Create Portal Link" onClose=${onClose}>
      <p>Portal links need a node that asks for keys. Create an admin key first.</p>
      <div class="row"><${Link} class="button main" href="/webhooks/keys">Open API keys</></div></>`;
  return html`<${Modal} title="Create Portal Link" onClose=${onClose}>
    <form class="stack" novalidate onSubmit=${form.onSubmit}>
      <${Field} label="Customer" error=${form.errorOf('customer')} hint="Your ID of the customer, as in its events.">
        <input readonly=${!!customer} ...${form.input('customer')}/></>
      <${Field} label="Valid for" error=${form.errorOf('expires_at')}>
        <${Select} value=${form.values.hours} options=${lifetimes} onChange=${hours => form.change({hours})}/></>
      ${form.error && html`<${ErrorNote} error=${form.error}/>`}
      <div class="row"><${SubmitButton} form=${form}>Create Portal Link</></div></form></>`;
}
