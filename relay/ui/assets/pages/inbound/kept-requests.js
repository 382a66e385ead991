// The requests that an inbound endpoint keeps because they could not become events: their list, and their retry.
import {html, useState, useList, useOnChange, apiRequest, hasRole, plural, eventAddress} from '../../kit.js';
import {ApiText, Link, Text, Time} from '../../kit.js';
import {Panel, Modal, Empty, Loaded, ActionButton} from '../../components/parts.js';
import {Table} from '../../lists/table.js';

/** @typedef {{id: string, name: string, plugin: object | null, kept_requests?: number}} Endpoint */

/** @param {{name: string}} endpoint */
export const pageOf = endpoint => '/webhooks/inbound/' + encodeURIComponent(endpoint.name);

/** KeptCount is the number of kept requests, as a link to their list. @param {{endpoint: Endpoint}} props */
export const KeptCount = ({endpoint}) => html`<${Link} class="badge bad" href=${pageOf(endpoint) + '/kept'}
  onClick=${e => e.stopPropagation()}>${plural(endpoint.kept_requests, 'kept request')}</>`;

/** retryAll returns the sum of all steps of a retry. @param {{id: string}} endpoint */
async function retryAll(endpoint) {
  const total = {retried: 0, events: 0, failed: 0, waiting: 0, failures: []};
  let cursor = null;
  do {
    const {data: step} = await apiRequest('POST', `/api/inbound/${endpoint.id}/retry`, {cursor});
    for (const name of ['retried', 'events', 'failed', 'waiting']) total[name] += step[name];
    if (total.failures.length === 0) total.failures = step.failures;
    cursor = step.next_cursor;
  } while (cursor);
  return total;
}

/** @param {{eventId: string, onErase: (eventId: string) => Promise<any>}} props */
function Erase({eventId, onErase}) {
  const [isOpen, setIsOpen] = useState(false);
  const erase = async () => {
    await apiRequest('DELETE', `/api/events/${eventId}/data`);
    setIsOpen(false);
    await onErase(eventId);
  };
  const dialog = () => html`<${Modal} title="Erase this request?" onClose=${() => setIsOpen(false)}>
    <p>It will reach no webhook, and its sender won’t repeat it.</p>
    <div class="row">
      <${ActionButton} class="danger" action=${erase} success="Request erased">Erase request</></div></>`;

  return html`<button class="mini" onClick=${() => setIsOpen(true)}>Erase …</button>${isOpen && dialog()}`;
}

const Failure = ({event_id, reason, onErase}) => html`<div class="row spread"><div class="lines small">
    <${Link} class="mono wrap" href=${eventAddress(event_id)}>${event_id}</>
    <p class="wrap"><${Text}>${reason}</></p></div>
  <${Erase} eventId=${event_id} onErase=${onErase}/></div>`;

const Outcome = ({retried, events, failed, waiting, failures, onErase}) => html`
  <p>${plural(retried, 'request')} passed, with ${plural(events, 'new event')}.
    ${failed > 0 && ` ${plural(failed, 'request')} failed again.`}
    ${waiting > 0 && ` ${plural(waiting, 'request')} stayed behind a failed one with the same ordering key.`}</p>
  ${failures.map(failure => html`<${Failure} key=${failure.event_id} ...${failure} onErase=${onErase}/>`)}`;

/**
 * KeptRequests offers a retry, and shows its outcome. With isListed, the list of the requests follows.
 * @param {{endpoint: Endpoint, onChange: () => Promise<any>, isListed?: boolean}} props
 */
export function KeptRequests({endpoint, onChange, isListed}) {
  const [outcome, setOutcome] = useState();
  const kept = endpoint.kept_requests;
  if (!kept && !outcome) return isListed && html`<${Panel}><${Empty} title="No kept requests"/></>`;

  const retry = async () => {
    try {
      setOutcome(await retryAll(endpoint));
    } finally {
      await onChange();
    }
  };
  const onErase = eventId => {
    setOutcome(last => last && {...last, failures: last.failures.filter(f => f.event_id !== eventId)});
    return onChange();
  };

  const requests = plural(kept, 'request');
  const canRetry = hasRole('manage') && !!endpoint.plugin;
  const offer = () => html`<div class="note bad row spread">
    <span><b>${isListed ? requests : html`<${Link} href=${pageOf(endpoint) + '/kept'}>${requests}</>`}</b>
      ${' '}could not become events. Kept requests reach no webhook until you
      ${endpoint.plugin ? ' correct the' : ' attach a'} plugin, and retry them.</span>
    ${canRetry && html`<${ActionButton} class="main" action=${retry}>Retry kept requests</>`}</div>`;

  return html`<${Panel} title=${isListed ? 'Retry' : 'Kept requests'}><div class="stack">
      ${kept > 0 && offer()}
      <div class="stack tight" role="status">
        ${outcome && html`<${Outcome} ...${outcome} onErase=${onErase}/>`}</div></div></>
    ${isListed && kept > 0 && html`<${List} endpoint=${endpoint} onErase=${onErase}/>`}`;
}

const heads = html`<th class="hide">Time</th><th>Topic and error on arrival</th>
  <th><span class="unseen">Actions</span></th>`;

/** @param {{endpoint: Endpoint, onErase: (eventId: string) => Promise<any>}} props */
function List({endpoint, onErase}) {
  const list = useList(`/api/inbound/${endpoint.id}/kept?limit=200`);

  // The rows are loaded again whenever the number is, so both agree.
  useOnChange(endpoint, list.reload);

  if (list.error?.status === 404 && !list.data) {
    return html`<p class="note">The list needs a newer release on all nodes. A retry works without it.</p>`;
  }

  const row = ({event_id, at, event, reason}) => {
    const time = at && html`<${Time} at=${at}/>`;
    return html`<tr key=${event_id}>
      <td class="top hide">${time}</td>
      <td class="rest top">
        <${Link} class="mono wrap" href=${eventAddress(event_id)}><${Text}>${event ?? event_id}</></>
        <div><span class="phone soft small">${time}</span></div>
        ${reason && html`<p class="soft small wrap"><${ApiText}>${reason}</></p>`}</td>
      <td class="top">${hasRole('manage') && html`<${Erase} eventId=${event_id} onErase=${onErase}/>`}</td></tr>`;
  };
  return html`<${Loaded} of=${list}>${() => html`<${Table} list=${list} row=${row} heads=${heads}/>`}</>`;
}

/** @param {{name: string, loaded: {reload: () => Promise<any>}}} props loaded is the endpoint, from useApi */
export const KeptPage = ({name, loaded}) => html`<div class="page">
  <div class="head"><div class="grow">
    <p class="crumbs"><${Link} href="/webhooks/inbound">Inbound</> / <${Link} href=${pageOf({name})}>${name}</> /</p>
    <h1>Kept requests</h1><p class="sub">Oldest first, the order in which they are retried</p></div></div>
  <${Loaded} of=${loaded}>${endpoint => html`
    <${KeptRequests} isListed endpoint=${endpoint} onChange=${loaded.reload}/>`}</></div>`;
