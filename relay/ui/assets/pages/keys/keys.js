// The API keys page: list, create and revoke keys.
import {
  html,
  useState,
  useRef,
  apiRequest,
  useApi,
  useList,
  session,
  currentTenant,
  Text,
  Time,
} from '../../kit.js';
import {
  Panel,
  Empty,
  Loaded,
  Modal,
  Field,
  Select,
  ErrorNote,
  ActionButton,
  SubmitButton,
  useForm,
  requireFields,
  CopyButton,
} from '../../components/parts.js';
import {Expiries, useExpiries} from '../../components/expiries.js';
import {Table} from '../../lists/table.js';

const roles = [
  ['send', 'Send – publish events, nothing else'],
  ['read', 'Read – view everything, change nothing'],
  ['support', 'Support – view everything, and resend'],
  ['manage', 'Manage – also change webhooks and plugins'],
  ['monitor', 'Monitor – metrics and cluster state, nothing else'],
  ['admin', 'Admin – everything, in every tenant'],
];
// Keys with these roles belong to no tenant.
const ofCluster = role => role === 'admin' || role === 'monitor';
const heads = html`<th>Key</th><th>Role</th><th>Tenant</th><th class="hide">Created</th><th class="hide">Last used</th>
  <th class="hide">Expires</th><th><span class="skip">Actions</span></th>`;

export function Keys() {
  const list = useList('/api/keys'),
    [creating, setCreating] = useState(false),
    [revoked, setRevoked] = useState();
  const expiries = useExpiries();
  const row = key => html`<tr key=${key.id}>
    <td><b><${Text}>${key.name}</></b><div class="soft small mono">${key.prefix}…</div></td>
    <td><span class="tag">${key.role}</span></td>
    <td>${key.store ?? html`<span class="soft">All tenants</span>`}</td>
    <td class="hide"><${Time} at=${key.created_at}/></td>
    <td class="hide"><${Time} at=${key.last_used_at}/></td>
    <td class="hide"><${Time} at=${key.expires_at}/></td>
    <td class="num"><button class="mini danger" onClick=${() => setRevoked(key)}>Revoke</button></td></tr>`;
  const empty = () =>
    html`<${Panel}><${Empty} title="No keys yet"><p>${
      session.open
        ? 'No key is needed on this machine yet. After you create the first key, everyone needs one, and ' +
          'webhooks no longer reach receivers on this machine.'
        : 'You signed in with the key from the admin key file.'
    }</p></></>`;
  return html`<div class="page">
    <div class="head">
      <div class="grow"><h1>API keys</h1>
        <p class="sub">API keys and what they may do. A key is shown only once.</p></div>
      <button class="main" onClick=${() => setCreating(true)}>Create Key</button>
    </div>
    <${Expiries} all=${expiries.all.filter(e => e.kind === 'api_key')} hasLinks=${false}/>
    <${Loaded} of=${list}>${() =>
      list.rows.length > 0 ? html`<${Table} list=${list} row=${row} heads=${heads}/>` : empty()}</>
    ${
      creating &&
      html`<${Create} onClose=${() => {
        setCreating(false);
        list.reload();
      }}/>`
    }
    ${
      revoked &&
      html`<${Revoke} apiKey=${revoked} onClose=${() => {
        setRevoked();
        expiries.reload();
        list.reload();
      }}/>`
    }
  </div>`;
}

function Revoke({apiKey, onClose}) {
  const revoke = async () => {
    await apiRequest('DELETE', '/api/keys/' + apiKey.id);
    onClose();
  };
  return html`<${Modal} title="Revoke this key?" onClose=${onClose}>
    <p>Requests with <b><${Text}>${apiKey.name}</></b> will be rejected from now on.</p>
    <div class="row"><${ActionButton} class="danger" success="Key revoked" action=${revoke}>Revoke key</></div></>`;
}

function Create({onClose}) {
  const isFirst = useRef(session.open).current;
  const [created, setCreated] = useState();
  if (created) return html`<${NewKey} apiKey=${created} isFirst=${isFirst} onClose=${onClose}/>`;
  return html`<${CreateForm} isFirst=${isFirst} onCreate=${setCreated} onClose=${onClose}/>`;
}

function CreateForm({isFirst, onCreate, onClose}) {
  const tenants = useApi('/api/tenants', {allPages: true});
  const create = async ({name, role, tenant, expires}) => {
    requireFields({name}, {name: 'Enter a name.'});
    const expiry = expires && {expires_at: new Date(expires).toISOString()};
    const {data} = await apiRequest('POST', '/api/keys', {
      name,
      role,
      ...(!ofCluster(role) && {tenant}),
      ...expiry,
    });
    if (isFirst) await signInWith(data.key);
    onCreate(data);
  };
  const blank = {name: '', role: isFirst ? 'admin' : 'send', tenant: currentTenant(), expires: ''};
  const form = useForm(blank, create);
  const {values, change, input, errorOf} = form;
  return html`<${Modal} title="Create Key" onClose=${onClose}>
    <form class="stack" novalidate onSubmit=${form.onSubmit}>
      ${
        isFirst &&
        html`<p class="note warn">
        After you create this first key, everyone needs a key to use edgerelay.</p>`
      }
      <${Field} label="Name" error=${errorOf('name')} hint="Who or what will use this key?">
        <input ...${input('name')}/></>
      <${Field} label="Role" error=${errorOf('role')}>
        <${Select} value=${values.role} onChange=${role => change({role})} options=${roles}/></>
      ${
        !ofCluster(values.role) &&
        html`<${Field} label="Tenant" error=${errorOf('tenant')}>
          <${Select} value=${values.tenant} onChange=${tenant => change({tenant})}
            options=${(tenants.data || [{name: values.tenant}]).map(s => [s.name, s.name])}/></>`
      }
      <${Field} label="Expires (optional)" error=${errorOf('expires_at')}>
        <input type="datetime-local" ...${input('expires')}/></>
      ${form.error && html`<${ErrorNote} error=${form.error}/>`}
      <div class="row"><${SubmitButton} form=${form}>Create Key</></div></form></>`;
}

// signInWith continues the session after the first key, from which on the API rejects requests without
// one. If that fails, the sign-in form asks for the key.
async function signInWith(key) {
  await apiRequest('POST', '/webhooks/session', {key}).catch(() => {});
  dispatchEvent(new Event('signedin'));
}

const NewKey = ({apiKey, isFirst, onClose}) => html`
  <${Modal} title="Your new key" confirm="I have saved it" onClose=${onClose}>
    <p>Copy this key now – you won’t see it again.</p>
    <div class="row"><code class="tag wrap" data-key>${apiKey.key}</code>
      <${CopyButton} text=${apiKey.key} label="Copy key"/></div>
    ${
      isFirst &&
      html`<p class="note warn">From now on, everyone needs a key. You are signed in with this one. Without it,
        you can’t sign in again.</p>`
    }</>`;
