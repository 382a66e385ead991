// Shows what a schema would do with the newest stored events of its type.
import {html, useRef, useLayoutEffect, Text, count, plural} from '../../kit.js';
import {Warnings} from '../../components/parts.js';

/** @type {(preview: {checked: number, refused: number}, isInbound: boolean) => string[]} */
function verdict({checked, refused}, isInbound) {
  const events = plural(checked, 'recent event');
  if (checked === 0) return ['', 'No stored event of this type could be checked.'];
  if (refused === 0) return ['good', `This schema accepts ${count(checked)} of ${events}.`];
  if (isInbound) return ['warn', `${count(refused)} of ${events} would be stored with a warning.`];
  return ['bad', `This schema would refuse ${count(refused)} of ${events}.`];
}

/** SchemaPreview shows a response of the API's preview. isInbound means that an endpoint publishes the type. */
export function SchemaPreview({of: {data, warnings}, isInbound}) {
  const note = useRef();
  useLayoutEffect(() => void note.current.scrollIntoView({block: 'center'}), [data]);

  const [level, text] = verdict(data, isInbound);
  const reason = r => html`<p class="wrap"><${Text}>${r.message}</><br/>
    <span class="small">${plural(r.events, 'event')}, such as <code><${Text}>${r.event_id}</></code></span></p>`;

  return html`<${Warnings} all=${warnings}/>
    <div ref=${note} class=${'note stack tight ' + level} role="status"><b>${text}</b>
      ${data.reasons.map(reason)}
      ${data.skipped > 0 && html`<p>Skipped because their data is not stored: ${count(data.skipped)}.</p>`}
      ${data.timed_out && html`<p>The time ran out, so older events were left out.</p>`}</div>`;
}
