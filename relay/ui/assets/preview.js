// Shows a preview: what a change of a webhook or a plugin would do with the newest events.
import {html, Text, count, plural} from './kit.js';
import {Cards} from './parts.js';
import {Diff, indented} from './code.js';

const kinds = [
  ['same', 'same', ''],
  ['changed', 'changed', ''],
  ['newly_dropped', 'newly dropped', 'warn'],
  ['newly_delivered', 'newly delivered', ''],
  ['newly_failing', 'newly failing', 'bad'],
];

// outcomeText returns what a version does with an event, as lines that can be compared.
function outcomeText({outcome, reason, request}) {
  const lines = [reason ? `${outcome}: ${reason}` : outcome];
  if (!request) return lines[0];
  lines.push(`${request.method ?? ''} ${request.url}`.trim());
  lines.push(...Object.entries(request.headers).map(([name, value]) => `${name}: ${value}`));
  return [...lines, '', indented(request.body)].join('\n');
}

/** Preview shows the counts of one webhook's preview, and its differences with those that fail first. */
export function Preview({of: p}) {
  const differences = ([kind, label]) =>
    p.differences
      .filter(d => d.kind === kind)
      .map(
        (d, i) => html`<details open=${i === 0}>
          <summary>${label}: <code><${Text}>${d.event_id}</></code> (<${Text}>${d.event}</>)</summary>
          <${Diff} before=${outcomeText(d.before)} after=${outcomeText(d.after)}/></details>`,
      );
  return html`<section class="stack tight preview">
    <h3><${Text}>${p.webhook_name}</></h3>
    <p class="soft">${plural(p.events, 'event')}, the newest that the webhook subscribes to.
      ${p.skipped > 0 && ` Skipped because their data is not stored: ${count(p.skipped)}.`}
      ${p.timed_out && ' The time ran out, so older events were left out.'}</p>
    <${Cards} all=${kinds.map(([kind, label, colour]) => [count(p[kind]), label, p[kind] > 0 ? colour : ''])}/>
    ${kinds.toReversed().map(differences)}
  </section>`;
}
