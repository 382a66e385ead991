// The settings of the tenant: its portal, its rules for customers, its default retries, and its requests' headers.
import {html, useState, useApi, currentTenant, hasRole} from '../../kit.js';
import {Panel, Loaded, Field, Checkbox, Warnings, toast} from '../../components/parts.js';
import {confirmedRequest} from '../../components/ask-first.js';
import {
  LinesField,
  NumberField,
  RetrySchedule,
  splitLines,
  parsePlugins,
  pluginsForm,
} from '../webhook-settings/settings-fields.js';
import {PluginChain} from '../webhook-settings/settings-plugins.js';
import {useEditForm, sourceOf} from '../../components/edit-form.js';
import {AdditionalSignature, signatureForm, parseSignature} from '../webhook-settings/settings-signature.js';
import {SaveBar} from '../webhook-settings/settings-form.js';

// The form's values have the names that the API's errors use.
const formOf = ({portal, customers, max_retries, retry, user_agent, header_prefix, signature}) => ({
  'portal.name': portal.name ?? '',
  'portal.logo': portal.logo ?? '',
  'portal.color': portal.color ?? '',
  'portal.origins': portal.origins.join('\n'),
  'customers.max_webhooks': customers.max_webhooks,
  'customers.rate_limit.per_second': customers.rate_limit?.per_second ?? '',
  'customers.rate_limit.burst': customers.rate_limit?.burst ?? '',
  'customers.filter': customers.filter ?? '',
  'customers.plugins': pluginsForm(customers.plugins),
  ...{max_retries, retry, user_agent, header_prefix},
  signature: signatureForm(signature),
});

// parseForm returns the values as the API expects them, by their paths.
function parseForm(values) {
  const {
    'customers.rate_limit.per_second': rate,
    'customers.rate_limit.burst': burst,
    retry,
    ...rest
  } = values;
  return {
    ...rest,
    'portal.origins': splitLines(values['portal.origins']),
    'customers.max_webhooks': +values['customers.max_webhooks'],
    'customers.rate_limit': rate === '' ? null : {per_second: +rate, ...(burst !== '' && {burst: +burst})},
    'customers.plugins': parsePlugins(values['customers.plugins'], 'customers.plugins'),
    signature: parseSignature(values.signature),
    max_retries: retry && +values.max_retries,
    retry: retry && Object.fromEntries(Object.entries(retry).map(([name, value]) => [name, +value])),
  };
}

// changesOf returns a request body with the changed settings only, so that saving doesn't undo somebody else's change.
function changesOf(initial, values) {
  const before = parseForm(initial),
    body = {};
  for (const [path, value] of Object.entries(parseForm(values))) {
    if (JSON.stringify(value) === JSON.stringify(before[path])) continue;
    const [name, member] = path.split('.');
    body[name] = member ? {...body[name], [member]: value} : value;
  }
  return body;
}

const TextField = ({form, name, label, hint, ...rest}) => html`
  <${Field} label=${label} hint=${hint} error=${form.errorOf(name)}><input ...${rest} ...${form.input(name)}/></>`;

const Portal = ({form}) => html`<${Panel} title="Customer portal"><div class="stack">
  <div class="two">
    <${TextField} form=${form} name="portal.name" label="Name" hint="Your company or product, as customers know it."/>
    <${TextField} form=${form} name="portal.color" label="Color" placeholder="#0055cc" hint="For buttons and links."/>
  </div>
  <${TextField} form=${form} name="portal.logo" label="Logo" type="url" hint="The https URL of an image."/>
  <${LinesField} form=${form} name="portal.origins" label="Origins"
    hint="Sites that may show the portal in a frame, one per line: https://app.example.com or https://*.example.com."/>
</div></>`;

const CustomerLimits = ({form}) => html`<${Panel} title="Limits for customers"><div class="two">
  <${NumberField} form=${form} name="customers.max_webhooks" label="Webhooks per customer" min="1" max="10000"
    hint="How many a customer can create in the portal."/>
  <${NumberField} form=${form} name="customers.rate_limit.per_second" label="Rate limit (requests per second)"
    min="0.001" max="10000" step="any" hint="For each webhook that a customer creates. Leave empty for no limit."/>
  <${NumberField} form=${form} name="customers.rate_limit.burst" label="Burst" min="1" max="10000"
    disabled=${form.values['customers.rate_limit.per_second'] === ''}
    hint="Requests allowed at once before the rate limit applies."/>
</div></>`;

const CustomerFilter = ({form}) => html`<${Panel} title="Filter for all customers">
  <${TextField} form=${form} name="customers.filter" label="Filter" placeholder="!has(data.internal)"
    hint="Customers’ webhooks get only the events for which this expression is true."/></>`;

const CustomerPlugins = ({form}) =>
  html`<${PluginChain} w=${{}} form=${form} name="customers.plugins" title="Plugins for all customers">
    <p class="soft">These run first. Customers choose the hosts, so these plugins must send no secret.</p></>`;

function DefaultRetries({form}) {
  const current = useApi('/api/retry-presets').data?.[0];
  const toggle = isOwn =>
    form.change({max_retries: isOwn ? current.max_retries : null, retry: isOwn ? current.retry : null});
  return html`<${Panel} title="Default retries"><div class="stack">
    <p class="soft">New webhooks start with this schedule. Existing webhooks keep theirs.</p>
    <${Checkbox} checked=${!!form.values.retry} disabled=${!current} onChange=${toggle}>
      Use a schedule of this tenant instead of the node’s</>
    ${form.values.retry && html`<${RetrySchedule} form=${form}/>`}
  </div></>`;
}

const Requests = ({form}) => html`<${Panel} title="Requests to receivers"><div class="two">
  <${TextField} form=${form} name="user_agent" label="User-Agent" hint="Leave empty for the default."/>
  <${TextField} form=${form} name="header_prefix" label="Header prefix"
    hint="As in X-Webhook-Signature. Receivers that read the old names stop working when you change it."/>
</div></>`;

const Signature = ({form}) => html`<${Panel} title="Signature"><div class="stack">
  <p class="soft">Applies to all webhooks that have no additional signature of their own.</p>
  <${AdditionalSignature} form=${form} ofTenant/>
</div></>`;

const sections = [
  Portal,
  CustomerLimits,
  CustomerFilter,
  CustomerPlugins,
  DefaultRetries,
  Requests,
  Signature,
];

function SettingsForm({settings, onSave}) {
  const [warnings, setWarnings] = useState();
  const save = async (values, stored, options) => {
    const saved = await confirmedRequest('PATCH', '/api/settings', changesOf(stored, values), options);
    setWarnings(saved.warnings);
    onSave(saved.data);
    toast('Saved');
  };
  const form = useEditForm(sourceOf('/api/settings', settings, formOf), save, {
    draft: 'the settings of the tenant',
  });
  return html`<div><form id="settings" novalidate onSubmit=${form.onSubmit}>
      <fieldset class="stack" disabled=${!hasRole('manage')}>
        ${sections.map(Section => html`<${Section} form=${form}/>`)}
      </fieldset></form>
    ${(form.isChanged || form.error) && html`<${SaveBar} form=${form}/>`}
    ${!form.isChanged && warnings?.length > 0 && html`<div class="bar"><${Warnings} all=${warnings}/></div>`}</div>`;
}

export function TenantSettings() {
  const settings = useApi('/api/settings');
  return html`<div class="page">
    <div class="head"><div class="grow"><h1>Tenant settings</h1>
      <p class="sub">What applies to all webhooks and customers of <b>${currentTenant()}</b>.
        ${!hasRole('manage') && ' Changing it needs a key with the role Manage.'}</p></div></div>
    <${Loaded} of=${settings}>${data => html`<${SettingsForm} settings=${data} onSave=${settings.replace}/>`}</>
  </div>`;
}
