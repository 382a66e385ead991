// The fields of a webhook: their inputs in the sections of its settings, and how the values of the
// inputs become those of the API.
import {html, useState, useEventTypes, apiRequest, Text} from '../../kit.js';
import {Panel, Field, Checkbox, Select, ActionButton, ErrorNote} from '../../components/parts.js';
import {TypePicker} from '../../components/typepicker.js';
import {RetryPlan, RetryPreset} from './retries.js';
import {authForm, parseAuth} from './settings-auth.js';
import {parseJSON} from '../../api/exact-json.js';

const joinLines = list => list.join('\n');
export const splitLines = text =>
  text
    .split('\n')
    .map(line => line.trim())
    .filter(Boolean);

const defaultBatch = {max_events: 100, max_bytes: 102400, max_wait_ms: 1000};

export const formOf = w => ({
  name: w.name,
  url: w.url,
  description: w.description,
  events: w.events,
  is_active: w.is_active,
  timeout_seconds: w.timeout_seconds,
  max_retries: w.max_retries,
  retry: w.retry,
  max_in_flight: w.max_in_flight,
  per_second: w.rate_limit?.per_second ?? '',
  burst: w.rate_limit?.burst ?? '',
  ordered: w.ordered,
  batch: w.batch,
  format: w.format,
  method: w.method,
  success: w.success || '',
  give_up: w.give_up || '',
  auto_replay: w.auto_replay,
  v1a: w.signing.includes('v1a'),
  signature: w.signature,
  filter: w.filter || '',
  headers: joinLines(Object.entries(w.headers).map(([name, value]) => name + ': ' + value)),
  ip_whitelist: joinLines(w.ip_whitelist),
  auth: authForm(w.auth),
  channels: joinLines(w.channels),
  plugins: w.plugins.map(p => ({...p, config: p.config ? JSON.stringify(p.config, null, 2) : ''})),
});

// invalid throws an error like the API's.
const invalid = (field, message) => {
  throw {field, message};
};

function parseHeaders(text) {
  const headers = {};
  for (const line of splitLines(text)) {
    const colon = line.indexOf(':');
    if (colon < 1) invalid('headers', 'Each line must have the form Name: value.');
    headers[line.slice(0, colon).trim()] = line.slice(colon + 1).trim();
  }
  return headers;
}

function parseConfig(text, number) {
  try {
    return text.trim() ? parseJSON(text) : null;
  } catch {
    invalid('plugins', `The config of plugin ${number} isn’t valid JSON.`);
  }
}

// parseBatch leaves out empty limits, so that they get their defaults.
const parseBatch = batch =>
  batch &&
  Object.fromEntries(
    Object.entries(batch).flatMap(([name, value]) => (value === '' ? [] : [[name, +value]])),
  );

// parseForm returns the form's values as the API expects them, or throws an error with a field.
function parseForm(form) {
  const {per_second, burst, v1a, ...rest} = form;
  return {
    ...rest,
    timeout_seconds: +form.timeout_seconds,
    max_retries: +form.max_retries,
    max_in_flight: +form.max_in_flight,
    retry: Object.fromEntries(Object.entries(form.retry).map(([name, value]) => [name, +value])),
    rate_limit: per_second === '' ? null : {per_second: +per_second, ...(burst !== '' && {burst: +burst})},
    batch: parseBatch(form.batch),
    signing: v1a ? ['v1', 'v1a'] : ['v1'],
    filter: form.filter.trim() || null,
    success: form.success.trim() || null,
    give_up: form.give_up.trim() || null,
    headers: parseHeaders(form.headers),
    ip_whitelist: splitLines(form.ip_whitelist),
    auth: parseAuth(form.auth),
    channels: splitLines(form.channels),
    plugins: form.plugins.map((p, i) => ({...p, config: parseConfig(p.config, i + 1)})),
  };
}

// changedFields returns only the fields that differ from the initial form, so that saving doesn't
// undo changes that others made in the meantime.
export function changedFields(initial, current) {
  const before = parseForm(initial),
    after = parseForm(current);
  const isChanged = ([name, value]) => JSON.stringify(value) !== JSON.stringify(before[name]);
  return Object.fromEntries(Object.entries(after).filter(isChanged));
}

export const NumberField = ({form, name, label, min, max, hint, step, disabled, errorName = name}) => html`
  <${Field} label=${label} hint=${hint} error=${form.errorOf(errorName)}>
    <input type="number" min=${min} max=${max} step=${step} disabled=${disabled} ...${form.input(name)}/></>`;

export const LinesField = ({form, name, label, hint}) => html`
  <${Field} label=${label} hint=${hint} error=${form.errorOf(name)}><textarea ...${form.input(name)}/></>`;

const formats = [
  ['json', 'Events as JSON'],
  ['slack', 'Messages for Slack'],
  ['teams', 'Messages for Microsoft Teams'],
  ['text', 'Plain text'],
];

// BodyFormat selects what the receiver gets.
export const BodyFormat = ({value, error, onChange}) => html`<${Field} label="Send" error=${error}>
  <${Select} name="format" value=${value} options=${formats} onChange=${onChange}/></>`;

const methods = ['POST', 'PUT', 'PATCH', 'DELETE'].map(method => [method, method]);

// Request selects the body and the method of a webhook's requests.
export const Request = ({form: {values, change, errorOf}}) => html`<div class="two">
  <${BodyFormat} value=${values.format} error=${errorOf('format')} onChange=${format => change({format})}/>
  <${Field} label="HTTP method" error=${errorOf('method')}>
    <${Select} name="method" value=${values.method} options=${methods} onChange=${method => change({method})}/></>
</div>`;

export function General({form}) {
  const {values, change, input, errorOf} = form;
  return html`<${Panel} id="general" title="General"><div class="stack">
    <div class="two">
      <${Field} label="Name" error=${errorOf('name')}><input ...${input('name')}/></>
      <${Field} label="URL" error=${errorOf('url')}><input type="url" ...${input('url')}/></>
    </div>
    <${Field} label="Description" error=${errorOf('description')}><input ...${input('description')}/></>
    <${Request} form=${form}/>
    <${Checkbox} checked=${values.is_active} onChange=${is_active => change({is_active})}>
      <span>Switched on <span class="soft small">– otherwise the webhook gets no new events</span></span></>
    <div class="two">
      <${LinesField} form=${form} name="headers" label="Custom headers"
        hint="One per line, Name: value. Sent with every request."/>
      <${LinesField} form=${form} name="ip_whitelist" label="IP allowlist"
        hint="One per line, for example 203.0.113.0/24. Leave empty to allow any."/>
    </div>
  </div></>`;
}

// EventTypes selects the events that a webhook receives.
export function EventTypes({form: {values, change, errorOf}}) {
  const [types = [], typesError] = useEventTypes();
  return html`<div class="field">
    ${errorOf('events') && html`<span class="fault" role="alert">${errorOf('events')}</span>`}
    ${
      typesError
        ? html`<${ErrorNote} error=${typesError}/>`
        : html`<${TypePicker} types=${types} selected=${values.events} onChange=${events => change({events})}/>`
    }</div>`;
}

export function Events({w, form}) {
  const {values, change, errorOf} = form;
  return html`<${Panel} id="events" title="Events"><div class="stack">
    <${EventTypes} form=${form}/>
    <${Filter} w=${w} value=${values.filter} error=${errorOf('filter')} onInput=${filter => change({filter})}/>
    <${LinesField} form=${form} name="channels" label="Channels"
      hint="One per line. Only events published to one of these are delivered."/>
  </div></>`;
}

// Filter edits the filter expression, and tests it with a sample event before it is saved.
function Filter({w, value, error, onInput}) {
  const [result, setResult] = useState(),
    [testError, setTestError] = useState();
  const test = async () => {
    setResult();
    setTestError();
    try {
      const path = `/api/webhooks/${w.id}/filter/test`;
      setResult((await apiRequest('POST', path, {filter: value.trim()})).data);
    } catch (error) {
      if (error.field !== 'filter') throw error;
      setTestError(error.message);
    }
  };
  const text =
    result && (result.error || `The ${result.event} sample ${result.matches ? 'matches' : 'doesn’t match'}.`);
  const hint =
    'A CEL expression, for example data.total > 100. Leave empty to receive all subscribed events.';
  return html`<div class="stack tight">
    <${Field} label="Filter" error=${testError || error} hint=${hint}>
      <textarea class="low" value=${value} spellcheck="false" onInput=${e => onInput(e.target.value)}></textarea></>
    <div class="row"><${ActionButton} class="mini" disabled=${!value.trim()} action=${test}>Test filter</>
      <span role="status">${text && html`<${Text}>${text}</>`}</span></div>
  </div>`;
}

const Rule = ({form, name, label, hint}) => html`
  <${Field} label=${label} hint=${hint} error=${form.errorOf(name)}>
    <textarea class="low" spellcheck=${false} ...${form.input(name)}/></>`;

export const Responses = ({form}) => html`<${Panel} id="responses" title="Responses"><div class="stack">
  <p class="soft">Rules are CEL expressions over the response’s <code>status</code>, <code>headers</code>,${' '}
    <code>body</code> (JSON) and <code>text</code>.</p>
  <${Rule} form=${form} name="success" label="Success rule"
    hint="For example status == 200 && body.ok. Leave empty to accept every 2xx status."/>
  <${Rule} form=${form} name="give_up" label="Give-up rule"
    hint="Fails the delivery at once, for example status == 422. Leave empty to retry after every response."/>
</div></>`;

export const AutoReplay = ({form: {values, change}}) => html`
  <${Checkbox} checked=${values.auto_replay} onChange=${auto_replay => change({auto_replay})}>
    Replay failed deliveries after an outage of the receiver</>`;

// RetrySchedule edits max_retries and retry. Its children are more fields.
export function RetrySchedule({form, children}) {
  const {values, change, errorOf} = form;
  const {retry} = values;
  const field = (name, label, attributes) => html`<${Field} label=${label} error=${errorOf('retry.' + name)}>
    <input type="number" min="0" value=${retry[name]}
      onInput=${e => change({retry: {...retry, [name]: e.target.value}})} ...${attributes}/></>`;
  return html`<${RetryPlan} attempts=${+values.max_retries} retry=${retry}/>
    <${RetryPreset} current=${values}
      onChange=${preset => preset && change({max_retries: preset.max_retries, retry: preset.retry})}/>
    <div class="two">
      <${NumberField} form=${form} name="max_retries" label="Maximum attempts" min="1" max="50"/>
      ${children}
      ${field('initial_delay_ms', 'Initial delay (ms)')}
      ${field('max_delay_ms', 'Maximum delay (ms)')}
      ${field('multiplier', 'Backoff multiplier', {min: 1, max: 10, step: 0.1})}
      ${field('jitter', 'Jitter (0–1)', {max: 1, step: 0.05})}
    </div>`;
}

export const Retries = ({form}) => html`<${Panel} id="retries" title="Retries"><div class="stack">
  <${RetrySchedule} form=${form}>
    <${NumberField} form=${form} name="timeout_seconds" label="Timeout (seconds)" min="1" max="120"/></>
  <${AutoReplay} form=${form}/>
</div></>`;

export const Limits = ({form}) => html`<${Panel} id="limits" title="Limits"><div class="stack">
  <div class="two">
    <${NumberField} form=${form} name="max_in_flight" label="Concurrent requests" min="1" max="1000"/>
    <${NumberField} form=${form} name="per_second" errorName="rate_limit.per_second" min="0.001" max="10000" step="any"
      label="Rate limit (requests per second)" hint="Leave empty for no limit."/>
    <${NumberField} form=${form} name="burst" errorName="rate_limit.burst" min="1" max="10000"
      disabled=${form.values.per_second === ''} label="Burst"
      hint="Requests allowed at once before the rate limit applies."/>
    <div class="field"><span class="label">Ordered delivery</span>
      <${Checkbox} checked=${form.values.ordered} onChange=${ordered => form.change({ordered})}>
        One event at a time per ordering key</></div>
  </div>
</div></>`;

export function Batches({w, form: {values, change, errorOf}}) {
  const {batch} = values;
  const field = (name, label, min, max) => html`<${Field} label=${label} error=${errorOf('batch.' + name)}>
    <input type="number" min=${min} max=${max} value=${batch[name]} placeholder=${defaultBatch[name]}
      onInput=${e => change({batch: {...batch, [name]: e.target.value}})}/></>`;
  return html`<${Panel} id="batches" title="Batches"><div class="stack">
    <${Checkbox} checked=${!!batch} onChange=${on => change({batch: on ? w.batch || defaultBatch : null})}>
      <span>Send events in batches <span class="soft small">– the receiver must accept a JSON array</span></span></>
    ${
      batch &&
      html`<div class="two">
      ${field('max_events', 'Maximum events', 1, 1000)}
      ${field('max_bytes', 'Maximum size (bytes)', 1024, 1048576)}
      ${field('max_wait_ms', 'Maximum wait for more events (ms)', 0, 30000)}</div>`
    }
  </div></>`;
}

// The forms of other systems, by preset.
const signaturePresets = [
  ['', 'As in the tenant’s settings'],
  ['none', 'None'],
  ['convoy', 'Convoy'],
  ['github', 'GitHub'],
  ['outpost', 'Outpost'],
  ['shopify', 'Shopify'],
  ['stripe', 'Stripe'],
  ['svix', 'Svix'],
];

export function Signatures({w, form}) {
  const {values, change, errorOf} = form;
  const own = w.signature && !w.signature.preset; // described by its parts, which only the API and the CLI can change
  const choose = preset =>
    change({signature: preset === (w.signature?.preset || 'own') ? w.signature : preset ? {preset} : null});
  return html`<${Panel} id="signatures" title="Signatures"><div class="stack">
    <${Checkbox} checked=${values.v1a} onChange=${v1a => change({v1a})}>Also sign with Ed25519 (v1a)</>
    ${w.public_key && html`<p><span class="soft">Public key</span> <code class="tag wrap">${w.public_key}</code></p>`}
    <${Field} label="Additional signature" error=${errorOf('signature')}
      hint="For receivers that verify the signatures of another system.">
      <${Select} value=${values.signature ? values.signature.preset || 'own' : ''} onChange=${choose}
        options=${own ? [...signaturePresets, ['own', 'Own form']] : signaturePresets}/></>
  </div></>`;
}
