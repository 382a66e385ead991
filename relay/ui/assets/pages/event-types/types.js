// The admin UI's page of event types: the catalogue, and the forms that change it.
import {
  html,
  useState,
  useApi,
  useParams,
  useEventTypes,
  apiRequest,
  fetchAll,
  hasRole,
  curlCommand,
  Text,
} from '../../kit.js';
import {Panel, ErrorNote, Warnings, Modal, Field, Checkbox, toast} from '../../components/parts.js';
import {useEditForm, sourceOf} from '../../components/edit-form.js';
import {useResult} from '../../components/use-result.js';
import {ActionButton, SubmitButton, useForm} from '../../components/parts.js';
import {Code, indented} from '../../components/code.js';
import {parseJSON} from '../../api/exact-json.js';
import {SchemaPreview} from './schema-preview.js';
import {Catalogue} from './type-catalogue.js';

/** @typedef {import('./type-catalogue.js').EventType} EventType */

/** @param {string} name */
const pathOf = name => '/api/event-types/' + encodeURIComponent(name);

/** @param {string} name */
const inboundRule = name =>
  `Data from the inbound endpoint ${name} that doesn’t match the schema is stored with a warning. ` +
  'If you publish such data through the API, it is refused.';

export function EventTypes() {
  const [types, error, reload] = useEventTypes({expected: true}),
    [, setParams] = useParams();
  const [edited, setEdited] = useState(), // without a name for a new type
    [deleted, setDeleted] = useState(),
    [saved, setSaved] = useState(); // the last response, for its warnings
  const onSave = async response => {
    await reload();
    setSaved(response);
    setEdited(undefined);
    setParams({type: response.data.name});
  };
  const onDelete = async ({warnings = []}) => {
    warnings.forEach(warning => toast(warning.message));
    setParams({type: ''});
    setSaved(undefined);
    setDeleted(undefined);
    await reload();
  };
  // The list describes the usual types of inbound endpoints with other words than the stored ones.
  const edit = async t => setEdited(t.inbound ? (await apiRequest('GET', pathOf(t.name))).data : t);
  const canDelete = t => t.custom && !t.expected;
  const actions = t => html`${saved?.data.name === t.name && html`<${Warnings} all=${saved.warnings}/>`}
    ${t.inbound && t.schema && html`<p class="note">${inboundRule(t.inbound)}</p>`}
    ${t.hidden && html`<p class="note">Customers don’t see this type, and their webhooks get no events of it.</p>`}
    ${
      hasRole('manage') &&
      html`<div class="row"><${ActionButton} action=${() => edit(t)}>Edit</>
        ${
          canDelete(t) &&
          html`<button class="danger" onClick=${() => setDeleted(t)}>
          ${deletion(t)} …</button>`
        }</div>`
    }`;
  return html`<div class="page">
    <div class="head"><div class="grow"><h1>Event types</h1>
      <p class="sub">The events that this tenant can publish, with samples and schemas</p></div>
      ${hasRole('manage') && html`<button class="main" onClick=${() => setEdited({})}>Create Event Type</button>`}</div>
    <${Catalogue} types=${types} error=${error} before=${actions} after=${details}/>
    ${types && hasRole('manage') && html`<${BuiltInTypes} onChange=${reload}/>`}
    ${edited && html`<${TypeForm} t=${edited} onSave=${onSave} onClose=${() => setEdited(undefined)}/>`}
    ${deleted && html`<${Delete} t=${deleted} onDelete=${onDelete} onClose=${() => setDeleted(undefined)}/>`}
  </div>`;
}

/** @param {EventType} t */
const details = t => html`<div><h3>References</h3>
  ${
    t.references?.length > 0
      ? html`<p class="mono wrap"><${Text}>${t.references.join(', ')}</></p>`
      : html`<p class="soft">None. Events of this type can’t be found or erased by a reference.</p>`
  }</div>${publishCommand(t)}`;

/** @param {EventType} t */
const publishCommand = t =>
  t.sample &&
  html`<div><h3>Publish this event</h3>
    <p class="soft small">This is not a test: every subscribed webhook gets the sample as a real event.</p>
    <${Code}>${curlCommand('/api/events', {event: t.name, data: t.sample})}</></div>`;

const nameRule = 'Words of A-Z, a-z, 0-9, _ - and :, joined by dots or slashes, such as invoice.paid.';

/** @type {(field: string, text: string) => object | null} */
function parseField(field, text) {
  try {
    return text.trim() ? parseJSON(text) : null;
  } catch (error) {
    throw {field, message: 'This isn’t valid JSON: ' + error.message};
  }
}

/** valueOf returns what the API gets for an input of the form. @type {(field: string, input: any) => unknown} */
function valueOf(field, input) {
  if (field === 'references')
    return input
      .split(',')
      .map(name => name.trim())
      .filter(Boolean);
  return ['sample', 'schema'].includes(field) ? parseField(field, input) : input;
}

const formOf = ({
  name = '',
  description = '',
  hidden = false,
  references,
  sample,
  provider_sample,
  schema,
}) => ({
  ...{name, description, hidden},
  references: references?.join(', ') ?? '',
  sample: sample && !provider_sample ? indented(sample) : '',
  schema: schema ? indented(schema) : '',
});

const changesOf = (values, initial) =>
  Object.fromEntries(
    ['description', 'hidden', 'references', 'sample', 'schema']
      .filter(field => values[field] !== initial[field])
      .map(field => [field, valueOf(field, values[field])]),
  );

function TypeForm({t, onSave, onClose}) {
  const check = async () => {
    const name = values.name.trim();
    // A browser can't send these names in a path.
    if (['', '.', '..'].includes(name)) throw {field: 'name', message: 'Enter a name. ' + nameRule};
    if (!t.name && (await fetchAll('/api/event-types')).some(other => other.name === name))
      throw {field: 'name', message: 'An event type with this name exists. Edit it, or choose another name.'};

    if (values.schema === form.initial.schema || !values.schema.trim() || isRefusing) return true;

    // A preview that fails must not prevent a correction. Saving reports mistakes in the input too.
    const response = await loadPreview().catch(() => {});
    return !response?.data.refused;
  };
  const save = async (merged, stored, options) =>
    onSave(await apiRequest('PUT', pathOf(merged.name.trim()), changesOf(merged, stored), options));

  const {name} = t;
  const form = useEditForm(name ? sourceOf(pathOf(name), t, formOf) : {values: formOf(t)}, save, {check});
  const {values, change, input, errorOf} = form;

  const [preview, loadPreview] = useResult([values.name, values.schema], () =>
    apiRequest('POST', '/api/event-types/preview', {
      name: values.name.trim(),
      ...changesOf(values, form.initial),
    }),
  );
  const isRefusing = preview && preview.data.refused > 0;

  // An endpoint publishes all types that start with its name, also those that it has not sent yet.
  const {data: senders = []} = useApi('/api/inbound', {allPages: true});
  const inbound = senders.find(e => values.name.trim().startsWith(e.name + '.'))?.name;
  const schemaRule = inbound ? inboundRule(inbound) : 'Events whose data doesn’t satisfy it are refused.';
  const saveLabel = name ? 'Save changes' : 'Create Event Type';

  const jsonField = (
    field,
    label,
    hint,
  ) => html`<${Field} label=${label} hint=${hint} error=${errorOf(field)}>
    <textarea class="high" spellcheck=${false} ...${input(field)}/></>`;
  return html`<${Modal} drawer title=${name ? 'Edit ' + name : 'Create Event Type'} onClose=${onClose}>
    ${form.conflictDialog}
    <form class="stack" novalidate onSubmit=${form.onSubmit}>
      ${!name && html`<${Field} label="Name" hint=${nameRule} error=${errorOf('name')}><input ...${input('name')}/></>`}
      <${Field} label="Description" error=${errorOf('description')}><input ...${input('description')}/></>
      <${Field} label="References (optional)" error=${errorOf('references')}
        hint="Up to eight fields by which events are found and erased, such as invoice_id, customer.email.">
        <input spellcheck=${false} ...${input('references')}/></>
      ${jsonField('sample', 'Sample (optional)', 'The data of test events and plugin tests, as a JSON object.')}
      ${jsonField('schema', 'Schema (optional)', 'A JSON Schema. ' + schemaRule)}
      <div class="field">
        <${Checkbox} checked=${values.hidden} onChange=${hidden => change({hidden})}>Hide from customers</>
        <span class="hint">Customers don’t see the type, and get no events of it, not even with *.</span>
      </div>
      ${form.error && html`<${ErrorNote} error=${form.error}/>`}
      ${preview && html`<${SchemaPreview} of=${preview} isInbound=${!!inbound}/>`}
      <div class="row"><${SubmitButton} form=${form}>${isRefusing ? 'Save anyway' : saveLabel}</>
        ${values.schema.trim() && html`<${ActionButton} action=${loadPreview}>Preview</>`}</div></form></>`;
}

/** @param {EventType} t */
const deletion = t => (t.built_in ? 'Restore built-in type' : 'Delete event type');

/** @param {EventType} t */
function effectOfDeletion(t) {
  if (t.built_in) return 'Your changes are deleted. Customers see the built-in type and can get its events.';
  if (t.inbound)
    return `Your changes are deleted. The inbound endpoint ${t.inbound} adds the type again with its next event.`;
  return 'Publishing this type will be refused. Events that were accepted are still delivered.';
}

const Delete = ({
  t,
  onDelete,
  onClose,
}) => html`<${Modal} title=${`${deletion(t)} ${t.name}?`} onClose=${onClose}>
  <p>${effectOfDeletion(t)}</p>
  <div class="row"><${ActionButton} class="danger" success=${t.built_in ? 'Restored' : 'Event type deleted'}
    action=${() => apiRequest('DELETE', pathOf(t.name)).then(onDelete)}>${deletion(t)}</></div></>`;

// BuiltInTypes changes the tenant's setting. A refusal stays on the page, because it names a webhook to change.
function BuiltInTypes({onChange}) {
  const settings = useApi('/api/settings');
  const form = useForm({has: settings.data?.built_in_event_types}, async ({has}) => {
    settings.replace((await apiRequest('PATCH', '/api/settings', {built_in_event_types: has})).data);
    form.reset();
    toast('Saved');
    await onChange();
  });
  if (!settings.data) return settings.error && html`<${ErrorNote} error=${settings.error}/>`;
  const error = form.errorOf('built_in_event_types');
  return html`<${Panel} title="Built-in event types"><form class="stack" onSubmit=${form.onSubmit}>
    <div class="field">
      <${Checkbox} checked=${form.values.has} onChange=${has => form.change({has})}>
        Include the types of a shop, such as order.created</>
      <span class="hint">Without them, publishing these types is refused. Those that you have edited stay.</span>
    </div>
    ${(error || form.error) && html`<${ErrorNote} error=${form.error || error}/>`}
    <div class="row"><${SubmitButton} form=${form}>Save setting</></div></form></>`;
}
