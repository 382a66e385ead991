// The tenants page, for admins: find, create and delete tenants.
import {html, useState, apiRequest, useList, useDebounced, useParams, query, navigate} from '../../kit.js';
import {useApi, currentTenant, Link, Time} from '../../kit.js';
import {
  NoMatches,
  Loaded,
  Modal,
  Field,
  ErrorNote,
  ActionButton,
  SubmitButton,
} from '../../components/parts.js';
import {useForm, requireFields, toast} from '../../components/parts.js';
import {LostDeliveries} from '../webhook-settings/delete-webhook.js';
import {Table} from '../../lists/table.js';

const heads = html`<th>Tenant</th><th class="hide">Created</th><th><span class="unseen">Actions</span></th>`;

export function Tenants() {
  const [params, setParams] = useParams();
  const list = useList('/api/tenants' + query({text: useDebounced(params.q)?.trim()}));
  const [isCreating, setCreating] = useState(false),
    [doomed, setDoomed] = useState('');
  const onClose = () => {
    setCreating(false);
    setDoomed('');
    list.reload();
    dispatchEvent(new Event('tenantschanged'));
  };
  const row = ({name, created_at}) => html`<tr key=${name}>
    <td><${Link} class="name wrap" href=${'/webhooks' + query({tenant: name})}>${name}</>
      ${name === currentTenant() && html` <span class="tag">current</span>`}</td>
    <td class="hide"><${Time} at=${created_at}/></td>
    <td class="num"><${Link} class="button mini" href=${'/webhooks/settings' + query({tenant: name})}>Settings</>
      ${' '}<button class="mini danger" disabled=${name === 'default'} onClick=${() => setDoomed(name)}>Delete</button>
    </td></tr>`;
  return html`<div class="page">
    <div class="head">
      <div class="grow"><h1>Tenants</h1>
        <p class="sub">Each has its own webhooks, events, plugins and keys, and sees nothing of the others.</p></div>
      <button class="main" onClick=${() => setCreating(true)}>Create Tenant</button>
    </div>
    <div class="filters"><input type="search" aria-label="Search tenants" placeholder="Search by name" maxlength="63"
      value=${params.q || ''} onInput=${e => setParams({q: e.target.value})}/></div>
    <${Loaded} of=${list}>${() =>
      list.rows.length > 0
        ? html`<${Table} list=${list} row=${row} heads=${heads}/>`
        : html`<${NoMatches} what="tenants" onClear=${() => setParams({q: ''})}/>`}</>
    ${isCreating && html`<${CreateTenant} onClose=${onClose}/>`}
    ${doomed && html`<${DeleteTenant} name=${doomed} onClose=${onClose}/>`}
  </div>`;
}

function CreateTenant({onClose}) {
  const form = useForm({name: ''}, async ({name}) => {
    requireFields({name}, {name: 'Enter a name.'});
    await apiRequest('POST', '/api/tenants', {name: name.trim()});
    onClose();
    toast('Tenant created');
  });
  return html`<${Modal} title="Create Tenant" onClose=${onClose}>
    <form class="stack" novalidate onSubmit=${form.onSubmit}>
      <${Field} label="Name" error=${form.errorOf('name')}
        hint="Lower-case letters, digits, - and _. It can’t be changed later."><input ...${form.input('name')}/></>
      ${form.error && html`<${ErrorNote} error=${form.error}/>`}
      <div class="row"><${SubmitButton} form=${form}>Create Tenant</></div></form></>`;
}

function DeleteTenant({name, onClose}) {
  const [typed, setTyped] = useState('');
  const stats = useApi('/api/stats' + query({tenant: name}));
  const remove = async () => {
    // The request is sent in the default tenant, so that it can be repeated when the current one is half deleted.
    await apiRequest('DELETE', `/api/tenants/${name}?tenant=default`);
    if (name === currentTenant()) navigate('/webhooks/tenants?tenant=default');
    else onClose();
  };
  return html`<${Modal} title="Delete this tenant?" onClose=${onClose}>
    <p>This deletes <b class="wrap">${name}</b> with its webhooks, event types, plugins, settings, API keys and portal
      links. Its events can no longer be read or sent. This can’t be undone.</p>
    <${Loaded} of=${stats}>${({backlog}) => html`<${LostDeliveries} waiting=${backlog.pending}/>`}</>
    <${Field} label="Type the name to confirm">
      <input value=${typed} onInput=${e => setTyped(e.target.value)} autocomplete="off"/></>
    <div class="row"><${ActionButton} class="danger" disabled=${typed !== name} action=${remove}
      success="Tenant deleted">Delete tenant</></div></>`;
}
