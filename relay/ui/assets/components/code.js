// Components that show code: commands, JSON, and the difference between two texts.
import {html, useMemo, useState, Text} from '../kit.js';
import {CopyButton} from './parts.js';
import {diffLines, foldLines} from '../text/diff.js';
import {parseJSON} from '../api/exact-json.js';

const Block = ({text, children}) => html`<div class="code"><pre tabindex="0">${children}</pre>
  <${CopyButton} text=${text}/></div>`;

export const Code = ({children}) => html`<${Block} text=${children}><${Text}>${children}</></>`;

// indented returns a value as indented JSON. A text is read as JSON first, and stays as it is if that fails.
export function indented(value) {
  if (typeof value !== 'string') return JSON.stringify(value, null, 2);
  try {
    return JSON.stringify(parseJSON(value), null, 2);
  } catch {
    return value;
  }
}

// Json highlights a value, or a text that may be JSON. Keys, strings and other tokens have a colour each.
const token = /("(?:[^"\\]|\\.)*"(\s*:)?|-?\d[\d.eE+-]*|\b(?:true|false|null)\b)/g;
const maxHighlighted = 65536;
export function Json({value}) {
  const text = indented(value),
    parts = [];
  let end = 0;
  for (const match of text.length < maxHighlighted ? text.matchAll(token) : []) {
    const colour = match[2] ? 'k' : match[0][0] === '"' ? 's' : 'n';
    parts.push(text.slice(end, match.index), html`<span class=${colour}><${Text}>${match[0]}</></span>`);
    end = match.index + match[0].length;
  }
  return html`<${Block} text=${text}>${parts}<${Text}>${text.slice(end)}</></>`;
}

// Logs shows what a plugin logged in a call.
export const Logs = ({all}) =>
  all.map(
    line => html`
  <p class="mono"><span class="soft">${line.level}</span> <${Text}>${line.message}</></p>`,
  );

// Diff shows what was removed from a text and what was added, line by line. Folded lines are shown on request.
const signs = {same: ['', '  '], removed: ['del', '− '], added: ['add', '+ ']};
export function Diff({before, after}) {
  const [isFull, setIsFull] = useState(false);
  const lines = useMemo(() => diffLines(indented(before), indented(after)), [before, after]);
  if (!lines)
    return html`<p class="soft">The texts differ too much to compare them. This is the new one.</p>
      <${Json} value=${after}/>`;

  const line = ({kind, text, count, areRemoved}) =>
    kind === 'folded'
      ? html`<button type="button" class="plain mini" onClick=${() => setIsFull(true)}>
          ${count} ${areRemoved ? 'removed' : 'unchanged'} lines</button>`
      : html`<span class=${signs[kind][0]}>${signs[kind][1]}<${Text}>${text}</></span>`;
  return html`<pre class="diff" tabindex="0">${(isFull ? lines : foldLines(lines)).map(line)}</pre>`;
}
