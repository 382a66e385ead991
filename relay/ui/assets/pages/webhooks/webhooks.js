// @ts-check
// The list of webhooks: each with its health, and those with problems first.
import {
  html,
  useState,
  useEffect,
  useRef,
  useCallback,
  apiRequest,
  useList,
  useDebounced,
  useInterval,
  useParams,
  query,
  navigate,
  hasRole,
  errorText,
  Link,
  Age,
  percent,
  duration,
  count,
  plural,
  curlCommand,
  customerAddress,
} from '../../kit.js';
import {Panel, Empty, NoMatches, Loaded, Select, toast} from '../../components/parts.js';
import {Code} from '../../components/code.js';
import {Table, useVisible} from '../../lists/table.js';
import {Sparkline} from '../../components/charts.js';
import {sinceIfNew} from '../../components/chart-data.js';
import {rateColour} from '../webhook/overview.js';
import {Problems} from './problems.js';
import {NameCell, StatusCell} from './webhook-cells.js';
import {keepOrder, maxSorted, sortWebhooks} from './webhook-order.js';
import {webhookStates} from '../../text/words.js';

// Statistics load for visible rows only, and few at a time, because each request is expensive.
const maxRequests = 4;
let running = 0;
/** @type {((value?: unknown) => void)[]} */
const queue = [];
async function limited(/** @type {() => Promise<void>} */ job) {
  if (running >= maxRequests) await new Promise(start => queue.push(start));
  running++;
  try {
    return await job();
  } finally {
    running--;
    queue.shift()?.();
  }
}

const cache = new Map(); // statistics by webhook id, for rows that become visible again
function useStats(/** @type {string} */ id, /** @type {string} */ createdAt) {
  const [element, visible] = useVisible(0, false);
  const [stats, setStats] = useState(cache.get(id)),
    wanted = useRef(false);
  const load = useCallback(
    () =>
      limited(async () => {
        if (!wanted.current) return; // the row was scrolled away while the request waited
        const {data} = await apiRequest(
          'GET',
          `/api/webhooks/${id}/stats` + query({since: sinceIfNew(createdAt)}),
        );
        if (cache.size > maxSorted) cache.clear();
        cache.set(id, data);
        setStats(data);
      }).catch(() => {}),
    [id],
  );
  useEffect(() => {
    wanted.current = visible;
    if (visible) load();
    return () => {
      wanted.current = false;
    };
  }, [visible]);
  useInterval(15000, load, visible);
  return [element, stats];
}

const Bar = () => html`<span class="placeholder" aria-hidden="true"></span>`;

const CustomerCell = ({id}) =>
  html`<td class="hide">${
    id &&
    html`<${Link} class="clip" title=${id} href=${customerAddress(id)} onClick=${e => e.stopPropagation()}>${id}</>`
  }</td>`;

function Row({w, hasCustomers, ...props}) {
  const [element, stats] = useStats(w.id, w.created_at),
    href = '/webhooks/' + w.id,
    stop = e => e.stopPropagation();
  const failed = w.failed_deliveries;
  return html`<tr class="go" ...${props} ref=${element} onClick=${() => navigate(href)}>
    <${NameCell} w=${w}/>
    ${hasCustomers && html`<${CustomerCell} id=${w.customer}/>`}
    <${StatusCell} w=${w}/>
    <td class="w-spark hide">${stats ? html`<${Sparkline} s=${stats}/>` : html`<${Bar}/>`}</td>
    <td class="num hide">${
      stats
        ? html`<span class=${rateColour(stats.success_rate, w)}>${percent(stats.success_rate)}</span>`
        : html`<${Bar}/>`
    }</td>
    <td class="num hide">${stats ? duration(stats.p95 || null) : html`<${Bar}/>`}</td>
    <td class="num hide">${count(w.pending)}${w.pending > 0 && html`<${Oldest} since=${stats?.backlog.since}/>`}</td>
    <td class="num">${
      failed > 0
        ? html`<${Link} class="bad" href=${href + '/failures'} onClick=${stop}>${count(failed)}</>`
        : '0'
    }</td>
  </tr>`;
}

const statuses = [['', 'All statuses'], ['problem', 'With problems'], ...Object.entries(webhookStates)];

// Oldest shows the age of the oldest pending delivery if it is more than a few seconds.
const Oldest = ({since}) =>
  Date.now() - Date.parse(since) > 5000 &&
  html` <div class="soft small">oldest <${Age} since=${since}/></div>`;

/** @type {[title: string, sort: string, style: string][]} */
const columns = [
  ['Webhook', 'name', 'rest'],
  ['Customer', '', 'w-customer hide'],
  ['Status', 'status', 'w-status'],
  ['Last 24 hours', '', 'w-spark hide'],
  ['Success rate', '', 'w-rate num hide'],
  ['p95', '', 'w-p95 num hide'],
  ['Waiting', 'pending', 'w-pending num hide'],
  ['Failed', 'failed', 'w-count num'],
];

// Head is the title of a column. A click sorts by it, a second click reverses the order.
function Head({title, name, sort, style, onSort}) {
  if (!name) return html`<th class=${style}>${title}</th>`;
  const isSorted = sort.replace('-', '') === name,
    isReversed = sort.startsWith('-');
  // Names ascend, everything else begins with the most important.
  const order = !isSorted ? undefined : (name === 'name') !== isReversed ? 'ascending' : 'descending';
  return html`<th class=${style} aria-sort=${order}>
    <button class="plain" onClick=${() => onSort(isSorted && !isReversed ? '-' + name : name)}>${title}
      <span aria-hidden="true">${order && (order === 'ascending' ? '↑' : '↓')}</span></button></th>`;
}

const pageRows = 200;

// useSorted loads webhooks until there are enough to be sorted, and sorts those. An order that is seen stays while the
// same webhooks are loaded again.
function useSorted(path, sort, problems) {
  const list = useList(path);
  const isPartial = list.more && list.rows.length < maxSorted;
  useEffect(() => {
    if (isPartial) list.more().catch(error => toast(errorText(error)));
  }, [list.rows, isPartial]);
  const order = useRef({key: '', ids: /** @type {string[] | undefined} */ (undefined)});
  if (!list.rows || (isPartial && !order.current.ids)) return {...list, rows: undefined, more: undefined};

  // Failed deliveries have a column of their own.
  const problemOf = w => problems?.find(p => p.webhook_id === w.id && p.problem !== 'failed_deliveries');
  const first = list.rows.slice(0, maxSorted).map(w => ({...w, problem: problemOf(w)?.message}));
  const key = [path, sort, Boolean(problems)].join(); // the first problems may arrive after the list
  const sorted =
    (order.current.key === key && keepOrder(order.current.ids, first)) || sortWebhooks(first, sort);
  order.current = {key, ids: sorted.map(w => w.id)};
  return {...list, rows: [...sorted, ...list.rows.slice(maxSorted)], more: !isPartial && list.more};
}

export function Webhooks() {
  const [params, setParams] = useParams();
  const text = useDebounced(params.q),
    isFiltered = Boolean(params.q || params.status);
  const status = params.status || '',
    showsProblems = status === 'problem';
  const path =
    '/api/webhooks' + query({text, [showsProblems ? 'status' : 'summary']: status, limit: pageRows});
  const problems = useList('/api/problems?limit=50');
  const list = useSorted(path, params.sort || 'status', problems.rows),
    rows = list.rows;
  useInterval(10000, problems.reload);
  useInterval(15000, list.reload, rows?.length <= pageRows);
  useInterval(60000, list.reload, rows?.length > pageRows);
  const hasCustomers = rows?.some(w => w.customer);
  const heads = columns
    .filter(([title]) => hasCustomers || title !== 'Customer')
    .map(
      ([title, name, style]) => html`
    <${Head} title=${title} name=${name} style=${style} sort=${params.sort || 'status'}
      onSort=${sort => setParams({sort})}/>`,
    );
  const row = (w, props) => html`<${Row} key=${w.id} w=${w} hasCustomers=${hasCustomers} ...${props}/>`;
  const table = () => html`
    <div class="filters">
      <input type="search" aria-label="Search webhooks" placeholder="Name, URL, event or customer"
        value=${params.q || ''} onInput=${e => setParams({q: e.target.value})}/>
      <${Select} aria-label="Status" value=${status} options=${statuses}
        onChange=${status => setParams({status})}/>
      ${!showsProblems && problems.total > 0 && html`<${ProblemsLink} total=${problems.total}/>`}
    </div>
    ${
      (rows.length > maxSorted || list.more) &&
      html`<p class="soft small">The newest ${count(maxSorted)} webhooks are sorted. Older ones follow
        below, or search for them.</p>`
    }
    ${
      rows.length === 0 && !list.more
        ? html`<${NoMatches} what="webhooks" onClear=${() => setParams({q: '', status: ''})}/>`
        : html`<div class=${'webhooks' + (list.loading ? ' stale' : '')}><${Table} list=${list} heads=${heads}
          row=${row}/></div>`
    }`;
  // The list waits for the problems above it, so that it doesn't move when they come.
  const isReady = rows && (problems.rows || problems.error);
  return html`<div class="page">
    <div class="head">
      <div class="grow"><h1>Webhooks</h1>
        <p class="sub">Where your events are sent, and whether they arrive</p></div>
      ${hasRole('manage') && html`<${Link} class="button main" href="/webhooks/create">Create Webhook</>`}
    </div>
    ${
      showsProblems &&
      !params.q &&
      problems.rows &&
      isReady &&
      html`<${Problems} problems=${problems.rows} total=${problems.total} onChange=${problems.reload}
        onMore=${problems.more}/>`
    }
    ${
      !isReady && !list.error
        ? html`<${Skeleton}/>`
        : html`<${Loaded} of=${{...list, data: rows}}>${() =>
            rows.length === 0 && !isFiltered ? html`<${FirstWebhook}/>` : table()}</>`
    }
  </div>`;
}

/** @param {{total: number}} props */
const ProblemsLink = ({total}) => html`<${Link} class="button danger" href="/webhooks?status=problem">
  ${plural(total, 'webhook needs', 'webhooks need')} attention</>`;

// Skeleton holds the place of the list while it loads.
const Skeleton = () => html`<div class="panel skeleton" role="status" aria-label="Loading …">
  ${Array.from({length: 8}, () => html`<div><${Bar}/><${Bar}/><${Bar}/></div>`)}</div>`;

const example = {
  name: 'Order fulfilment',
  url: 'https://your-app.com/webhooks/orders',
  events: ['*'], // a tenant may not have the built-in types
};
const FirstWebhook = () => html`<${Panel}><${Empty} title="No webhooks yet">
  <p>A webhook sends the events you choose to your URL. Create one here or from the command line:</p>
  <${Code}>${curlCommand('/api/webhooks', example)}</></></>`;
