// @ts-check
// The numbers and charts of the overview.
import {html, navigate, query, count, duration, percent, rateText, rateUnit, Link, Text} from '../../kit.js';
import {Cards, Empty, Panel} from '../../components/parts.js';
import {Chart, ResponseTimes} from '../../components/charts.js';
import {shareOf} from '../../components/chart-data.js';
import {outcomes} from '../../text/words.js';

/** @typedef {import('../../components/chart-data.js').Range} Range */

const shownTypes = 10;
const minSeconds = 10; // a period that has just begun has no meaningful rate yet

/** @param {{s: any, isAll: boolean, onSelect: (range: Range) => void}} props s is the response of /api/stats */
export function Figures({s, isAll, onSelect}) {
  const isGood = s.success_rate >= 0.99 && s.attention.webhooks === 0 && !s.attention.deliveries_paused_since;
  const colour = isGood ? 'good' : s.success_rate !== null && s.success_rate < 0.9 ? 'bad' : '';
  const cards = html`<${Cards} all=${[
    [count(s.events), `events, ${rateText(s.events_per_second)}`],
    [count(s.attempts - s.failed_attempts), `delivered, ${rateText(s.deliveries_per_second)}`],
    [percent(s.success_rate), 'success rate', colour],
    [count(s.failed), 'failed', s.failed ? 'bad' : ''],
    [count(s.backlog.pending), 'waiting now'],
    [duration(s.p95), 'response time (p95)'],
  ]}/>`;
  if (s.events + s.attempts === 0 && !s.series.some(p => p.backlog))
    return html`${cards}<${Panel}><${Empty} title="No events in this period">
      <p>Publish an event, or choose another time range.</p></></>`;
  // Lists of events are of one tenant.
  const eventsOf = (/** @type {object} */ filter) => '/webhooks/events' + query(filter);
  const onOpen = isAll ? onSelect : (/** @type {Range} */ period) => navigate(eventsOf(period));
  const shared = {step: 1000 * s.step_seconds, onSelect, onOpen};
  const chart = (title, props) =>
    html`<${Panel} title=${title}><${Chart} title=${title} ...${shared} ...${props}/></>`;
  return html`${cards}
    <div class="two">${chart('Events and deliveries', rates(s))}${chart('Success rate', shares(s))}</div>
    <div class="two"><${ResponseTimes} s=${s} ...${shared}/>${chart('Backlog', backlog(s))}</div>
    ${s.events > 0 && html`<${BusiestTypes} s=${s} addressOf=${!isAll && eventsOf}/>`}`;
}

// The axis has one unit of time, which suits the busiest period.
function rates(s) {
  const isMeasured = p => p.seconds >= minSeconds;
  const measured = s.series.filter(isMeasured).flatMap(p => [p.events_per_second, p.deliveries_per_second]);
  const [unit, seconds] = rateUnit(Math.max(0, ...measured));
  return {
    points: s.series.map(p => ({
      ...p,
      eventRate: isMeasured(p) ? p.events_per_second * seconds : null,
      deliveryRate: isMeasured(p) ? p.deliveries_per_second * seconds : null,
    })),
    series: [
      {
        name: 'deliveryRate',
        label: 'Delivered',
        colour: 'chart-succeeded',
        total: rateText(s.deliveries_per_second),
      },
      {
        name: 'eventRate',
        label: 'Events',
        colour: 'chart-p95',
        total: rateText(s.events_per_second),
        isLine: true,
      },
    ],
    axis: {text: n => (Number.isInteger(n) ? `${count(n)}/${unit}` : ''), least: 4},
    describe: p => {
      const withRate = (n, rate) => (isMeasured(p) ? `${count(n)} (${rateText(rate)})` : count(n));
      return [
        ['Events', withRate(p.events, p.events_per_second)],
        ['Delivered', withRate(p.attempts - p.failed_attempts, p.deliveries_per_second)],
      ];
    },
  };
}

// Waiting deliveries have a share too, because the success rate stays high while an outage makes deliveries wait.
function shares(s) {
  const states = ['failed', 'pending', 'succeeded'].map(state => [state, outcomes[state].label]);
  const sharesOf = p =>
    states.map(([state]) => [state + '_share', shareOf(p[state], p.succeeded + p.pending + p.failed)]);
  return {
    points: s.series.map(p => ({...p, ...Object.fromEntries(sharesOf(p))})),
    series: states.map(([state, label]) => ({
      name: state + '_share',
      label,
      colour: 'chart-' + state,
      total: count(s[state]),
    })),
    axis: {text: percent, least: 1},
    describe: p => [
      ['Success rate', percent(p.success_rate)],
      ...states.map(([state, label]) => [label, count(p[state])]),
      ['Failed attempts', `${count(p.failed_attempts)} of ${count(p.attempts)}`],
    ],
  };
}

const backlog = s => ({
  points: s.series,
  series: [
    {
      name: 'backlog',
      label: 'Waiting at the end of the period',
      colour: 'chart-pending',
      total: count(s.series.at(-1).backlog),
    },
  ],
  describe: p => [['Waiting', count(p.backlog)]],
});

function BusiestTypes({s, addressOf}) {
  const types = Object.entries(s.by_event).sort((a, b) => b[1].events - a[1].events);
  const row = ([event, {events}]) => {
    const name = html`<code><${Text}>${event}</></code>`;
    const href =
      addressOf && addressOf({event, since: s.since, until: s.window || s.isFirstDay ? '' : s.until});
    return html`<tr key=${event}>
      <td class="rest clip">${href ? html`<${Link} href=${href}>${name}</>` : name}</td>
      <td class="num">${count(events)}</td><td class="num">${percent(events / s.events)}</td></tr>`;
  };
  return html`<${Panel} title="Busiest event types" flush><table>
    <thead><tr><th>Event type</th><th class="num">Events</th><th class="num">Share</th></tr></thead>
    <tbody>${types.slice(0, shownTypes).map(row)}</tbody></table></>`;
}
