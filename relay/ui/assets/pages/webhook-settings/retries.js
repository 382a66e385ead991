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

export const isSameSchedule = (a, b) =>
  a.max_retries === b.max_retries && Object.keys(a.retry).every(name => +a.retry[name] === +b.retry[name]);

const capitalized = text => text[0].toUpperCase() + text.slice(1);

// outageHint says what an outage means for a delivery. The defaults of a tenant have no auto_replay.
function outageHint({max_retries, retry, auto_replay = true}) {
  if (auto_replay) return 'Deliveries that fail in an outage are resent when the receiver works again.';

  const span = attemptTimes(max_retries, retry).at(-1);
  const limit = span ? `for longer than ${duration(span)}` : 'at that moment';
  return (
    `If the receiver is down ${limit}, the delivery fails. ` +
    'It is listed under Failed deliveries, where you can send it again.'
  );
}

// RetryPreset draws the schedule of a form, and offers the named ones.
export function RetryPreset({form: {values, change}}) {
  const {data = []} = useApi('/api/retry-presets');
  const presets = data.filter(preset => preset.name !== 'default');
  const options = [['', 'Custom'], ...presets.map(preset => [preset.name, capitalized(preset.description)])];
  const choose = name => {
    const preset = presets.find(preset => preset.name === name);
    if (preset) change({max_retries: preset.max_retries, retry: preset.retry});
  };

  const chosen = presets.find(preset => isSameSchedule(preset, values))?.name || '';
  return html`<${RetryPlan} attempts=${+values.max_retries} retry=${values.retry}/>
    <${Field} label="Preset" hint=${outageHint(values)}>
      <${Select} name="preset" value=${chosen} options=${options} onChange=${choose}/></>`;
}
