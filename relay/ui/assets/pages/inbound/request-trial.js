// @ts-check
// The test of a plugin at an inbound endpoint: its sample requests, and the events and the response that they cause.
import {html, apiRequest, count, plural, query, useApi, useState, Text, Time} from '../../kit.js';
import {Warnings} from '../../components/parts.js';
import {Code, Json} from '../../components/code.js';
import {Result} from './requests.js';
import {Trial} from '../trial/trial.js';

/** @typedef {{method?: string, query?: any, headers?: Record<string, string>, body?: any}} Sample */

const maxShownEvents = 20;

/** @param {Sample} sample */
const requestOfExample = ({method = 'POST', query = '', headers = {}, body}) => ({
  method,
  headers,
  query: Object.fromEntries(new URLSearchParams(query)),
  body,
});

// A script gets the fields of a form as an object, but the node must get the form.
function fieldsOf(request) {
  const type = Object.entries(request.headers ?? {}).find(([name]) => name.toLowerCase() === 'content-type');
  const isForm = /x-www-form-urlencoded/i.test(type?.[1]) && request.body instanceof Object;
  if (!isForm) return {request};

  const fields = Object.entries(request.body).flatMap(([name, values]) =>
    [values].flat().map(one => [name, one]),
  );
  return {request: {...request, body: new URLSearchParams(fields).toString()}};
}

/**
 * RequestTrial runs a source or a plugin. The first request is that of the script's example, or else the oldest kept
 * one, the newest stored one, or the provider's sample. The other properties are those of Trial.
 * @param {{source?: string, plugin?: string,
 *   inbound: {id: string, name: string, kept_requests?: number, plugin?: object},
 *   example?: {title: string, request: Sample | null}, [prop: string]: any}} props
 */
export function RequestTrial({source, plugin, inbound: endpoint, example, ...rest}) {
  const path = `/api/inbound/${endpoint.id}/test`;
  const loadExact = async exact => ({value: (await apiRequest('POST', path, exact)).data.input, exact});

  // After a plugin, an event no longer shows what the request was.
  const [hasPlugin] = useState(Boolean(endpoint.plugin));
  const stored = useApi(hasPlugin ? null : '/api/events' + query({event: endpoint.name + '.*', limit: 10}));
  const newest = stored.data?.find(e => e.data);
  const loadEvent = e => loadExact({event_id: e.id, ordering_key: e.ordering_key ?? undefined});

  const samples = [
    example?.request && {
      key: 'example ' + example.title,
      label: 'Request for ' + example.title,
      load: async () => ({value: requestOfExample(example.request)}),
    },
    endpoint.kept_requests > 0 && {
      key: 'kept',
      label: 'Oldest kept request',
      load: () => loadExact({kept: true}),
    },
    newest && {key: 'newest', label: 'Newest request', load: () => loadEvent(newest)},
    {key: 'sample', label: 'Sample request', load: () => loadExact({})},
  ].filter(Boolean);

  const kind = {
    samples,
    firstSample: hasPlugin || !stored.loading ? samples[0] : undefined,
    loadEvent,
    search: {filter: {event: endpoint.name + '.*'}},
    fieldsOf,
    requestOf: fields => ({path, body: {...fields, source, plugin}}),
    failureOf: result => result.error ?? undefined,
    Verdict,
    views,
  };
  return html`<${Trial} kind=${kind} ...${rest}/>`;
}

const Verdict = ({result}) =>
  html`<${Result} request=${result}/><span>${plural(result.events.length, 'event')}</span>`;

function eventDetails({event, id, ordering_key, created_at, data}, i) {
  return html`<details open=${i === 0} data-event>
    <summary><code class="wrap"><${Text}>${event}</></code></summary>
    <div class="stack tight"><dl class="small">
        <dt>ID</dt><dd>${id ?? 'None, so a repeated request makes a second event'}</dd>
        <dt>Ordering key</dt><dd><${Text}>${ordering_key ?? 'None'}</></dd>
        <dt>Created</dt><dd>${created_at ? html`<${Time} exact at=${created_at}/>` : 'The node’s time'}</dd></dl>
      <${Json} value=${data}/></div></details>`;
}

function Response({response, headers}) {
  const lines = Object.entries(headers).map(header => header.join(': '));
  if (!response && lines.length === 0) return null;

  const text = response
    ? [`${response.status} ${response.content_type}`, ...lines, '', response.body]
    : lines;
  return html`<div data-response><h3>Response</h3><${Code}>${text.join('\n')}</></div>`;
}

function Events({result: {warnings, response, response_headers = {}, events}}) {
  const hidden = events.length - maxShownEvents;
  return html`<${Warnings} all=${warnings.map(message => ({message}))}/>
    <${Response} response=${response} headers=${response_headers}/>
    ${events.slice(0, maxShownEvents).map(eventDetails)}
    ${hidden > 0 && html`<p class="soft">And ${count(hidden)} more.</p>`}`;
}

const views = [
  ['events', 'Events', Events],
  ['input', 'As the plugin gets it', ({result}) => html`<${Json} value=${result.input}/>`],
];
