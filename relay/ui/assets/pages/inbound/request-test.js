// Runs a plugin on a sample request to an inbound endpoint, without storing anything.
import {html, useState, useEffect, apiRequest, count, plural, duration, Text, Time} from '../../kit.js';
import {Panel, Field, Select, ActionButton, ErrorNote, Warnings} from '../../components/parts.js';
import {Code, Json, Logs, indented} from '../../components/code.js';
import {Result} from './requests.js';

/** @typedef {{method?: string, query?: any, headers?: Record<string, string>, body?: any}} Sample */

const methods = ['POST', 'GET', 'HEAD', 'PUT', 'PATCH', 'DELETE'].map(method => [method, method]);
const maxShownEvents = 20;

/** @param {Sample} sample */
const valuesOf = ({method = 'POST', query = '', headers = {}, body = ''}) => ({
  method,
  query: new URLSearchParams(query).toString(),
  headers: Object.entries(headers)
    .map(header => header.join(': '))
    .join('\n'),
  body: indented(body),
});

/** @param {string} line */
function parseHeader(line) {
  const [, name, value] = line.match(/^([^:]+):(.*)/) || [];
  if (!name) throw {message: 'Each line of the headers must have the form “Name: value”.'};
  return [name.trim(), value.trim()];
}

const hasBody = method => method !== 'GET' && method !== 'HEAD';

/** @param {ReturnType<typeof valuesOf>} values */
const parseRequest = ({method, query, headers, body}) => ({
  method,
  query: Object.fromEntries([...new URLSearchParams(query.trim())].reverse()), // the first of repeated names counts
  headers: Object.fromEntries(
    headers
      .split('\n')
      .filter(line => line.trim())
      .map(parseHeader),
  ),
  body: hasBody(method) ? body : '',
});

/**
 * useRequestTest has the state of a RequestTest. The request starts as sample, or else as the oldest kept one or the
 * provider's. codeOf returns the plugin or source, and the config. onError gets the reason of a failure, and undefined
 * if there was none. run returns the same, and can try other code instead.
 * @param {{id: string, kept_requests?: number}} endpoint
 * @param {() => object} codeOf
 * @param {{sample?: Sample, onError?: (message?: string) => void}} [options]
 */
export function useRequestTest(endpoint, codeOf, {sample, onError} = {}) {
  const [values, setValues] = useState();
  const [outcome, setOutcome] = useState({});
  const send = async test => (await apiRequest('POST', `/api/inbound/${endpoint.id}/test`, test)).data;

  useEffect(() => {
    if (sample) return setValues(valuesOf(sample));
    send(endpoint.kept_requests > 0 ? {kept: true} : {}).then(
      ({input}) => setValues(valuesOf(input ?? {})),
      () => setValues(valuesOf({})), // Run shows an error that lasts
    );
  }, []);

  const run = async instead => {
    let next;
    try {
      next = {result: await send({...(instead ?? codeOf()), request: values && parseRequest(values)})};
    } catch (error) {
      next = {error: error.field === 'config' ? {message: 'Config: ' + error.message} : error};
    }
    setOutcome(next);

    const reason = next.error?.message || next.result.error || undefined;
    onError?.(reason);
    return reason;
  };
  return {...outcome, values, run, change: part => setValues({...values, ...part})};
}

function RequestFields({values, change}) {
  const input = name => ({
    value: values[name],
    spellcheck: false,
    autocapitalize: 'none',
    onInput: e => change({[name]: e.target.value}),
  });

  return html`<div class="two">
      <${Field} label="Method">
        <${Select} value=${values.method} options=${methods} onChange=${method => change({method})}/></>
      <${Field} label="Query"><input placeholder="a=1&b=2" ...${input('query')}/></></div>
    <div class="two">
      <${Field} label="Headers"><textarea rows="6" wrap="off" placeholder="Name: value" ...${input('headers')}/></>
      ${hasBody(values.method) && html`<${Field} label="Body"><textarea rows="6" ...${input('body')}/></>`}</div>`;
}

/**
 * RequestTest edits a request, and shows its events and response. button is a ref to Run.
 * @param {{test: ReturnType<typeof useRequestTest>, button?: object, children?: any}} props
 */
export const RequestTest = ({test, button, children}) => html`<${Panel} title="Test"><div class="stack">
  ${test.values ? html`<${RequestFields} ...${test}/>` : html`<p class="soft">Loading …</p>`}
  ${children}
  ${test.error && html`<${ErrorNote} error=${test.error}/>`}
  <div class="row"><${ActionButton} class="main" ref=${button} action=${test.run}>Run</>
    <span class="soft small">Nothing is stored. The request needs no signature.</span></div>
  <div role="status">${test.result && html`<${Summary} result=${test.result}/>`}</div>
  ${test.result && html`<${Details} ...${test.result}/>`}</div></>`;

const Summary = ({result: r}) => html`<div class="row"><${Result} request=${r}/>
  <span class="soft">${plural(r.events.length, 'event')}, ${duration(r.duration_us / 1000)}</span>
  ${r.error && html`<span class="wrap"><${Text}>${r.error}</></span>`}</div>`;

const eventDetails = (
  {event, id, ordering_key, created_at, data},
  i,
) => html`<details open=${i === 0} data-event>
  <summary><code class="wrap"><${Text}>${event}</></code></summary>
  <div class="stack tight"><dl class="small">
      <dt>ID</dt><dd>${id ?? 'None, so a repeated request makes a second event'}</dd>
      <dt>Ordering key</dt><dd><${Text}>${ordering_key ?? 'None'}</></dd>
      <dt>Created</dt><dd>${created_at ? html`<${Time} exact at=${created_at}/>` : 'The node’s time'}</dd></dl>
    <${Json} value=${data}/></div></details>`;

const Response = ({
  status,
  content_type,
  body,
}) => html`<div class="stack tight" data-response><h3>Response</h3>
  <${Code}>${`${status} ${content_type}\n\n${body}`}</></div>`;

const ResponseHeaders = ({lines}) => html`<div class="stack tight"><h3>Response headers</h3>
  <${Code}>${lines.join('\n')}</></div>`;

function Details({warnings, logs, response, response_headers = {}, events, input}) {
  const headers = Object.entries(response_headers).map(header => header.join(': '));
  const hidden = events.length - maxShownEvents;
  return html`<${Warnings} all=${warnings.map(message => ({message}))}/>
    ${logs.length > 0 && html`<div class="stack tight"><h3>Logs</h3><${Logs} all=${logs}/></div>`}
    ${response && html`<${Response} ...${response}/>`}
    ${headers.length > 0 && html`<${ResponseHeaders} lines=${headers}/>`}
    ${events.slice(0, maxShownEvents).map(eventDetails)}
    ${hidden > 0 && html`<p class="soft">And ${count(hidden)} more.</p>`}
    <details><summary>Input of the plugin</summary><${Json} value=${input}/></details>`;
}
