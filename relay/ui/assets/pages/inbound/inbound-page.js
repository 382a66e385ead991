// The page of an inbound endpoint: its URL, last requests, secret and settings.
import {html, useState, useApi, useInterval, apiRequest, hasRole, navigate, query, Link} from '../../kit.js';
import {Panel, Loaded, Modal, Field, Warnings, ActionButton, CopyButton} from '../../components/parts.js';
import {basePath} from '../../frame/base-path.js';
import {providerOf, suggestedEvents} from './providers.js';
import {LastRequests} from './requests.js';
import {EndpointSecret} from './endpoint-secret.js';
import {EndpointSettings} from './endpoint-settings.js';
import {useTrialQuestion} from './endpoint-plugin.js';
import {KeptPage, KeptRequests} from './kept-requests.js';
import {WooCommerceRetries} from './woocommerce.js';

/** @param {{name: string, section?: string}} props the section "kept" is the list of kept requests */
export function InboundPage({name, section}) {
  const loaded = useApi('/api/inbound/' + encodeURIComponent(name));
  useInterval(15000, loaded.reload);

  if (section === 'kept') return html`<${KeptPage} name=${name} loaded=${loaded}/>`;

  return html`<div class="page">
    <${Head} name=${name} endpoint=${loaded.data}/>
    <${Loaded} of=${loaded}>${endpoint => html`
      <${KeptRequests} endpoint=${endpoint} onChange=${loaded.reload}/>
      <${Panels} endpoint=${endpoint} onSave=${loaded.replace}/>`}</>
  </div>`;
}

function Head({name, endpoint}) {
  const events = endpoint?.name + '.*';
  const summary = () => html`<p class="sub">
    ${providerOf(endpoint.provider).label} · publishes <code>${events}</code></p>`;
  const subscribe = () => html`<${Link} class="button main"
    href=${'/webhooks/create' + query({events: suggestedEvents(endpoint)})}>Create Webhook</>`;

  return html`<div class="head">
    <div class="grow"><p class="crumbs"><${Link} href="/webhooks/inbound">Inbound</> /</p>
      <h1>${endpoint?.name || name}</h1>${endpoint && summary()}</div>
    ${endpoint && hasRole('manage') && subscribe()}</div>`;
}

function Panels({endpoint, onSave}) {
  const [warnings, setWarnings] = useState(history.state?.warnings); // at first those of the creation
  const [change, question] = useTrialQuestion();
  const save = async (changes, options) => {
    const saved = await change(endpoint, changes, options);
    history.replaceState({...history.state, warnings: undefined}, '');
    setWarnings(saved.warnings);
    onSave(saved.data);
  };

  // EndpointSecret has its own warning.
  const shownWarnings = warnings?.filter(({code}) => code !== 'secret_missing');
  return html`<${Warnings} all=${shownWarnings}/>${question}
    ${history.state?.isNew && html`<${NextStep}/>`}
    <div class="two">
      <${Address} endpoint=${endpoint}/>
      <${EndpointSecret} endpoint=${endpoint} save=${save}/>
    </div>
    ${endpoint.provider === 'woocommerce' && html`<${WooCommerceRetries}/>`}
    <${LastRequests} endpoint=${endpoint}/>
    <${EndpointSettings} endpoint=${endpoint} save=${save}/>
    ${hasRole('manage') && html`<${Delete} endpoint=${endpoint}/>`}`;
}

const NextStep =
  () => html`<p class="note">Next, choose <b>Create Webhook</b> to say where the events go. Then enter
  the URL at the provider. A webhook starts with the events that arrive after it is created.</p>`;

const loopbackUrl = /^https?:\/\/(localhost|127\.[\d.]+|\[::1\])[:/]/;

const Address = ({endpoint}) => html`<${Panel} title="URL"><div class="stack">
  <p class="soft">${providerOf(endpoint.provider).urlHint}</p>
  <div class="row"><code class="tag" data-url>${endpoint.url}</code>
    <${CopyButton} text=${endpoint.url} label="Copy URL"/></div>
  ${
    loopbackUrl.test(endpoint.url) &&
    html`<p class="soft small">Only this machine can reach the URL. A hosted provider needs a
      ${' '}<a href=${basePath + '/docs/inbound#make-it-public'}>public address</a>.</p>`
  }</div></>`;

function Delete({endpoint}) {
  const [isOpen, setIsOpen] = useState(false);
  const [name, setName] = useState('');
  const remove = async () => {
    await apiRequest('DELETE', '/api/inbound/' + endpoint.id);
    navigate('/webhooks/inbound');
  };

  const dialog = () => html`<${Modal} title="Delete this endpoint?" onClose=${() => setIsOpen(false)}>
    <p>A new endpoint of the same name gets another URL. Type <b class="wrap">${endpoint.name}</b> to confirm.</p>
    <${Field} label="Name"><input value=${name} onInput=${e => setName(e.target.value)} autocomplete="off"/></>
    <div class="row"><${ActionButton} class="danger" disabled=${name !== endpoint.name} action=${remove}
      success="Endpoint deleted">Delete endpoint</></div></>`;

  const keepsRequests = endpoint.kept_requests > 0;
  const hint = keepsRequests
    ? 'First retry or erase the kept requests, because they would be lost.'
    : 'The URL stops working permanently. Events, event types and webhooks stay.';

  return html`<${Panel} title="Delete"><div class="row spread">
      <p class="soft">${hint}</p>
      <button class="danger" disabled=${keepsRequests}
        onClick=${() => setIsOpen(true)}>Delete endpoint …</button></div></>
    ${isOpen && dialog()}`;
}
