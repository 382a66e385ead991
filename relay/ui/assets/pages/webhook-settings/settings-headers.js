// Headers as lines of text, and the input that hides their stored values.
import {html, useState, useMemo} from '../../kit.js';
import {Field} from '../../components/parts.js';
import {mask} from '../../components/merge.js';

export const headerLines = headers =>
  Object.entries(headers)
    .map(([name, value]) => name + ': ' + value)
    .join('\n');

export function parseHeaders(text, field) {
  const parse = line => {
    const colon = line.indexOf(':');
    if (colon < 1) throw {field, message: 'Each line must have the form Name: value.'};
    return [line.slice(0, colon).trim(), line.slice(colon + 1).trim()];
  };

  const lines = text.split('\n').map(line => line.trim());
  return Object.fromEntries(lines.filter(Boolean).map(parse));
}

const masked = line => line.replace(/:.*/, ': ' + mask);

/** CustomHeaders shows a mask for each stored value until it is revealed. What the user types stays readable. */
export function CustomHeaders({form}) {
  const [isRevealed, setRevealed] = useState(false);
  const stored = form.initial.headers.split('\n');
  const typed = useMemo(() => new Set(), [form.initial.headers, isRevealed]);

  const hide = line => (!isRevealed && stored.includes(line) && !typed.has(line) ? masked(line) : line);
  const onInput = e => {
    const lines = e.target.value.split('\n');
    typed.clear();
    lines.forEach(line => typed.add(line));
    form.change({headers: lines.map(line => stored.find(one => masked(one) === line) ?? line).join('\n')});
  };

  const toggle = html`<div><button type="button" class="mini" onClick=${() => setRevealed(!isRevealed)}>
    ${isRevealed ? 'Hide values' : 'Show values'}</button></div>`;
  return html`<${Field} label="Custom headers" error=${form.errorOf('headers')}
      hint="One per line, Name: value. Sent with every request. *** keeps the stored value.">
    <textarea name="headers" autocomplete="off" spellcheck=${false} onInput=${onInput}
      value=${form.values.headers.split('\n').map(hide).join('\n')}/>
    ${stored.some(line => line !== masked(line)) && toggle}</>`;
}
