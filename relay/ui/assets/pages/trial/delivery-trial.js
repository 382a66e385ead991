// @ts-check
// The test of a plugin with an event: its samples, and the request that a webhook would send.
import {html, apiRequest, query, useApi, useEventTypes, Text} from '../../kit.js';
import {Badge} from '../../components/parts.js';
import {Code, Diff, Json} from '../../components/code.js';
import {canTest, sampleFor} from '../../components/samples.js';
import {newestEvent} from './newest-event.js';
import {Trial} from './trial.js';

/** @typedef {import('./trial.js').Input} Input */

/** inputOf returns an event as one publishes it. @type {(event: any) => Input} */
function inputOf(e) {
  if (!e.data) throw {message: `The data of the event ${e.id} is no longer stored. Choose another event.`};

  const ordering_key = e.ordering_key ?? undefined;
  const channels = e.channels.length > 0 ? e.channels : undefined;
  return {
    value: {event: e.event, ordering_key, customer: e.customer ?? undefined, channels, data: e.data},
    exact: {event_id: e.id, ordering_key},
    event: e,
  };
}

async function loadEvent({id, ordering_key = null}) {
  const {data} = await apiRequest('GET', '/api/events/' + encodeURIComponent(id) + query({ordering_key}));
  return inputOf(data);
}

/** @type {(type: {name: string, sample: object | null}) => import('./trial.js').Source} */
function sourceOf({name, sample}) {
  const load = async () => {
    const newest =
      !sample && (await apiRequest('GET', '/api/events' + query({event: name, limit: 1}))).data[0];
    return {value: {event: name, data: sample ?? newest?.data ?? {}}};
  };
  return {key: name, label: sample ? name : `${name} (newest event)`, load};
}

/** @param {string} key the JSON of newestEvent's arguments */
async function loadNewest(key) {
  const {subscriber, type} = JSON.parse(key);
  const e = await newestEvent(subscriber, type).catch(() => undefined); // then the sample will do
  if (!e) return {data: []};

  // The user has not chosen this event, so it must not suggest a webhook.
  const load = async () => ({...inputOf(e), event: undefined});
  return {data: [{key: 'newest ' + e.id, label: `Newest event (${e.event})`, load}]};
}

// fieldsOf refuses fields that would change more than the event.
function fieldsOf(value) {
  const known = ['event', 'data', 'ordering_key', 'customer', 'channels'];
  const unknown = Object.keys(value).find(name => !known.includes(name));
  if (unknown !== undefined)
    throw {message: `The input can’t have “${unknown}”. It has only ${known.join(', ')}.`};
  if (!value.event || !value.data) throw {message: 'The input needs “event”, the event type, and “data”.'};
  return value;
}

/**
 * DeliveryTrial runs a source or a plugin, such as cents@2. The webhook gives the URL and the headers, and the first
 * input fits it: a real event, or else a sample. The other properties are those of Trial.
 * @param {{source?: string, plugin?: string, webhook?: import('./newest-event.js').Subscriber & {id: string},
 *   [prop: string]: any}} props
 */
export function DeliveryTrial({source, plugin, webhook, ...rest}) {
  const [loadedTypes] = useEventTypes({expected: true});
  const types = loadedTypes ?? [];
  const samples = types.filter(canTest).map(sourceOf);
  const first = sampleFor(types, webhook?.events ?? []) ?? sampleFor(types, ['*']);

  const {events, channels, customer} = webhook ?? {events: ['*']};
  const search = {subscriber: {events, channels, customer}, type: first};
  const {data: newest} = useApi(loadedTypes ? JSON.stringify(search) : null, {
    get: loadNewest,
    keepOld: true,
  });

  const path = plugin ? `/api/plugins/${plugin}/test` : '/api/plugins/test';
  const kind = {
    samples: [...(newest ?? []), ...samples],
    firstSample: newest && (newest[0] ?? samples.find(sample => sample.key === first)),
    loadEvent,
    search: {preferred: webhook?.events},
    fieldsOf,
    requestOf: fields => ({path, body: {...fields, source, webhook_id: webhook?.id}}),
    failureOf: result => (result.decision === 'error' ? result.reason : undefined),
    Verdict,
    views,
  };
  return html`<${Trial} kind=${kind} ...${rest}/>`;
}

const Verdict = ({result: {decision, reason}}) => html`<span class="row" data-decision=${decision}>
  <${Badge} is=${decision}/>${decision === 'drop' && html`<${Text}>${reason}</>`}</span>`;

const NoRequest = () => html`<p class="soft">No request would be sent.</p>`;

const headOf = ({method, url}, headers) =>
  [`${method ?? ''} ${url}`.trim(), ...headers.map(header => header.join(': '))].join('\n');

function ExactBody({body, body_base64: binary}) {
  if (!body) return html`<p class="soft small">Empty body.</p>`;

  return html`<${Code}>${binary ?? body}</>
    ${binary && html`<p class="soft small">The body is not UTF-8, and is shown as Base64.</p>`}`;
}

// Request leaves out the headers that every request has, and indents JSON.
function Request({result: {request, headers, output_type}}) {
  if (!request) return html`<${NoRequest}/>`;

  const own = ['content-type', ...Object.keys(headers).map(name => name.toLowerCase())];
  const shown = Object.entries(request.headers).filter(([name]) => own.includes(name.toLowerCase()));
  return html`<div class="stack tight" data-request><${Code}>${headOf(request, shown)}</>
    ${output_type ? html`<${ExactBody} ...${request}/>` : html`<${Json} value=${request.body}/>`}</div>`;
}

function ExactRequest({result: {request}}) {
  if (!request) return html`<${NoRequest}/>`;

  return html`<div class="stack tight" data-request><${Code}>${headOf(request, Object.entries(request.headers))}</>
    <${ExactBody} ...${request}/></div>`;
}

function Changes({result: {request, decision, input, output, output_type}}) {
  if (!request) return html`<${NoRequest}/>`;
  if (decision !== 'output') return html`<p class="soft">The body is unchanged.</p>`;
  if (output_type)
    return html`<p class="soft">The body is replaced by one of the type <${Text}>${output_type}</>.</p>`;

  return html`<${Diff} before=${input} after=${JSON.stringify(output)}/>`;
}

const views = [
  ['request', 'Request', Request],
  ['changes', 'Changes', Changes],
  ['exact', 'Exact', ExactRequest],
];
