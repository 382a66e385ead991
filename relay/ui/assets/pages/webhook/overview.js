// @ts-check
// The Overview tab of a webhook: success rate, response times and recent failures of a time range.
import {
  html,
  useApi,
  useInterval,
  useOnChange,
  useParams,
  query,
  navigate,
  Link,
  Text,
  Time,
  Age,
  duration,
  percent,
  count,
} from '../../kit.js';
import {Cards, Panel, Empty, Loaded, TimeRange, timeFilter} from '../../components/parts.js';
import {Chart, ResponseTimes} from '../../components/charts.js';
import {useStats} from '../../components/first-day.js';
import {shareOf} from '../../components/chart-data.js';
import {failureText} from '../../text/delivery-error.js';
import {outcomes} from '../../text/words.js';

/** @typedef {import('../../components/chart-data.js').Range} Range */

export function Overview({w}) {
  const [params, setParams] = useParams();
  const {stats, range, control} = useStats(`/api/webhooks/${w.id}/stats`, params);
  useInterval(10000, stats.reload);
  useOnChange(w.pending, stats.reload); // so that the other numbers agree with it
  const onSelect = (/** @type {Range} */ selected) => setParams({range: '', ...selected}, {push: true});
  return html`<div class="stack">
    <div class="filters"><${TimeRange} ...${control} onChange=${setParams} forCharts/></div>
    <${Loaded} of=${stats}>${s => html`<div class=${'stack' + (stats.isOld ? ' stale' : '')}>
      <${Numbers} s=${s} w=${w}/>
      <${Backlogs} groups=${s.groups ?? []}/>
      ${
        s.attempts === 0 && s.deliveries === 0
          ? html`<${Panel}><${Empty} title="No deliveries in this period">
          <p>The numbers appear with the first event. Test events are not counted.</p></></>`
          : html`
        <${Charts} id=${w.id} s=${s} onSelect=${onSelect}/>
        ${s.attempts > s.succeeded + s.filtered && html`<${RecentFailures} id=${w.id} range=${timeFilter(range)}/>`}
        <${Tables} s=${s} id=${w.id}/>`
      }</div>`}</>
    <${Panel} title="Events">
      <div class="row">${w.events.map(e => html`<span class="tag"><${Text}>${e}</></span>`)}</div></>
  </div>`;
}

// rateColour returns the colour of a success rate. A good rate of the past isn't green while deliveries fail.
export const rateColour = (rate, {state}) =>
  rate == null ? '' : rate < 0.9 ? 'bad' : rate >= 0.99 && state.severity === 'ok' ? 'good' : '';

// periodOf returns the range of some statistics, for a link to the list of what they count.
const periodOf = s => ({since: s.since, until: s.window ? '' : s.until});

function Numbers({s, w}) {
  // The number is the one in the status above. The statistics are loaded at other times.
  const pending =
    w.pending > 0 && s.backlog.since ? html`waiting, oldest <${Age} since=${s.backlog.since}/>` : 'waiting';
  // The number is about the events of the range, and includes dismissed failures, as the list of events does.
  const failedEvents = '/webhooks/events' + query({webhook: w.id, status: 'failed', ...periodOf(s)});
  const failed = s.failed ? html`<${Link} href=${failedEvents}>failed</>` : 'failed';
  // The events of a batch share a request, so the number of saved requests is unknown.
  const [one, many] = w.batch ? ['event replaced', 'events replaced'] : ['request saved', 'requests saved'];
  const saved = [count(s.superseded), s.superseded === 1 ? one : many];
  const showsSaved = w.latest_only || s.superseded > 0;
  return html`<${Cards} all=${[
    [percent(s.success_rate), 'success rate', rateColour(s.success_rate, w)],
    [count(s.deliveries), s.deliveries === 1 ? 'delivery' : 'deliveries'],
    [count(w.pending), pending],
    [count(s.failed), failed, s.failed ? 'bad' : ''],
    ...(showsSaved ? [saved] : []),
    [duration(s.p50 || null), 'median (p50)'],
    [duration(s.p95 || null), 'p95'],
    ...(showsSaved ? [] : [[duration(s.p99 || null), 'p99']]), // a row has seven cards, and the chart has p99
  ]}/>`;
}

// A busy webhook always has a few waiting deliveries.
const backlogWorthNaming = 10;

/** @param {{groups: {name: string, waiting: number}[]}} props The longest backlog is first. */
function Backlogs({groups}) {
  // A single group would only repeat the number of waiting deliveries.
  if (groups.length < 2 || groups[0].waiting < backlogWorthNaming) return null;

  const label = name =>
    name ? html`<code><${Text}>${name}</></code>` : html`<span class="soft">No group</span>`;
  const row = ({name, waiting}) => html`<tr key=${name}>
    <td class="rest clip">${label(name)}</td><td class="num">${count(waiting)}</td></tr>`;
  return html`<${Panel} title="Longest backlogs" flush><table>
    <thead><tr><th>Group</th><th class="num">Waiting</th></tr></thead>
    <tbody>${groups.map(row)}</tbody></table></>`;
}

function Charts({id, s, onSelect}) {
  const onOpen = (/** @type {Range} */ period) => navigate(`/webhooks/${id}/attempts` + query(period));
  const bar = name => ({name, label: outcomes[name].label, colour: 'chart-' + name});
  const bars = [
    bar('succeeded'),
    {name: 'superseded', label: 'Replaced', colour: 'chart-superseded'},
    ...['filtered', 'pending', 'failed'].map(bar),
    {name: 'failed_attempts', label: 'Failed attempts', colour: 'chart-attempts', isLine: true},
  ]
    .map(series => ({...series, total: series.name === 'pending' ? '' : count(s[series.name])})) // see Numbers
    .filter(({name}) => s[name] > 0 || name === 'succeeded' || name === 'failed');
  const describeDeliveries = p => [
    ['Deliveries', count(p.deliveries)],
    ['Failed', count(p.failed) + (p.failed > 0 ? ` (${percent(shareOf(p.failed, p.deliveries))})` : '')],
    ...(p.superseded > 0 ? [['Replaced', count(p.superseded)]] : []),
    ...(p.pending > 0 ? [['Waiting', count(p.pending)]] : []),
    ...(p.failed_attempts > 0
      ? [['Failed attempts', `${count(p.failed_attempts)} of ${count(p.attempts)}`]]
      : []),
  ];
  return html`<div class="two">
    <${Panel} title="Deliveries"><${Chart} key=${bars.map(series => series.name).join()} title="Deliveries"
      points=${s.series} step=${1000 * s.step_seconds} series=${bars}
      describe=${describeDeliveries} onSelect=${onSelect} onOpen=${onOpen}/></>
    <${ResponseTimes} s=${s} onSelect=${onSelect} onOpen=${onOpen}/>
  </div>`;
}

function RecentFailures({id, range}) {
  const base = `/webhooks/${id}/attempts`;
  const failed = useApi(`/api/webhooks/${id}/logs` + query({status: 'failed', ...range, limit: 5}), {
    keepOld: true,
  });
  useInterval(10000, failed.reload);
  if (!failed.data?.length) return null;
  const row = a => {
    const href = base + query({attempt: a.id, of: a.event_id});
    return html`<tr key=${a.id} class="go" onClick=${() => navigate(href)}>
      <td class="rest clip"><${Link} class="fault" href=${href} onClick=${e => e.stopPropagation()}>
        <${Text}>${failureText(a)}</></></td>
      <td class="hide one"><${Text}>${a.event}</></td>
      <td class="hide mono soft clip"><${Text}>${a.event_id}</></td>
      <td class="hide one">attempt ${a.attempt}</td>
      <td class="num"><${Time} at=${a.created_at}/></td></tr>`;
  };
  const all = html`<${Link} class="button mini" href=${base + query({status: 'failed', ...range})}>View all</>`;
  return html`<${Panel} title="Recent failures" flush actions=${all}>
    <table><tbody>${failed.data.map(row)}</tbody></table></>`;
}

function Tables({s, id}) {
  const events = Object.entries(s.by_event).sort((a, b) => b[1].deliveries - a[1].deliveries);
  const event = ([name, n]) => html`<tr>
    <td><code><${Text}>${name}</></code></td><td class="num">${count(n.deliveries)}</td>
    <td class="num">${count(n.succeeded)}</td><td class="num">${count(n.failed)}</td>
    ${s.superseded > 0 && html`<td class="num hide">${count(n.superseded)}</td>`}</tr>`;
  const code = ([code, n]) => {
    const href = `/webhooks/${id}/attempts` + query({response_code: code, ...periodOf(s)});
    return html`<tr class="go" onClick=${() => navigate(href)}>
      <td><${Link} href=${href}>HTTP ${code}</></td><td class="num">${count(n)}</td></tr>`;
  };
  return html`<div class="two">
    <${Panel} title="By event" flush><table>
      <thead><tr><th>Event</th><th class="num">Deliveries</th><th class="num">Delivered</th>
        <th class="num">Failed</th>${s.superseded > 0 && html`<th class="num hide">Replaced</th>`}</tr></thead>
      <tbody>${events.map(event)}</tbody></table></>
    <${Panel} title="Response codes" flush><table>
      <thead><tr><th>Code</th><th class="num">Attempts</th></tr></thead>
      <tbody>${Object.entries(s.by_status_code).map(code)}</tbody></table></>
  </div>`;
}
