// The catalogue of event types, with a sample and the schema of each: a page of the portal, and part of the admin UI's.
import {html, useParams, useEventTypes, session, Text} from '../../kit.js';
import {Panel, ErrorNote, Empty, NoMatches, Modal} from '../../components/parts.js';
import {Json} from '../../components/code.js';
import {groupTypes, splitByUse} from '../../components/typepicker.js';
import {schemaFields} from '../../text/schema-fields.js';

/**
 * @typedef {{name: string, description: string, sample: object | null, schema?: object, custom: boolean,
 *   built_in?: boolean, hidden?: boolean, references?: string[], expected?: boolean,
 *   provider_sample?: boolean, unused?: boolean, inbound?: string}} EventType
 */

export function PortalTypes() {
  const [types, error] = useEventTypes({expected: true});
  return html`<div class="page">
    <div class="head"><div class="grow">
      <h1>Event types</h1>
      <p class="sub">The events that your webhooks can subscribe to, and what they contain</p></div></div>
    <${Catalogue} types=${types} error=${error}/></div>`;
}

/**
 * Catalogue lists event types by group, and shows the one in the address in a drawer. before and after return more
 * content for the drawer.
 * @param {{types?: EventType[], error?: any, before?: (t: EventType) => any, after?: (t: EventType) => any}} props
 */
export function Catalogue({types, error, before, after}) {
  const [params, setParams] = useParams();
  if (error) return html`<${ErrorNote} error=${error}/>`;
  if (!types) return html`<p class="boot" role="status">Loading …</p>`;
  if (types.length === 0) return html`<${Panel}><${Empty} title="No event types yet"/></>`;
  const search = (params.q || '').toLowerCase();
  const isFound = t => (t.name + ' ' + t.description).toLowerCase().includes(search);
  const [used, unused] = splitByUse(types).map(part => part.filter(isFound));
  const open = types.find(t => t.name === params.type);
  const row = t => html`<${Row} key=${t.name} t=${t} onOpen=${() => setParams({type: t.name})}/>`;
  const table = ([group, types]) => html`<${Panel} key=${group} title=${group} flush>
    <table><tbody>${types.map(row)}</tbody></table></>`;
  return html`<div class="filters"><input type="search" aria-label="Search event types" placeholder="Search event types"
      value=${params.q || ''} onInput=${e => setParams({q: e.target.value})}/></div>
    ${!types.some(isFound) && html`<${NoMatches} what="event types" onClear=${() => setParams({q: ''})}/>`}
    ${used.length > 0 && html`<div class="two">${groupTypes(used).map(table)}</div>`}
    ${
      unused.length > 0 &&
      html`<details class="folded" open=${search !== ''}>
        <summary><b>Other event types</b> <span class="soft">no recent events</span></summary>
        <div class="two">${groupTypes(unused).map(table)}</div></details>`
    }
    ${
      open &&
      html`<${Modal} drawer title=${open.name} onClose=${() => setParams({type: ''})}>
        ${before?.(open)}<${Details} t=${open}/>${after?.(open)}</>`
    }`;
}

/** @param {EventType} t */
const tagsOf = t =>
  [
    t.expected && 'no event yet',
    !session.portal && t.custom && !t.expected && (t.built_in ? 'changed' : 'custom'),
    t.schema && 'schema',
    t.hidden && 'hidden from customers',
  ].filter(Boolean);

const Row = ({t, onOpen}) => html`<tr class="go" onClick=${onOpen}><td>
  <button class="plain mono" aria-haspopup="dialog"><${Text}>${t.name}</></button>
  ${tagsOf(t).map(tag => html` <span class="tag">${tag}</span>`)}
  <div class="soft small"><${Text}>${t.description}</></div></td></tr>`;

/** @param {EventType} t */
const payloadOf = t => ({
  id: 'evt_550e8400e29b41d4a716446655440000',
  event: t.name,
  created_at: '2025-01-16T10:30:00Z',
  data: t.sample,
});

const Details = ({t}) => html`${t.description && html`<p><${Text}>${t.description}</></p>`}
  ${
    t.sample
      ? html`<div><h3>Sample payload</h3><${Json} value=${payloadOf(t)}/></div>`
      : html`<p class="soft">This event type has no sample.</p>`
  }
  ${t.schema && html`<${Schema} schema=${t.schema}/>`}`;

const FieldRow = ({field: {path, type, required, description, rules}}) => html`<tr>
  <td class="mono">${path.split(/(?=\.)/).map(part => html`<wbr/><${Text}>${part}</>`)}</td>
  <td><${Text}>${type || '–'}</>${required && html`<div class="soft">required</div>`}</td>
  <td><${Text}>${description}</>${rules.map(rule => html`<div class="soft"><${Text}>${rule}</></div>`)}</td></tr>`;

function Schema({schema}) {
  const {fields, isCut} = schemaFields(schema);
  const table = html`<div><h3>Fields</h3><table class="fixed small schema-fields">
    <thead><tr><th>Field</th><th>Type</th><th>Description</th></tr></thead>
    <tbody>${fields.map(field => html`<${FieldRow} field=${field}/>`)}</tbody></table></div>`;
  return html`${fields.length > 0 && table}
    ${isCut && html`<p class="soft">The schema has more fields.</p>`}
    <details><summary>JSON Schema of <code>data</code></summary><${Json} value=${schema}/></details>`;
}
