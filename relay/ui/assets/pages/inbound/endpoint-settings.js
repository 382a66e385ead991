// The settings of an inbound endpoint: how requests are verified, and how they become events.
import {html, hasRole} from '../../kit.js';
import {Panel, Field, Select, toast} from '../../components/parts.js';
import {useEditForm, sourceOf} from '../../components/edit-form.js';
import {basePath} from '../../frame/base-path.js';
import {SaveBar} from '../webhook-settings/settings-form.js';
import {ProviderField} from './providers.js';
import {PluginPanel, parsePlugin, pluginValues} from './endpoint-plugin.js';
import {RequestTrial} from './request-trial.js';

const methods = [
  ['token', 'Sends the secret as a token'],
  ['signature', 'Signs its requests'],
];

const sampleSignature = {
  headers: {'X-Signature': 'sha256={signature}'},
  content: '{body}',
  algorithm: 'hmac-sha256',
  encoding: 'hex',
};

const expressions = ['topic', 'event_id', 'ordering_key', 'event_time'];

const formOf = endpoint => ({
  provider: endpoint.provider,
  method: endpoint.signature ? 'signature' : 'token',
  signature: JSON.stringify(endpoint.signature || sampleSignature, null, 2),
  token_header: endpoint.token_header ?? '',
  ...Object.fromEntries(expressions.map(name => [name, endpoint[name] ?? ''])),
  ...pluginValues(endpoint.plugin),
});

// methodOf returns token or signature, or '' if the provider decides.
const methodOf = values => (values.provider === 'custom' ? values.method : '');
const orNull = text => text.trim() || null;

function parseSignature(text) {
  try {
    return JSON.parse(text);
  } catch {
    throw {field: 'signature', message: 'The signature must be a JSON object.'};
  }
}

const parseForm = values => ({
  provider: values.provider,
  signature: methodOf(values) === 'signature' ? parseSignature(values.signature) : null,
  token_header: methodOf(values) === 'token' ? orNull(values.token_header) : null,
  ...Object.fromEntries(expressions.map(name => [name, orNull(values[name])])),
  plugin: parsePlugin(values),
});

function changesOf(initial, values) {
  const before = parseForm(initial);
  const isChanged = ([name, value]) => JSON.stringify(value) !== JSON.stringify(before[name]);
  return Object.fromEntries(Object.entries(parseForm(values)).filter(isChanged));
}

const TextField = ({form, name, label, hint, placeholder}) => html`
  <${Field} label=${label} hint=${hint} error=${form.errorOf(name)}>
    <input spellcheck=${false} autocapitalize="none" placeholder=${placeholder} ...${form.input(name)}/></>`;

function Verification({form}) {
  const method = methodOf(form.values);
  const choice = () => html`<${Field} label="The sender">
    <${Select} value=${method} options=${methods} onChange=${chosen => form.change({method: chosen})}/></>`;
  const token = () => html`<${TextField} form=${form} name="token_header" label="Header with the token"
    placeholder="Authorization" hint="Leave empty to accept Authorization, or ?token= in the URL."/>`;
  const signature = () => html`<${Field} label="Signature (JSON)" error=${form.errorOf('signature')}
      hint=${html`<a href=${basePath + '/docs/moving#keeping-existing-signatures'}>Templates and presets</a>`}>
    <textarea class="high" spellcheck=${false} ...${form.input('signature')}/></>`;

  return html`<${Panel} title="Verification"><div class="stack">
    <div class="two"><${ProviderField} form=${form}/>${method && choice()}</div>
    ${method === 'token' && token()}${method === 'signature' && signature()}
  </div></>`;
}

const Expressions = ({form}) => html`<${Panel} title="Expressions"><div class="stack">
  <p class="soft">Optional CEL expressions, which can read the request’s <code>headers</code> and <code>body</code>.
    ${' '}<a href=${basePath + '/docs/inbound#the-event'}>How inbound endpoints work</a></p>
  <div class="two">
    <${TextField} form=${form} name="topic" label="Topic" placeholder="The provider’s topic"
      hint="The event type after the endpoint’s name. For example: headers['x-topic']"/>
    <${TextField} form=${form} name="event_id" label="Event ID" placeholder="The provider’s ID"
      hint="A request with the same topic, ID and data is a duplicate. For example: body.event_id"/>
    <${TextField} form=${form} name="ordering_key" label="Ordering key" placeholder="The provider’s key, if any"
      hint="Ordered webhooks get the events of a key in the order of arrival. For example: body.id"/>
    <${TextField} form=${form} name="event_time" label="Event time" placeholder="The shop’s time, if any"
      hint="The event’s created_at. Without a zone, it counts as UTC. For example: body.updated_at"/>
  </div></div></>`;

// PluginTest tries the plugin and config in the form, also before they are saved.
const PluginTest = ({endpoint, values}) => html`<div class="two panes">
  <${RequestTrial} inbound=${endpoint} plugin=${values.plugin} config=${values.config}/></div>`;

export function EndpointSettings({endpoint, save}) {
  const submit = async (values, stored, options) => {
    await save(changesOf(stored, values), options);
    toast('Saved');
  };
  const source = sourceOf('/api/inbound/' + endpoint.id, endpoint, formOf);
  const form = useEditForm(source, submit, {draft: 'settings of ' + endpoint.id});
  const canTest = form.values.plugin && hasRole('manage');

  return html`<div><div class="stack"><form id="settings" novalidate onSubmit=${form.onSubmit}>
      <fieldset class="stack" disabled=${!hasRole('manage')}>
        <${Verification} form=${form}/><${Expressions} form=${form}/>
        <${PluginPanel} endpoint=${endpoint} form=${form}/></fieldset></form>
      ${canTest && html`<${PluginTest} endpoint=${endpoint} values=${form.values}/>`}</div>
    ${(form.isChanged || form.error) && html`<${SaveBar} form=${form}/>`}</div>`;
}
