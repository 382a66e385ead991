// Text for people: times, numbers, plurals, errors, and text that users wrote.
import {h} from '../lib/preact.js';
import {useState, useEffect} from '../lib/hooks.js';
import htm from '../lib/htm.js';
import {session, selectedTenant} from '../api/api.js';
import {basePath} from '../frame/base-path.js';

const html = htm.bind(h);
const minute = 60e3;
const hour = 60 * minute;
const day = 24 * hour;

/**
 * rateUnit returns the unit of time that suits a rate, and its length in seconds.
 * @type {(perSecond: number) => [unit: string, seconds: number]}
 */
export function rateUnit(perSecond) {
  if (perSecond === 0 || perSecond >= 1) return ['s', 1];
  if (perSecond * 60 >= 1) return ['min', 60];
  if (perSecond * 3600 >= 1) return ['h', 3600];
  return ['day', 86400];
}

/**
 * clockOptions returns how every time of day is written: "02:50" or "2:50 AM".
 * @type {(locale?: string) => Intl.DateTimeFormatOptions}
 */
export function clockOptions(locale) {
  const {hour12} = new Intl.DateTimeFormat(locale, {hour: 'numeric'}).resolvedOptions();
  return {hour: hour12 ? 'numeric' : '2-digit', minute: '2-digit'};
}

/**
 * formatsFor returns the functions that write numbers and times for a locale, all in its notation.
 * @param {string} [locale] the browser's by default
 */
export function formatsFor(locale) {
  const whole = new Intl.NumberFormat(locale, {maximumFractionDigits: 0});
  const short = new Intl.NumberFormat(locale, {maximumFractionDigits: 1});
  const decimal = new Intl.NumberFormat(locale, {minimumFractionDigits: 1, maximumFractionDigits: 1});
  const small = new Intl.NumberFormat(locale, {maximumSignificantDigits: 2});
  const percents = new Intl.NumberFormat(locale, {style: 'percent', minimumFractionDigits: 1});
  const wholePercents = new Intl.NumberFormat(locale, {style: 'percent'});
  const clock = clockOptions(locale);
  const date = /** @type {const} */ ({month: 'short', day: 'numeric'});
  const today = new Intl.DateTimeFormat(locale, clock);
  const thisYear = new Intl.DateTimeFormat(locale, {...date, ...clock});
  const otherYear = new Intl.DateTimeFormat(locale, {year: 'numeric', ...date, ...clock});
  const exact = new Intl.DateTimeFormat(locale, {...date, ...clock, second: '2-digit'});
  const exactYear = new Intl.DateTimeFormat(locale, {year: 'numeric', ...date, ...clock, second: '2-digit'});
  const full = new Intl.DateTimeFormat(locale, {
    ...{year: 'numeric', ...date, ...clock, second: '2-digit'},
    ...{fractionalSecondDigits: 3, timeZoneName: 'short'},
  });

  /** @param {number | null | undefined} n */
  const count = n => (n == null ? '–' : whole.format(n));

  return {
    count,

    /** @type {(n: number, one: string, many?: string) => string} */
    plural: (n, one, many = one + 's') => count(n) + ' ' + (n === 1 ? one : many),

    /** @param {number | null | undefined} rate from 0 to 1 */
    percent: rate => (rate == null ? '–' : (rate === 1 ? wholePercents : percents).format(rate)),

    /**
     * rateText writes a rate in the shortest unit of time in which it is at least 1: "12/s", "3/h".
     * @param {number} perSecond
     */
    rateText(perSecond) {
      const [unit, seconds] = rateUnit(perSecond);
      const rate = perSecond * seconds;
      return `${(rate < 10 ? small : whole).format(rate)}/${unit}`;
    },

    /** @param {number | null | undefined} ms */
    duration(ms) {
      if (ms == null) return '–';
      if (ms < 1) return whole.format(1000 * ms) + ' µs';
      if (ms < 1000) return (ms < 10 ? decimal : whole).format(ms) + ' ms';
      if (ms < minute) return short.format(ms / 1000) + ' s';
      if (ms < hour) return short.format(ms / minute) + ' min';
      if (ms < 2 * day) return short.format(ms / hour) + ' h';
      return short.format(ms / day) + ' d';
    },

    /** @param {number} n */
    bytes(n) {
      if (n < 1024) return n + ' B';
      const power = Math.min(4, Math.floor(Math.log2(n) / 10));
      return decimal.format(n / 2 ** (10 * power)) + ' ' + ['KiB', 'MiB', 'GiB', 'TiB'][power - 1];
    },

    /**
     * recentTime is a time in a list: "2 min ago", then the time of day, then with its date.
     * @type {(at: string | number, now?: number) => string}
     */
    recentTime(at, now = Date.now()) {
      const then = new Date(at);
      const age = now - then.getTime();
      if (Math.abs(age) < minute) return 'just now';
      if (age > 0 && age < hour) return `${whole.format(Math.floor(age / minute))} min ago`;
      if (then.toDateString() === new Date(now).toDateString()) return today.format(then);
      return (then.getFullYear() === new Date(now).getFullYear() ? thisYear : otherYear).format(then);
    },

    /**
     * exactTime is a time in a sentence, to the second.
     * @type {(at: string | number, now?: number) => string}
     */
    exactTime(at, now = Date.now()) {
      const then = new Date(at);
      return (then.getFullYear() === new Date(now).getFullYear() ? exact : exactYear).format(then);
    },

    /** @param {string | number} at */
    timeOfDay: at => today.format(new Date(at)),

    /** @param {string | number} at */
    fullTime: at => full.format(new Date(at)),
  };
}

export const {count, plural, percent, rateText, duration, bytes, recentTime, exactTime, timeOfDay, fullTime} =
  formatsFor();

/** @param {string | number} at */
const utc = at => new Date(at).toISOString().replace('T', ' ').replace('Z', ' UTC');
/** @param {string | number} at */
const timeTitle = at => fullTime(at) + '\n' + utc(at);

/** @type {Set<(now: number) => void>} */
const clocks = new Set();
let isTicking = false;

// useNow returns the time, which goes on while the page is visible.
function useNow() {
  const [now, setNow] = useState(Date.now);
  useEffect(() => {
    clocks.add(setNow);
    if (!isTicking) setInterval(() => document.hidden || clocks.forEach(set => set(Date.now())), 15e3);
    isTicking = true;
    return () => void clocks.delete(setNow);
  }, []);
  return now;
}

/**
 * Time shows how long ago something was: "2 min ago". In a sentence, exact makes it a date and time.
 * @param {{at?: string | null, exact?: boolean}} props
 */
export function Time({at, exact}) {
  const now = useNow();
  if (!at) return html`<span class="soft">–</span>`;
  const text = exact ? exactTime(at) : recentTime(at, Math.max(now, Date.now()));
  return html`<time datetime=${at} title=${timeTitle(at)}>${text}</time>`;
}

/**
 * TimeUntil says how far away a time is, after a label: "Next attempt in 3 min". It shows nothing once the time has
 * passed, or without one.
 * @param {{at?: string | null, label: string}} props
 */
export function TimeUntil({at, label}) {
  const [, redraw] = useState(0);
  const seconds = at ? Math.ceil((Date.parse(at) - Date.now()) / 1000) : 0;
  useEffect(() => {
    const timer = seconds > 0 && setInterval(() => redraw(Date.now()), 1000);
    return () => clearInterval(timer);
  }, [seconds > 0]);
  if (seconds <= 0) return null;

  const text =
    seconds < 90
      ? seconds + ' s'
      : seconds < 5400
        ? Math.round(seconds / 60) + ' min'
        : plural(Math.round(seconds / 3600), 'hour');
  return html`<span>${label} <time datetime=${at} title=${timeTitle(at)}>in ${text}</time></span>`;
}

/** @param {{since: string}} props */
export const Age = ({since}) =>
  html`<time datetime=${since} title=${'Since ' + timeTitle(since)}>
  ${duration(Math.max(0, Date.now() - Date.parse(since)))}</time>`;

// Invisible characters, and those that reorder text, are shown by their code point. Joiners are part
// of words and emoji in these places, and stay: between Arabic letters, beside an Indic virama, and
// between two emoji.
const virama = '[\\u094d\\u09cd\\u0a4d\\u0acd\\u0b4d\\u0bcd\\u0c4d\\u0ccd\\u0d4d\\u0dca]';
const arabic = '\\p{Script=Arabic}';
const emoji = '\\p{Extended_Pictographic}';
const joinerInWord = [
  `(?<=${arabic})[\\u200c\\u200d](?=${arabic})`,
  `(?<=${virama})[\\u200c\\u200d]|[\\u200c\\u200d](?=${virama})`,
  `(?<=${emoji}[\\ufe0f\\p{Emoji_Modifier}]?)\\u200d(?=${emoji})`,
].join('|');
const hidden =
  '[\\u0000-\\u0008\\u000b-\\u001f\\u007f-\\u009f\\u00ad\\u061c\\u200b-\\u200f\\u202a-\\u202e\\u2060-\\u2069\\ufeff]';
const special = new RegExp(`((?!${joinerInWord})${hidden})`, 'u');

/** @param {string} char */
const codePoint = char => 'U+' + char.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0');

/**
 * Text shows what users and receivers wrote. visibleText does the same where no element is possible.
 * @param {{children?: any}} props
 */
export const Text = ({children}) => {
  const parts = String(children ?? '').split(special);
  const mark = char => html`<span class="mark">${codePoint(char)}</span>`;
  return html`<bdi>${parts.map((part, i) => (i % 2 ? mark(part) : part))}</bdi>`;
};
/** @param {string} text */
export const visibleText = text =>
  text
    .split(special)
    .map((part, i) => (i % 2 ? codePoint(part) : part))
    .join('');

// ApiText shows a message of the API, with its times in the viewer's time zone.
const timestamp = /(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ)/;
/** @param {{children: string}} props */
export const ApiText = ({children}) =>
  children
    .split(timestamp)
    .map((part, i) => (i % 2 ? html`<${Time} exact at=${part}/>` : html`<${Text}>${part}</>`));

// Shell commands.
/** @param {string} text */
export const shellQuote = text => "'" + String(text).replaceAll("'", "'\\''") + "'";
/** @type {(path: string, body: unknown, method?: string) => string} */
export function curlCommand(path, body, method = 'POST') {
  const lines = [`curl -X ${method} ${location.origin}${basePath}${path}`];
  if (!session.open) lines.push('-H "Authorization: Bearer $EDGERELAY_API_KEY"');
  if (selectedTenant()) lines.push('-H ' + shellQuote('Edgerelay-Tenant: ' + selectedTenant()));
  lines.push('-H "Content-Type: application/json"', '-d ' + shellQuote(JSON.stringify(body, null, 2)));
  return lines.join(' \\\n  ');
}
