// A piece of an event's payload: its references, its start, or what a search found.
import {html, useMemo, Text} from '../kit.js';
import {parseJSON} from '../api/exact-json.js';

/** @typedef {{before: string, match: string, after: string}} Excerpt */

const shownBefore = 40; // characters, at most
const shownLength = 140;

/**
 * excerptOf returns the piece of the data around the first place that contains text, ignoring case.
 * Without such a place, it returns the start of the data, with an empty match.
 * @param {unknown} data
 * @param {string} text
 * @returns {Excerpt}
 */
export function excerptOf(data, text) {
  const json = JSON.stringify(data) ?? '';
  const found = find(json, text) || find(json, JSON.stringify(text).slice(1, -1));
  const [at, end] = found || [0, 0];
  const start = startOf(json, at);
  const stop = Math.max(end, start + shownLength);
  return {
    before: (start > 1 ? '… ' : '') + json.slice(start, at),
    match: json.slice(at, end),
    after: json.slice(end, stop) + (stop < json.length ? ' …' : ''),
  };
}

/**
 * startOf returns where an excerpt begins: at the field that contains the match, if that isn't far.
 * @param {string} json
 * @param {number} at
 */
function startOf(json, at) {
  const near = Math.max(0, at - shownBefore);
  const separator = Math.max(...[',"', '{"'].map(mark => json.lastIndexOf(mark, at - 1)));
  return at > 0 && separator >= near ? separator + 1 : near;
}

/**
 * find returns the start and the end of the first match.
 * @param {string} json
 * @param {string} text
 */
function find(json, text) {
  const match = text && new RegExp(text.replace(/[\\^$.*+?()[\]{}|/]/g, '\\$&'), 'iu').exec(json);
  return match && [match.index, match.index + match[0].length];
}

/**
 * containsText reports whether an event would be found by a text: in its data, or as its whole ID or
 * ordering key.
 * @param {{id: string, ordering_key: string | null, data: unknown}} event
 * @param {string} text
 */
export function containsText(event, text) {
  const isName = [event.id, event.ordering_key].some(name => name?.toLowerCase() === text.toLowerCase());
  return !text || isName || excerptOf(event.data, text).match !== '';
}

/** @typedef {{field: string, value: string}} Reference */

// All references of Stripe's events begin with this, which would fill the row.
const commonPath = /^data\.object\./;

/** @param {Reference} reference */
const referenceText = ({field, value}) => html`<${Text}>${field.replace(commonPath, '')}</>${' '}
  <span class="reference"><${Text}>${value}</></span>${' '}`;

/**
 * searchedData returns the data of an event, or what a plugin made of it if a customer's search has found that.
 * @param {{data: unknown, sent_body?: string}} e
 */
function searchedData({data, sent_body}) {
  if (!sent_body) return data;

  try {
    const body = parseJSON(sent_body);
    return (body[0] ?? body).data ?? body; // a batch is an array
  } catch {
    return sent_body;
  }
}

/**
 * fieldsOf yields the strings and numbers in a value, with their paths.
 * @type {(value: any, field?: string) => Generator<Reference>}
 */
function* fieldsOf(value, field = '') {
  if (typeof value === 'string' || typeof value === 'number' || value instanceof Number) {
    if (field) yield {field, value: String(value)};
    return;
  }
  for (const [name, member] of Object.entries(value ?? {})) {
    yield* fieldsOf(member, Array.isArray(value) ? field : field ? `${field}.${name}` : name);
  }
}

/** @param {string} text */
const spelling = text => text.trim().replace(/^#/, '').toLowerCase();
const orderField = /^(data\.object\.|order\.)?(id|name|number)$|order[._]?(id|number|no)$/i;
const ranks = {order: 0, reference: 1, field: 2, part: 3};

/**
 * bestMatch returns the field of an event whose whole value is the text, if it has one. An order's number has the
 * lowest rank, and is followed by other references, other fields, and parts of values.
 * @param {{id: string, data: unknown, sent_body?: string, references?: Reference[]}} e
 * @param {string} text
 * @returns {{rank: number} & Partial<Reference>}
 */
export function bestMatch(e, text) {
  const wanted = spelling(text);
  const hasText = (/** @type {Reference} */ {value}) => spelling(value) === wanted;
  const references = (e.references ?? []).filter(hasText);
  const all = [...references, ...[...fieldsOf(searchedData(e))].filter(hasText)];

  const order = all.find(({field}) => orderField.test(field));
  if (order || e.id === text) return {...order, rank: ranks.order};
  if (all.length === 0) return {rank: ranks.part};
  return {...all[0], rank: references.length > 0 ? ranks.reference : ranks.field};
}

/**
 * bestFirst sorts the results of a search by the rank of bestMatch. Events of the same rank keep their order.
 * @type {(events: any[], text: string) => any[]}
 */
export const bestFirst = (events, text) =>
  events
    .map(e => ({e, rank: bestMatch(e, text).rank}))
    .sort((a, b) => a.rank - b.rank)
    .map(({e}) => e);

/**
 * Excerpt shows where an event contains the text: in its payload, or as its ID or ordering key. Without a text, it
 * shows the event's references, or else the start of its payload.
 */
export function Excerpt({e, text}) {
  const data = useMemo(() => searchedData(e), [e.data, e.sent_body]);
  const whole = useMemo(() => text && bestMatch(e, text), [data, text]);
  if (!data)
    return html`<span class="excerpt soft cut">${e.erased_at ? 'Erased' : 'Payload not available'}</span>`;
  if (!text && e.references)
    return html`<span class="excerpt soft cut">${e.references.map(referenceText)}</span>`;

  // The first reference tells apart the events that have the same match.
  const first = e.references?.[0];
  if (whole?.field) {
    return html`<span class="excerpt soft cut"><${Text}>${whole.field.replace(commonPath, '')}</>${' '}
      <mark><${Text}>${whole.value}</></mark>${' '}
      ${first && first.value !== whole.value && html`· ${referenceText(first)}`}</span>`;
  }

  const {before, match, after} = excerptOf(data, text);
  const name = !match && [e.id, e.ordering_key].find(name => name?.toLowerCase() === text.toLowerCase());
  const lead =
    first &&
    !(before + match).includes(first.value) &&
    html`<span class="reference"><${Text}>${first.value}</></span>`;

  return html`<span class="excerpt soft mono cut">${lead}${
    name
      ? html`${name === e.id ? 'Event ID' : 'Ordering key'} <mark><${Text}>${name}</></mark>`
      : html`<${Text}>${before}</>${match && html`<mark><${Text}>${match}</></mark>`}<${Text}>${after}</>`
  }</span>`;
}

// Matches the fields before the data in a body that no plugin has changed. They are the same in every row.
const envelope = /^\[?\{"id":"[^"]*","event":"[^"]*","created_at":"[^"]*","data":/;

/**
 * bodyLine returns the start of a request's body on one line, beginning with the event's data if it has the usual form.
 * @param {string} body
 */
export function bodyLine(body) {
  const start = envelope.exec(body)?.[0].length ?? 0,
    end = body.length - (start && (body[0] === '[' ? 2 : 1));
  const line = body.slice(start, Math.min(end, start + shownLength)).replace(/\s+/g, ' ');
  return end > start + shownLength ? line.replace(/[\ud800-\udbff]$/, '') + ' …' : line;
}

/**
 * PayloadLine shows an event's references, or else the start of a body, which is text or parsed JSON.
 * @param {{references?: Reference[], body: unknown}} props
 */
export function PayloadLine({references, body}) {
  const line = useMemo(
    () => !references && body && bodyLine(typeof body === 'string' ? body : JSON.stringify(body)),
    [references, body],
  );
  if (references) return html`<div class="payload soft cut">${references.map(referenceText)}</div>`;
  return line ? html`<div class="payload soft mono cut"><${Text}>${line}</></div>` : null;
}
