// The retry schedule of a webhook: its presets, and a drawing of the attempts.
import {html, useApi, duration} from '../../kit.js';
import {Field, Select} from '../../components/parts.js';
import {attemptTimes} from './schedule.js';

// RetryPlan draws the attempts on a logarithmic time axis.
export function RetryPlan({attempts, retry}) {
  const times = attemptTimes(attempts, retry),
    last = times[times.length - 1];
  const x = t => 18 + (last ? (560 * Math.log1p(t / 250)) / Math.log1p(last / 250) : 0);
  let lastLabel = -99; // x of the last label: labels must not overlap
  const point = (t, i) => {
    const hasLabel = x(t) - lastLabel > 52;
    if (hasLabel) lastLabel = x(t);
    return html`<circle cx=${x(t)} cy="26" r=${times.length > 16 ? 4 : 6}>
        <title>Attempt ${i + 1}: ${i ? duration(t) + ' after the event' : 'immediately'}</title></circle>
      ${
        hasLabel &&
        html`<text x=${i ? x(t) : 8} y="52" text-anchor=${i ? 'middle' : 'start'}>
        ${i ? '+' + duration(t) : 'immediately'}</text>`
      }`;
  };
  const label = `Attempts: immediately${times
    .slice(1, 10)
    .map(t => ', after ' + duration(t))
    .join('')}`;
  return html`<svg class="plan" viewBox="0 0 620 62" preserveAspectRatio="xMinYMid" role="img" aria-label=${label}>
    <line x1="18" x2="600" y1="26" y2="26"/>${times.map(point)}</svg>`;
}

const isSame = (a, b) =>
  a.max_retries === b.max_retries && Object.keys(a.retry).every(name => +a.retry[name] === +b.retry[name]);

const capitalized = text => text[0].toUpperCase() + text.slice(1);

// outageHint says what the schedule means: how long an outage may last.
function outageHint({max_retries, retry}) {
  const span = attemptTimes(max_retries, retry).at(-1);
  const limit = span ? `for longer than ${duration(span)}` : 'at that moment';
  return (
    `If the receiver is down ${limit}, the delivery fails. ` +
    'It is listed under Failed deliveries, where you can send it again.'
  );
}

// RetryPreset selects a named schedule. Of a new webhook, value is the preset's name. Of an existing
// webhook, current is its schedule, which may be a custom one. forService means that a new webhook is for
// mail or a chat service, whose default the node chooses.
export function RetryPreset({value, current, forService, onChange, error}) {
  const {data: presets} = useApi('/api/retry-presets');
  if (!presets) return null; // a node of an older version has none
  const [byDefault, ...others] = presets;
  const listed = others.filter(p => current || forService || !isSame(p, byDefault));
  const selected = current
    ? listed.find(p => isSame(p, current))
    : presets.find(p => p.name === (value || 'default')) || byDefault;
  const schedule = current || (forService && selected === byDefault ? null : selected);
  const usual = forService ? 'As the service needs' : capitalized(byDefault.description);
  const options = [
    current ? ['', 'Custom'] : ['default', `${usual} (default)`],
    ...listed.map(p => [p.name, capitalized(p.description)]),
  ];
  return html`<${Field} label=${current ? 'Preset' : 'Retries'} error=${error} hint=${schedule && outageHint(schedule)}>
      <${Select} name="preset" value=${selected?.name || ''} options=${options}
        onChange=${name => onChange(presets.find(p => p.name === name))}/></>
    ${!current && schedule && html`<${RetryPlan} attempts=${schedule.max_retries} retry=${schedule.retry}/>`}`;
}
