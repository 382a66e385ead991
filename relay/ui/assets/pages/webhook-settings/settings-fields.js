// The fields of a webhook: their inputs in the sections of its settings, and how the values of the
// inputs become those of the API.
import {
  html,
  useState,
  useEventTypes,
  apiRequest,
  duration,
  session,
  Text,
  settingLabels,
} from '../../kit.js';
import {Panel, Fault, Field, Checkbox, Select, ActionButton, Loaded} from '../../components/parts.js';
import {sampleFor} from '../../components/samples.js';
import {useResult} from '../../components/use-result.js';
import {TypePicker} from '../../components/typepicker.js';
import {RetryPreset} from './retries.js';
import {kindOf, kinds, numbers, simpleSettings} from './settings-table.js';
import {authForm, parseAuth} from './settings-auth.js';
import {CustomHeaders, headerLines, parseHeaders} from './settings-headers.js';
import {SignatureSecret, signatureForm, parseSignature} from './settings-signature.js';
import {tlsForm, parseTLS} from './settings-tls.js';
import {DurationInput} from './duration-input.js';
import {parseJSON} from '../../api/exact-json.js';

const joinLines = list => list.join('\n');
export const splitLines = text =>
  text
    .split('\n')
    .map(line => line.trim())
    .filter(Boolean);

const defaultBatch = Object.fromEntries(
  ['max_events', 'max_bytes', 'max_wait_ms'].map(name => [name, numbers['batch.' + name].initial]),
);

// These settings are not in the form, or formOf converts them itself.
const notConverted = ['paused', 'customer', 'signing', 'events'];

// convertSimple returns the settings with one input, converted by a function.
function convertSimple(values, convert) {
  const names = Object.keys(simpleSettings).filter(name => name in values && !notConverted.includes(name));
  return Object.fromEntries(names.map(name => [name, convert(values[name], simpleSettings[name])]));
}

const toInput = (value, {input}) => (input === 'lines' ? joinLines(value) : (value ?? ''));

function fromInput(value, {input, nullable}) {
  if (input === 'lines') return splitLines(value);
  if (input === 'number') return +value;
  return nullable ? value.trim() || null : value;
}

const latestForm = latest => latest && {...latest, events: joinLines(latest.events)};
const parseLatest = latest =>
  latest && {...latest, events: splitLines(latest.events), wait_ms: +latest.wait_ms};

export const formOf = w => ({
  ...convertSimple(w, toInput),
  events: w.events,
  retry: w.retry,
  per_second: w.rate_limit?.per_second ?? '',
  burst: w.rate_limit?.burst ?? '',
  batch: w.batch,
  latest_only: latestForm(w.latest_only),
  v1a: w.signing.includes('v1a'),
  signature: signatureForm(w.signature),
  headers: headerLines(w.headers),
  tls: tlsForm(w.tls),
  auth: authForm(w.auth),
  plugins: pluginsForm(w.plugins),
});

const emptyValues = {text: '', lines: [], checkbox: false};
const defaultOf = ([name, {input, checked, choices}]) => [
  name,
  numbers[name]?.initial ?? checked ?? choices?.[0] ?? emptyValues[input],
];

/** blankWebhook stands for a webhook that is being created. Its retry schedule is missing, because tenants differ. */
export const blankWebhook = {
  ...Object.fromEntries(Object.entries(simpleSettings).map(defaultOf)),
  max_retries: NaN, // differs from any input, so that it is always sent
  retry: {},
  batch: null,
  latest_only: null,
  headers: {},
  plugins: [],
};

// invalid throws an error like the API's.
const invalid = (field, message) => {
  throw {field, message};
};

function parseConfig(text, field, number) {
  try {
    return text.trim() ? parseJSON(text) : null;
  } catch {
    invalid(field, `The config of plugin ${number} isn’t valid JSON.`);
  }
}

export const pluginsForm = plugins =>
  plugins.map(p => ({...p, config: p.config ? JSON.stringify(p.config, null, 2) : ''}));

export const parsePlugins = (plugins, field) =>
  plugins.map((p, i) => ({...p, config: parseConfig(p.config, field, i + 1)}));

// parseBatch leaves out empty fields, so that they get their defaults.
function parseBatch(batch) {
  if (!batch) return batch;

  const filled = Object.entries(batch).filter(([, value]) => value !== '');
  return Object.fromEntries(filled.map(([name, value]) => [name, name in defaultBatch ? +value : value]));
}

// parseForm returns the form's values as the API expects them, or throws an error with a field.
export function parseForm(form) {
  const {per_second, burst, v1a, ...rest} = form;
  return {
    ...rest,
    ...convertSimple(form, fromInput),
    retry: Object.fromEntries(Object.entries(form.retry).map(([name, value]) => [name, +value])),
    rate_limit: per_second === '' ? null : {per_second: +per_second, ...(burst !== '' && {burst: +burst})},
    batch: parseBatch(form.batch),
    latest_only: parseLatest(form.latest_only),
    signing: v1a ? ['v1', 'v1a'] : ['v1'],
    headers: parseHeaders(form.headers, 'headers'),
    signature: parseSignature(form.signature),
    tls: parseTLS(form.tls),
    auth: parseAuth(form.auth),
    plugins: parsePlugins(form.plugins, 'plugins'),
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

// limitsOf returns the attributes for the input of a number.
function limitsOf(path) {
  const {min, max, step} = numbers[path];
  return {min, max, step};
}

// DurationField edits a setting or its member. The API's error about its limit would be in milliseconds.
function DurationField({form: {values, change, errorOf}, path, label = settingLabels[path], hint}) {
  const [setting, member] = path.split('.');
  const value = member ? values[setting][member] : values[setting];
  const {max} = numbers[path];
  const error = errorOf(path);
  const isOutside = value < 0 || value > max;

  return html`<${Field} label=${label} hint=${hint}
    error=${error && isOutside ? `Enter 0 to ${duration(max)}.` : error}>
    <${DurationInput} label=${label} value=${value}
      onChange=${ms => change({[setting]: member ? {...values[setting], [member]: ms} : ms})}/></>`;
}

// Setting is the input that fits a setting's type and limits.
function Setting({form, name, label = settingLabels[name], hint, disabled}) {
  const {input, choices} = simpleSettings[name];
  const value = form.values[name];
  const onChange = changed => form.change({[name]: changed});
  const shared = {form, name, label, hint};

  if (input === 'number') return html`<${NumberField} ...${shared} ...${limitsOf(name)}/>`;
  if (input === 'lines') return html`<${LinesField} ...${shared}/>`;
  if (input === 'checkbox') {
    return html`<${Checkbox} checked=${value} disabled=${disabled} onChange=${onChange}>
      <span>${label} ${hint && html`<span class="soft small">– ${hint}</span>`}</span></>`;
  }

  const options = choices?.map(choice => [choice, choice]);
  const element = options
    ? html`<${Select} name=${name} value=${value} options=${options} onChange=${onChange}/>`
    : html`<input ...${form.input(name)}/>`;
  return html`<${Field} label=${label} hint=${hint} error=${form.errorOf(name)}>${element}</>`;
}

const formats = [
  ['json', 'Events as JSON'],
  ['slack', 'Messages for Slack'],
  ['teams', 'Messages for Microsoft Teams'],
  ['text', 'Plain text'],
];

export const Request = ({form}) => html`<${Panel} title="Format and headers"><div class="stack">
  <div class="two">
    <${Field} label="Send" error=${form.errorOf('format')}
      hint=${!session.portal && 'If a plugin makes the body, such as XML, keep Events as JSON.'}>
      <${Select} name="format" value=${form.values.format} options=${formats}
        onChange=${format => form.change({format})}/></>
    ${kindOf(form.values.url).requests && html`<${Setting} form=${form} name="method" label="HTTP method"/>`}
  </div>
  <${CustomHeaders} form=${form}/>
  ${
    !session.portal &&
    kindOf(form.values.url).requests &&
    html`<${Setting} form=${form} name="allow_encoded_slashes" label="Allow %2F in paths" hint="for IDs with a slash"/>`
  }
</div></>`;

function urlHint(url) {
  const {requests, example, schemes} = kindOf(url);
  if (schemes.includes('amqp')) {
    return `For example ${example}, optionally with /routing-key. The default exchange is amq.default.`;
  }

  const others = kinds.filter(kind => !kind.requests).map(kind => kind.schemes.at(-1) + ':');
  return requests ? 'It can also start with ' + others.join(' or ') : 'For example ' + example;
}

export function General({w, form}) {
  const customer = html`<${Setting} form=${form} name="customer" label="Customer (optional)"
    hint="The webhook then gets only the events of this customer. It can’t be changed later."/>`;
  const switchedOn = html`<${Setting} form=${form} name="is_active" label="Switched on"
    hint="otherwise the webhook gets no new events" disabled=${session.portal && w.locked?.includes('is_active')}/>`;

  return html`<${Panel} title="General"><div class="stack">
    <div class="two">
      <${Setting} form=${form} name="name" label="Name"/>
      <${Field} label="URL" error=${form.errorOf('url')} hint=${!session.portal && urlHint(form.values.url)}>
        <input type="url" placeholder="https://your-app.com/webhooks/orders" ...${form.input('url')}/></>
    </div>
    ${session.portal && form.initial.signature?.secret && html`<${SignatureSecret} form=${form}/>`}
    <div class="two">
      <${Setting} form=${form} name="description" label="Description (optional)"/>
      ${!w.id && !session.portal && customer}
    </div>
    ${w.id && switchedOn}
  </div></>`;
}

export function Events({w, form}) {
  const {values, change, errorOf} = form;
  const hasInbound = !session.portal && !w.customer && !values.customer; // inbound events belong to no customer
  const [types, error, reload] = useEventTypes({expected: hasInbound || Boolean(session.portal)});

  const picker = () => html`<${TypePicker} types=${types} hasInbound=${hasInbound} selected=${values.events}
    onChange=${events => change({events})}/>`;
  const conditions = () => html`<div class="two">
    <${Filter} w=${w} value=${values.filter} error=${errorOf('filter')} onInput=${filter => change({filter})}
      example=${filterExample(types, values.events)}/>
    <${Rule} form=${form} name="channels" label="Channels"
      hint="One per line. Only events published to one of these are delivered."/></div>`;

  return html`<${Panel} title="Events"><div class="stack">
    <div class="field">
      <${Fault} error=${errorOf('events')}/>
      <${Loaded} of=${{data: types, error, reload}}>${picker}</>
    </div>
    ${!session.portal && conditions()}
  </div></>`;
}

// filterExample returns a filter that works with the sample of the chosen event types. Shops send amounts as text.
function filterExample(types = [], patterns) {
  const name = sampleFor(types, patterns);
  const sample = types.find(t => t.name === name)?.sample ?? {};
  const amount = ['total_price', 'total'].find(field => typeof sample[field] === 'string');

  if (amount) return `has(data.${amount}) && double(data.${amount}) > 100`;
  return patterns.length === 0 || 'total' in sample ? 'data.total > 100' : 'has(data.id)';
}

// Filter edits the filter expression, and tests it with a sample event before it is saved.
function Filter({w, value, error, example, onInput}) {
  const [{data: result, testError} = {}, test] = useResult([value.trim(), w.events], () =>
    apiRequest('POST', `/api/webhooks/${w.id}/filter/test`, {filter: value.trim()}).catch(error => {
      if (error.field !== 'filter') throw error;
      return {testError: error.message};
    }),
  );
  const text =
    result && (result.error || `The ${result.event} sample ${result.matches ? 'matches' : 'doesn’t match'}.`);
  const hint = `A CEL expression, for example ${example}. Leave empty to receive all subscribed events.`;
  const tester = html`<div class="row">
    <${ActionButton} class="mini" disabled=${!value.trim()} action=${test}>Test filter</>
    <span role="status">${text && html`<${Text}>${text}</>`}</span></div>`;

  return html`<div class="stack tight">
    <${Field} label="Filter" error=${testError || error} hint=${hint}>
      <textarea class="low" value=${value} spellcheck="false" onInput=${e => onInput(e.target.value)}></textarea></>
    ${w.id && tester}
  </div>`;
}

const Rule = ({form, name, label = settingLabels[name], hint}) => html`
  <${Field} label=${label} hint=${hint} error=${form.errorOf(name)}>
    <textarea class="low" spellcheck=${false} ...${form.input(name)}/></>`;

export const Responses = ({form}) => html`<${Panel} id="responses" title="Responses"><div class="stack">
  <p class="soft">Rules are CEL expressions over the response’s <code>status</code>, <code>headers</code>,${' '}
    <code>body</code> (JSON) and <code>text</code>.</p>
  <${Rule} form=${form} name="success"
    hint="For example status == 200 && body.ok. Leave empty to accept every 2xx status."/>
  <${Rule} form=${form} name="give_up"
    hint="Fails the delivery at once, for example status == 422. Leave empty to retry after every response."/>
  <${Rule} form=${form} name="back_off"
    hint="Counts the response like a 503, for example status == 400 && text.contains('Throttling')."/>
  <${Setting} form=${form} name="response_event"
    hint="An event type, such as order.fetched. Other webhooks can then get each successful response."/>
</div></>`;

// RetrySchedule edits max_retries and retry. Its children are more fields.
export function RetrySchedule({form, children}) {
  const {values, change, errorOf} = form;
  const {retry} = values;
  const field = (name, label, attributes) => html`<${Field} label=${label} error=${errorOf('retry.' + name)}>
    <input type="number" ...${limitsOf('retry.' + name)} value=${retry[name]}
      onInput=${e => change({retry: {...retry, [name]: e.target.value}})} ...${attributes}/></>`;
  return html`<${RetryPreset} form=${form}/>
    <div class="two">
      <${Setting} form=${form} name="max_retries"/>
      ${children}
      <${DurationField} form=${form} path="retry.initial_delay_ms"/>
      <${DurationField} form=${form} path="retry.max_delay_ms"/>
      ${field('multiplier', 'Backoff multiplier', {step: 0.1})}
      ${field('jitter', 'Jitter (0–1)', {step: 0.05})}
    </div>`;
}

export const Retries = ({form}) => html`<${Panel} id="retries" title="Retries"><div class="stack">
  ${
    session.portal
      ? html`<${RetryPreset} form=${form}/>`
      : html`<${RetrySchedule} form=${form}>
        <${Setting} form=${form} name="timeout_seconds"/></>`
  }
  <${Setting} form=${form} name="auto_replay"/>
</div></>`;

export const Limits = ({w, form}) => html`<${Panel} id="limits" title="Limits"><div class="stack">
  ${!w.id && html`<p class="soft">Mail, Slack and Teams get the lower limits they need, unless you change these.</p>`}
  <div class="two">
    <${Setting} form=${form} name="max_in_flight"/>
    <${NumberField} form=${form} name="per_second" errorName="rate_limit.per_second"
      ...${limitsOf('rate_limit.per_second')}
      label=${settingLabels.rate_limit} hint="Leave empty for no limit."/>
    <${NumberField} form=${form} name="burst" errorName="rate_limit.burst"
      ...${limitsOf('rate_limit.burst')}
      disabled=${form.values.per_second === ''} label="Burst"
      hint="Requests allowed at once before the rate limit applies."/>
    <div class="field"><span class="label">${settingLabels.ordered}</span>
      <${Checkbox} checked=${form.values.ordered}
        onChange=${ordered => form.change({ordered, ...(!ordered && {latest_only: null})})}>
        One event at a time per ordering key</></div>
    ${
      !session.portal &&
      html`<${DurationField} form=${form} path="delay_ms"
        hint="Each event is sent this long after it was accepted. A change also applies to waiting events."/>`
    }
    ${
      !session.portal &&
      html`<${Setting} form=${form} name="fair_by"
        hint="Groups of waiting events take turns. Enter event (the type, and the default), customer, or a CEL
          expression such as data.shop_domain."/>`
    }
  </div>
  <${LatestOnly} w=${w} form=${form}/>
</div></>`;

const defaultLatest = {events: '', wait_ms: numbers['latest_only.wait_ms'].initial, by: 'created_at'};
const newestChoices = [
  ['created_at', 'The one with the latest created_at'],
  ['arrival', 'The one that arrived last'],
];

// LatestOnly edits latest_only. Switching it on switches ordered on too, because it needs that.
function LatestOnly({w, form}) {
  const {values, change, errorOf} = form;
  const latest = values.latest_only;
  const toggle = on =>
    change(
      on ? {ordered: true, latest_only: latestForm(w.latest_only) ?? defaultLatest} : {latest_only: null},
    );
  const edit = part => change({latest_only: {...latest, ...part}});

  const fields = () => html`
    <${Field} label=${settingLabels['latest_only.events']} error=${errorOf('latest_only.events')}
      hint="One per line, such as product.updated. List only types whose events carry the whole state.">
      <textarea class="low" spellcheck=${false} value=${latest.events}
        onInput=${e => edit({events: e.target.value})}/></>
    <div class="two">
      <${DurationField} form=${form} path="latest_only.wait_ms"/>
      <${Field} label="Which event is the newest" error=${errorOf('latest_only.by')}>
        <${Select} value=${latest.by} options=${newestChoices} onChange=${by => edit({by})}/></></div>`;

  return html`<${Checkbox} checked=${Boolean(latest)} onChange=${toggle}>
      <span>${settingLabels.latest_only}${' '}
        <span class="soft small">– skips a waiting event if a newer one has its type and ordering key</span></span></>
    ${latest && fields()}`;
}

const batchFormats = [
  ['', 'JSON array'],
  ['lines', 'Lines (NDJSON)'],
];

const BatchText = ({
  form: {values, change, errorOf},
  name,
  label = settingLabels['batch.' + name],
  hint,
}) => html`
  <${Field} label=${label} hint=${hint} error=${errorOf('batch.' + name)}>
    <textarea class="low" spellcheck=${false} value=${values.batch[name] ?? ''}
      onInput=${e => change({batch: {...values.batch, [name]: e.target.value}})}/></>`;

// BatchRules edits the shape of a batch and the rules for its items.
const BatchRules = ({form}) => html`
  <${Field} label="Join events as" error=${form.errorOf('batch.format')}>
    <${Select} value=${form.values.batch?.format ?? ''} options=${batchFormats}
      onChange=${format => form.change({batch: {...form.values.batch, format}})}/></>
  <${BatchText} form=${form} name="body"
    hint=${'For example {"records":{items}}. Leave empty to send only the events.'}/>
  <${BatchText} form=${form} name="path" label="Path of each batch"
    hint=${'Appended to the URL, for example /{date}/{time}-{id}.ndjson. Leave empty to use only the URL.'}/>
  <${BatchText} form=${form} name="item_success"
    hint="For example body[index].ok. Only the other items are retried. Leave empty to retry no single item."/>
  <${BatchText} form=${form} name="item_give_up"
    hint="For example body[index].status == 400."/>`;

export function Batches({w, form}) {
  const {values, change, errorOf} = form;
  const {batch} = values;
  const field = (name, label) => html`<${Field} label=${label} error=${errorOf('batch.' + name)}>
    <input type="number" ...${limitsOf('batch.' + name)} value=${batch[name]} placeholder=${defaultBatch[name]}
      onInput=${e => change({batch: {...batch, [name]: e.target.value}})}/></>`;
  return html`<${Panel} id="batches" title="Batches"><div class="stack">
    <${Checkbox} checked=${!!batch} onChange=${on => change({batch: on ? w.batch || defaultBatch : null})}>
      <span>Send events in batches <span class="soft small">– several events in one request</span></span></>
    ${
      batch &&
      html`<div class="two">
      ${field('max_events', 'Maximum events')}
      ${field('max_bytes', 'Maximum size (bytes)')}
      <${DurationField} form=${form} path="batch.max_wait_ms"/></div>
      ${!session.portal && html`<${BatchRules} form=${form}/>`}`
    }
  </div></>`;
}
