// The requests that an inbound endpoint keeps because they could not become events, and their retry.
import {html, useState, apiRequest, hasRole, plural, eventAddress, Link, Text} from '../../kit.js';
import {Panel, Modal, ActionButton} from '../../components/parts.js';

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

function Failure({event_id, reason, onErase}) {
  const [stage, setStage] = useState('kept');
  if (stage === 'erased') return null;

  const erase = async () => {
    await apiRequest('DELETE', `/api/events/${event_id}/data`);
    setStage('erased');
    await onErase();
  };
  const dialog = () => html`<${Modal} title="Erase this request?" onClose=${() => setStage('kept')}>
    <p>It will reach no webhook, and its sender won’t repeat it.</p>
    <div class="row">
      <${ActionButton} class="danger" action=${erase} success="Request erased">Erase request</></div></>`;

  return html`<div class="row spread"><div class="lines small">
      <${Link} class="mono wrap" href=${eventAddress(event_id)}>${event_id}</>
      <p class="wrap"><${Text}>${reason}</></p></div>
    <button class="mini" onClick=${() => setStage('asking')}>Erase …</button>
    ${stage === 'asking' && dialog()}</div>`;
}

const Outcome = ({retried, events, failed, waiting, failures, onErase}) => html`
  <p>${plural(retried, 'request')} passed, with ${plural(events, 'new event')}.
    ${failed > 0 && ` ${plural(failed, 'request')} failed again.`}
    ${waiting > 0 && ` ${plural(waiting, 'request')} stayed behind a failed one with the same ordering key.`}</p>
  ${failures.map(failure => html`<${Failure} key=${failure.event_id} ...${failure} onErase=${onErase}/>`)}`;

/** @param {{endpoint: {id: string, kept_requests?: number}, onChange: () => Promise<any>}} props */
export function KeptRequests({endpoint, onChange}) {
  const [outcome, setOutcome] = useState();
  const kept = endpoint.kept_requests;
  if (!kept && !outcome) return null;

  const retry = async () => {
    try {
      setOutcome(await retryAll(endpoint));
    } finally {
      await onChange();
    }
  };
  const offer = () => html`<div class="note bad row spread">
    <span><b>${plural(kept, 'request')}</b> could not become events. Kept requests reach no webhook until you
      correct or attach a plugin, and retry them.</span>
    ${hasRole('manage') && html`<${ActionButton} class="main" action=${retry}>Retry kept requests</>`}</div>`;

  return html`<${Panel} title="Kept requests"><div class="stack">
    ${kept > 0 && offer()}
    <div class="stack tight" role="status">
      ${outcome && html`<${Outcome} ...${outcome} onErase=${onChange}/>`}</div></div></>`;
}
