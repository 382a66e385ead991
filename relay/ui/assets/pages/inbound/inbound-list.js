// The list of inbound endpoints, and the dialog that creates one.
import {html, useParams, useApi, useInterval, apiRequest, hasRole, navigate, Link, Time} from '../../kit.js';
import {
  Panel,
  Empty,
  Loaded,
  Modal,
  Field,
  ErrorNote,
  SubmitButton,
  useForm,
  requireFields,
} from '../../components/parts.js';
import {basePath} from '../../frame/base-path.js';
import {providerOf, ProviderField, SecretField} from './providers.js';
import {Result, Reasons} from './requests.js';
import {KeptCount, pageOf} from './kept-requests.js';
import {PluginFields, parsePlugin, pluginValues} from './endpoint-plugin.js';

function LastRequest({endpoint}) {
  const request = endpoint.last_request;
  if (!endpoint.secret && request?.result !== 'no_secret')
    return html`<span class="badge warn">Needs a secret</span>`;
  if (!request) return html`<span class="soft">None since the node started</span>`;

  return html`<div class="lines">
    <div class="row"><${Result} request=${request}/><${Time} at=${request.at}/></div>
    <${Reasons} request=${request}/></div>`;
}

const Row = ({endpoint}) => html`<tr class="go" onClick=${() => navigate(pageOf(endpoint))}>
  <td><${Link} class="name" href=${pageOf(endpoint)} onClick=${e => e.stopPropagation()}>${endpoint.name}</>
    ${endpoint.kept_requests > 0 && html`<p><${KeptCount} endpoint=${endpoint}/></p>`}</td>
  <td class="hide">${providerOf(endpoint.provider).label}
    ${endpoint.plugin && html`<p class="soft small wrap">Plugin: ${endpoint.plugin.name}</p>`}</td>
  <td><${LastRequest} endpoint=${endpoint}/></td></tr>`;

const table = endpoints => html`<${Panel} flush><table class="fixed">
  <thead><tr><th style=${{width: '38%'}}>Endpoint</th><th class="hide" style=${{width: '20%'}}>Provider</th>
    <th>Last request</th></tr></thead>
  <tbody>${endpoints.map(endpoint => html`<${Row} key=${endpoint.id} endpoint=${endpoint}/>`)}</tbody></table></>`;

const none = () => html`<${Panel}><${Empty} title="No inbound endpoints yet">
  <p>An endpoint is a URL that you enter in Shopify, WooCommerce, Stripe, GitHub or another system. Each signed request
    becomes an event, such as <code>shopify.orders.create</code>, which your webhooks deliver with retries.</p>
  <a href=${basePath + '/docs/inbound'}>How inbound endpoints work</a></></>`;

export function InboundList() {
  const endpoints = useApi('/api/inbound', {allPages: true});
  const [params, setParams] = useParams(); // create is the provider with which the dialog opens
  const isCreating = params.create && hasRole('manage');
  const open = () => setParams({create: 'shopify'});
  useInterval(5000, endpoints.reload);

  return html`<div class="page">
    <div class="head">
      <div class="grow"><h1>Inbound</h1>
        <p class="sub">Endpoints that turn the requests of other systems into events</p></div>
      ${hasRole('manage') && html`<button class="main" onClick=${open}>Create Endpoint</button>`}
    </div>
    <${Loaded} of=${endpoints}>${all => (all.length > 0 ? table(all) : none())}</>
    ${isCreating && html`<${Create} first=${params.create} onClose=${() => setParams({create: ''})}/>`}
  </div>`;
}

async function create({provider, name, secret, plugin, config, on_error}) {
  requireFields({name}, {name: 'Enter a name.'});

  const hasSecret = secret && !providerOf(provider).needsUrlFirst;
  const endpoint = {provider, name: name.trim(), secret: hasSecret ? secret : null};
  if (plugin) endpoint.plugin = parsePlugin({plugin, config, on_error});
  const {data, warnings} = await apiRequest('POST', '/api/inbound', endpoint);

  navigate('/webhooks/inbound', true); // Back must not open the dialog again
  navigate(pageOf(data));
  history.replaceState({...history.state, warnings, isNew: true}, ''); // the endpoint's page shows them
}

function Create({first, onClose}) {
  const known = providerOf(first).urlHint ? first : 'custom';
  const form = useForm({provider: known, name: known, secret: '', ...pluginValues(null)}, create);
  const {provider, name} = form.values;
  const {urlHint, secretHint, needsUrlFirst} = providerOf(provider);
  // The name follows the provider until the user changes it.
  const choose = chosen => form.change({provider: chosen, name: name === provider ? chosen : name});

  const secret = needsUrlFirst
    ? html`<p class="note">${secretHint} Enter it on the next page.</p>`
    : html`<${SecretField} form=${form} label="Secret" hint=${secretHint + ' You can also set it later.'}/>`;

  return html`<${Modal} title="Create Endpoint" onClose=${onClose}>
    <form class="stack" novalidate onSubmit=${form.onSubmit}>
      <${ProviderField} form=${form} onChange=${choose} hint=${'The next page shows the URL. ' + urlHint}/>
      <${Field} label="Name" error=${form.errorOf('name')}
        hint="The first word of the endpoint’s event types. It can’t be changed later.">
        <input autocapitalize="none" ...${form.input('name')}/></>
      ${secret}
      <${PluginFields} form=${form}/>
      ${form.error && html`<${ErrorNote} error=${form.error}/>`}
      <div class="row"><${SubmitButton} form=${form}>Create Endpoint</></div></form></>`;
}
