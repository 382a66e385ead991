// Shows the fields that two people have changed, and asks which value each one gets.
import {html, useState, Text} from '../kit.js';
import {Modal, Checkbox} from './parts.js';
import {isSame, mask} from './merge.js';

// The labels that don't follow from the name of a field.
const labels = {
  url: 'URL',
  headers: 'Custom headers',
  ip_whitelist: 'IP allowlist',
  max_retries: 'Maximum attempts',
  max_in_flight: 'Concurrent requests',
  per_second: 'Rate limit',
  source: 'Script',
  auth: 'Authentication',
  tls: 'TLS',
};

const wordsOf = name => labels[name] || name[0].toUpperCase() + name.slice(1).replaceAll('_', ' ');
const labelOf = field => field.split('.').map(wordsOf).join(' › ');

const secretField = /(password|secret|refresh_token|private_key|secret_access_key|tls\.key)$/;

function textOf(field, value, showsSecrets) {
  if (value === '' || value == null) return '';
  if (!showsSecrets && secretField.test(field)) return mask;
  if (Array.isArray(value)) return value.map(entry => textOf(field, entry, showsSecrets)).join('\n');
  if (typeof value !== 'object') return String(value);

  return Object.entries(value)
    .filter(([, member]) => member !== '' && member != null)
    .map(([key, member]) => `${key}: ${textOf(`${field}.${key}`, member, showsSecrets)}`)
    .join('\n');
}

// sideText returns one side of a conflict. Hidden headers say which values are new, because all masks look the same.
function sideText(conflict, side, showsSecrets) {
  if (conflict.field !== 'headers' || showsSecrets)
    return textOf(conflict.field, conflict[side], showsSecrets);

  const before = conflict.base.split('\n');
  const hide = line => line.replace(/:.*/, `: ${mask}${before.includes(line) ? '' : ' (new)'}`);
  return conflict[side].split('\n').map(hide).join('\n');
}

const sides = {theirs: 'Keep theirs', mine: 'Use mine', both: 'Combine both'};

function Conflict({conflict, choice, onChoose, showsSecrets}) {
  const {field, base, theirs, both} = conflict;
  const option = side => html`<div class="field">
    <label class="check"><input type="radio" name=${'conflict ' + field} checked=${choice === side}
      onChange=${() => onChoose(side)}/>${sides[side]}</label>
    <pre tabindex="0"><${Text}>${sideText(conflict, side, showsSecrets) || '(empty)'}</></pre></div>`;

  return html`<div class="conflict stack tight" role="radiogroup" aria-label=${labelOf(field)}>
    <h3>${labelOf(field)}</h3>
    ${isSame(base, theirs) && html`<p class="soft">The stored secret can’t be shown. They may have replaced it.</p>`}
    <div class="sides">${option('theirs')}${option('mine')}${both !== undefined && option('both')}</div></div>`;
}

/**
 * ConflictDialog answers with the chosen side of each field, or with nothing if it is closed.
 * @param {{conflicts: import('./merge.js').Conflict[], answer: (choices?: Record<string, string>) => void}} props
 */
export function ConflictDialog({conflicts, answer}) {
  const [choices, setChoices] = useState({});
  const [showsSecrets, setShowsSecrets] = useState(false);
  const hasSecret = conflict =>
    ['mine', 'theirs'].some(side => sideText(conflict, side, true) !== sideText(conflict, side, false));

  const row = conflict => html`<${Conflict} conflict=${conflict} choice=${choices[conflict.field]}
    showsSecrets=${showsSecrets} onChoose=${side => setChoices({...choices, [conflict.field]: side})}/>`;
  const reveal = html`<${Checkbox} checked=${showsSecrets} onChange=${setShowsSecrets}>Show secret values</>`;

  return html`<${Modal} drawer title="Someone else has changed this" onClose=${() => answer()}>
    <p>They saved while you were editing. Choose a value for each field. All other changes are kept.</p>
    ${conflicts.some(hasSecret) && reveal}
    ${conflicts.map(row)}
    <div class="row">
      <button type="button" class="main" disabled=${conflicts.some(({field}) => !choices[field])}
        onClick=${() => answer(choices)}>Save these values</button>
      <button type="button" onClick=${() => answer()}>Back to the form</button></div></>`;
}
