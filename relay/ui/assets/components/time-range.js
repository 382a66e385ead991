// The control for a range of time, and the range that it means.
import {html, useState} from '../kit.js';

/** @typedef {{range?: string, since?: string, until?: string}} TimeParams */

const minute = 60e3;
const hour = 60 * minute;
const day = 24 * hour;

const options = [
  ['15m', 'Last 15 min'],
  ['1h', 'Last hour'],
  ['today', 'Today'],
  ['yesterday', 'Yesterday'],
  ['night', 'Last night (18:00–08:00)'],
  ['24h', 'Last 24 hours'],
  ['7d', 'Last 7 days'],
  ['custom', 'Custom …'],
];

// at returns the time at an hour of a day near now, in the viewer's time zone.
/** @type {(now: number, hours: number, days?: number) => number} */
function at(now, hours, days = 0) {
  const date = new Date(now);
  date.setDate(date.getDate() + days);
  return date.setHours(hours, 0, 0, 0);
}

/** @type {Record<string, (now: number) => [since: number, until?: number]>} */
const ranges = {
  '15m': now => [now - 15 * minute],
  '1h': now => [now - hour],
  today: now => [at(now, 0)],
  yesterday: now => [at(now, 0, -1), at(now, 0) - 1],
  night: now => [at(now, 18, -1), at(now, 8)],
  '24h': now => [now - day],
  '7d': now => [now - 7 * day],
};

/** @param {number | string | undefined} time */
const toISO = time => {
  const date = new Date(time ?? NaN);
  return Number.isNaN(date.getTime()) ? undefined : date.toISOString();
};

// bound leaves an unreadable time for the API to refuse. Without the time, a replay would select everything.
/** @param {string | undefined} time */
const bound = time => toISO(time) ?? (time || undefined);

/**
 * endOfSecond returns the last millisecond of a time's second. Lists show whole seconds, and a range that ends at the
 * time of a row must include that row.
 * @param {string} time
 */
export const endOfSecond = time => toISO(new Date(time).setUTCMilliseconds(999));

/**
 * timeFilter returns since and until for the API. They stay the same for a minute, and so does the
 * path of a list. Times that were set win over a named range.
 * @type {(params: TimeParams, now?: number) => {since?: string, until?: string}}
 */
export function timeFilter({range, since, until}, now = Date.now()) {
  if (since || until) return {since: bound(since), until: bound(until)};
  const rounded = Math.floor(now / minute) * minute;
  const [from, to] = ranges[range ?? '']?.(rounded) ?? [];
  return {since: toISO(from), until: to && to > now ? undefined : toISO(to)};
}

/**
 * statsRange returns the range that a page of statistics shows, and the API's parameters for it. The API has wider
 * steps for its windows than for any other range.
 * @param {TimeParams} params
 */
export function statsRange(params) {
  const range = params.since || params.until ? params : {range: params.range || '24h'};
  const isWindow = ['1h', '24h', '7d'].includes(range.range ?? '');
  return {range, period: isWindow ? {window: range.range} : timeFilter(range)};
}

/**
 * localTime returns a time as an <input type="datetime-local"> has it.
 * @param {string | undefined} time
 */
export function localTime(time) {
  const date = new Date(time ?? NaN);
  if (Number.isNaN(date.getTime())) return '';
  const two = (/** @type {number} */ n) => String(n).padStart(2, '0');
  const days = [String(date.getFullYear()).padStart(4, '0'), two(date.getMonth() + 1), two(date.getDate())];
  const seconds = date.getSeconds() ? ':' + two(date.getSeconds()) : '';
  return `${days.join('-')}T${two(date.getHours())}:${two(date.getMinutes())}${seconds}`;
}

/**
 * TimeRange edits the query parameters range, or since and until. A range that is required can't be
 * "Any time". Charts have steps of five minutes, so their ranges start at an hour.
 * @param {{params: TimeParams, onChange: (changes: TimeParams) => void, required?: boolean,
 *   forCharts?: boolean, defaultText?: string}} props defaultText offers no range under that name
 */
export function TimeRange({params, onChange, forCharts = false, required = forCharts, defaultText = ''}) {
  const [isOpen, setIsOpen] = useState(false); // a time that is being typed is empty for a moment
  const isCustom = Boolean(isOpen || params.range === 'custom' || params.since || params.until);
  const select = range => {
    setIsOpen(range === 'custom');
    if (range !== 'custom') return onChange({range, since: '', until: ''});
    onChange({range: '', ...timeFilter(params.range ? params : {range: '24h'})});
  };
  const time = (name, label) => html`<label class="stacked"><span>${label}</span>
    <input type="datetime-local" step="1" value=${localTime(params[name])} onChange=${e => {
      const {value} = e.target;
      if (value && value < '2000') return; // the year is being typed
      setIsOpen(true);
      const read = name === 'until' && !forCharts ? endOfSecond : toISO;
      onChange({range: '', [name]: read(value) ?? ''});
    }} onBlur=${e => {
      // A date without a time has no value, so it must not look like a limit.
      if (e.target.validity.badInput) e.target.value = '';
    }}/></label>`;
  const current = isCustom ? 'custom' : params.range || '';
  const offered = forCharts && current !== '15m' ? options.slice(1) : options;
  const all = required && !defaultText ? offered : [['', defaultText || 'Any time'], ...offered];
  return html`<select aria-label="Time range" value=${current} onChange=${e => select(e.target.value)}>
      ${all.map(([value, text]) => html`<option value=${value} selected=${value === current}>${text}</option>`)}
    </select>
    ${isCustom && [time('since', 'From'), time('until', 'To')]}`;
}
