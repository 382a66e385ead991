// @ts-check
// Charts of statistics, drawn by uPlot, and the sparkline of the webhook list.
import {html, useEffect, useLayoutEffect, useRef, useState, duration, count, timeOfDay} from '../kit.js';
import {Panel} from './parts.js';
import {levelLine, periodsBetween, sparkBars, stackedValues} from './chart-data.js';

/**
 * @typedef {import('./chart-data.js').Point} Point
 * @typedef {import('./chart-data.js').Range} Range
 * @typedef {{name: keyof Point, label: string, colour: string, total: string, isLine?: boolean}} Series colour is a
 *   property of the style sheet; total is shown in the legend
 */

const day = new Intl.DateTimeFormat(undefined, {day: 'numeric', month: 'short'});
const height = 210;

/** @typedef {{text: (value: number) => string, least: number}} Axis the axis reaches at least to least */
/** @type {Axis} */
const counts = {text: n => (Number.isInteger(n) ? count(n) : ''), least: 4};
const durations = {text: duration, least: 1};

// loadPlot loads uPlot with the first chart.
/** @type {Promise<unknown> | undefined} */
let loading;
const loadPlot = () =>
  (loading ??= new Promise(done => {
    const script = document.createElement('script');
    script.src = new URL('../lib/uplot.js', import.meta.url).href;
    script.onload = done;
    script.onerror = () => (loading = undefined); // the next chart tries again
    document.head.append(script);
  }));

// canvasColour resolves a colour of the style sheet: a canvas doesn't know light-dark().
function canvasColour(name) {
  const probe = document.createElement('i');
  probe.style.color = `var(--${name})`;
  document.body.append(probe);
  const {color} = getComputedStyle(probe);
  probe.remove();
  return color;
}

/** periodText names the period that begins at a time. */
const periodText = (/** @type {number} */ at, /** @type {number} */ step) =>
  step < 86400e3 ? `${day.format(at)}, ${timeOfDay(at)}–${timeOfDay(at + step)}` : day.format(at);

// plotOptions returns what uPlot needs. latest has the chart's current properties.
function plotOptions(latest, width, onCursor) {
  const grid = {stroke: canvasColour('line'), width: 1};
  const axis = {stroke: canvasColour('soft'), grid, ticks: grid, font: '11px system-ui'};
  const first = () => Date.parse(latest.current.points[0].at) / 1000;
  const length = () => (latest.current.points.length * latest.current.step) / 1000;
  const {series, isDuration, axis: unit = isDuration ? durations : counts} = latest.current;
  const levels = (plot, index, from, to) => {
    const stroke = new Path2D(),
      shown = column => plot.data[column].slice(from, to + 1);
    for (const [time, value] of levelLine(shown(0), shown(index), latest.current.step / 1000))
      if (value !== null) stroke.lineTo(plot.valToPos(time, 'x', true), plot.valToPos(value, 'y', true));
    return {stroke};
  };
  const line = ({label, colour, isLine}) =>
    isLine
      ? {
          label,
          stroke: canvasColour(colour),
          width: isDuration ? 2 : 1.5,
          points: {show: isDuration, size: 5},
          paths: isDuration ? undefined : levels,
        }
      : {
          label,
          fill: canvasColour(colour),
          width: 0,
          paths: uPlot.paths.bars({size: [0.8, 40]}),
          points: {show: false},
        };
  const timeText = t => (length() > 36 * 3600 ? day.format(t * 1000) : timeOfDay(t * 1000));
  const valueText = v => (v === 0 ? '0' : unit.text(v));
  let isDragged = false;
  return {
    width,
    height,
    padding: [10, 16, 0, 0],
    legend: {show: false},
    cursor: {
      y: false,
      drag: {
        ...{x: true, y: false, setScale: false, dist: 5},
        // uPlot calls this for a click after any movement. A small one is still a click.
        click: (_, e) => {
          if (isDragged) e.stopPropagation();
          isDragged = false;
        },
      },
      points: {show: isDuration},
      // Charts of a page share the cursor, not the selection.
      sync: {key: 'page', filters: {pub: type => type === 'mousemove'}},
    },
    scales: {
      x: {range: () => [first(), first() + length()]},
      y: {range: (_, low, high) => [0, Math.max(high * 1.08, unit.least)]},
    },
    axes: [
      {...axis, size: 32, space: 64, values: (_, ticks) => ticks.map(timeText)},
      {...axis, size: 60, values: (_, ticks) => ticks.map(valueText)},
    ],
    series: [{}, ...series.map(line)],
    hooks: {
      setCursor: [plot => onCursor(plot.cursor.idx, plot.cursor.left + plot.over.offsetLeft)],
      setSelect: [
        plot => {
          const {left, width} = plot.select;
          const [from, to] = [left, left + width].map(x => plot.posToVal(x, 'x') * 1000);
          plot.setSelect({left: 0, top: 0, width: 0, height: 0}, false);
          isDragged = true;
          latest.current.onSelect(periodsBetween(latest.current.points, latest.current.step, from, to));
        },
      ],
    },
  };
}

// plotData returns the columns for uPlot. A value stands in the middle of its period.
function plotData({points, series, step}) {
  const times = points.map(p => (Date.parse(p.at) + step / 2) / 1000);
  const bars = series.filter(s => !s.isLine),
    heights = stackedValues(bars.map(s => points.map(p => p[s.name])));
  return [times, ...series.map(s => (s.isLine ? points.map(p => p[s.name]) : heights[bars.indexOf(s)]))];
}

/**
 * Chart draws stacked bars and lines over time. Dragging selects a time range, a click opens a period; so do the arrow
 * keys and Enter. The cursor is shared by all charts of the page.
 * @param {object} props
 * @param {string} props.title for screen readers
 * @param {Point[]} props.points at least one
 * @param {number} props.step length of a point's period, in ms
 * @param {Series[]} props.series
 * @param {boolean} [props.isDuration] the values are in ms
 * @param {Axis} [props.axis] for values other than counts and durations
 * @param {(point: Point) => [label: string, value: string][]} props.describe the lines of the tooltip
 * @param {(range: Range) => void} props.onSelect
 * @param {(range: Range) => void} props.onOpen
 */
export function Chart(props) {
  const {title, points, step, series, describe, onOpen} = props;
  const box = useRef(),
    plot = useRef(),
    latest = useRef(props);
  const [cursor, setCursor] = useState({index: null, left: 0});
  latest.current = props;
  useEffect(() => {
    const draw = () => {
      plot.current?.destroy();
      const onCursor = (index, left) => setCursor({index, left});
      const options = plotOptions(latest, box.current.clientWidth, onCursor);
      plot.current = new uPlot(options, plotData(latest.current), box.current);
    };
    const dark = matchMedia('(prefers-color-scheme: dark)');
    const observer = new ResizeObserver(([{contentRect}]) => {
      if (contentRect.width > 0) plot.current.setSize({width: contentRect.width, height});
    });
    loadPlot().then(() => {
      if (!box.current) return; // the page was left
      draw();
      observer.observe(box.current);
      dark.addEventListener('change', draw);
    });
    return () => {
      observer.disconnect();
      dark.removeEventListener('change', draw);
      plot.current?.destroy();
    };
  }, []);
  const data = JSON.stringify(plotData(props));
  useLayoutEffect(() => plot.current?.setData(JSON.parse(data)), [data]);

  const index = Math.min(cursor.index ?? points.length - 1, points.length - 1),
    point = points[index];
  const time = Date.parse(point.at);
  const open = () => onOpen(periodsBetween(points, step, time));
  const lines = describe(point),
    period = periodText(time, step);
  const onKeyDown = e => {
    const by = {ArrowLeft: -1, ArrowDown: -1, ArrowRight: 1, ArrowUp: 1}[e.key];
    if (e.key === 'Enter') return open();
    if (!by) return;
    e.preventDefault();
    const next = Math.max(
      0,
      Math.min(points.length - 1, cursor.index === null ? points.length - 1 : index + by),
    );
    plot.current?.setCursor(
      {left: plot.current.valToPos(plot.current.data[0][next], 'x'), top: 0},
      true,
      true,
    );
  };
  const hide = () => plot.current?.setCursor({left: -10, top: -10}, true, true);
  return html`<figure class="chart">
    <div class="plot" ref=${box} role="slider" tabindex="0" aria-label=${title} aria-valuemin="0"
      aria-valuemax=${points.length - 1} aria-valuenow=${index}
      aria-valuetext=${[period, ...lines.map(line => line.join(' '))].join(', ')}
      onClick=${e => e.target.className === 'u-over' && open()} onKeyDown=${onKeyDown} onBlur=${hide}></div>
    ${
      cursor.index !== null &&
      html`<div class=${'tip' + (index >= points.length / 2 ? ' left' : '')} style=${{left: cursor.left + 'px'}}>
      <b>${period}</b>
      ${lines.map(([label, value]) => html`<span>${label}</span><span class="num">${value}</span>`)}</div>`
    }
    <figcaption class="key">${series.map(
      ({label, colour, total, isLine}) => html`
      <span><i class=${isLine ? 'thin' : ''} style=${{background: `var(--${colour})`}}></i>
        ${label} <b>${total}</b></span>`,
    )}</figcaption></figure>`;
}

/** ResponseTimes is the panel with the percentiles of the statistics s. Its other properties are those of Chart. */
export function ResponseTimes({s, ...props}) {
  const names = ['p50', 'p95', 'p99'];
  const series = names.map(name => ({
    name,
    label: name,
    colour: 'chart-' + name,
    total: duration(s[name] || null),
    isLine: true,
  }));
  const describe = p => [...names.map(name => [name, duration(p[name])]), ['Attempts', count(p.attempts)]];
  return html`<${Panel} title="Response time"><${Chart} title="Response time" isDuration points=${s.series}
    step=${1000 * s.step_seconds} series=${series} describe=${describe} ...${props}/></>`;
}

/**
 * Sparkline draws a bar per period, with failed deliveries on top.
 * @param {{s: {series: Point[], window: string | null}}} props s has the statistics of a day, or of a newer webhook
 */
export function Sparkline({s}) {
  const points = sparkBars(s.series);
  const most = Math.max(1, ...points.map(p => p.succeeded + p.failed)),
    slot = 92 / points.length;
  const bar = (p, i) => {
    const succeeded = (24 * p.succeeded) / most,
      failed = (24 * p.failed) / most;
    const at = {x: i * slot, width: Math.max(1, slot - 1)};
    if (succeeded + failed === 0) return html`<rect class="none" ...${at} y="24" height="2"/>`;
    return html`<rect class="ok" ...${at} y=${26 - succeeded} height=${succeeded}/>
      <rect class="no" ...${at} y=${26 - succeeded - failed} height=${failed}/>`;
  };
  const total = name => count(points.reduce((sum, p) => sum + p[name], 0));
  const time = s.window ? 'in the last 24 hours' : 'since the webhook was created';
  const label = `${total('succeeded')} succeeded and ${total('failed')} failed ${time}`;
  return html`<svg class="spark" viewBox="0 0 92 26" role="img" aria-label=${label}>${points.map(bar)}</svg>`;
}
