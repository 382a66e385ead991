// @ts-check
// The top of the overview: what is wrong now, or that everything is all right.
import {html, useApi, useInterval, query, hasRole, currentTenant, count, plural} from '../../kit.js';
import {Link, Text, Time} from '../../kit.js';
import {ErrorNote, Panel} from '../../components/parts.js';
import {Problems, shownProblems} from '../webhooks/problems.js';
import {Concerns} from './dashboard-concerns.js';
import {Expiries, useExpiries} from '../../components/expiries.js';
import {clusterFault} from '../cluster/cluster-health.js';

/**
 * @typedef {{store: string, webhooks: number, failed_deliveries: number, refused_events: number,
 *   silent_flows?: number}} Trouble
 */

const shownTenants = 20;

/** @type {(path: string | false) => import('../../api/api.js').Response} */
function usePolled(path) {
  const response = useApi(path || null);
  useInterval(5000, response.reload, Boolean(path));
  return {...response, isMissing: Boolean(path) && !response.data};
}

/**
 * Attention says that everything is all right only if every source has answered, completely and without a problem.
 * @param {{stats: import('../../api/api.js').Response, isAll: boolean, isNew: boolean}} props
 */
export function Attention({stats, isAll, isNew}) {
  const problems = usePolled(!isAll && '/api/problems' + query({limit: shownProblems, own: true})),
    concerns = usePolled(!isAll && '/api/attention?webhooks=false'),
    cluster = usePolled(hasRole('admin') && '/api/cluster'),
    others = usePolled(hasRole('admin') && !isAll && '/api/stats?all_tenants=true&window=1h');
  const expiries = useExpiries();
  const {attention, backlog} = stats.data,
    failed = attention.failed_deliveries,
    pausedSince = attention.deliveries_paused_since;
  const fault = cluster.data && clusterFault(cluster.data);
  /** @type {Trouble[]} */
  const tenants = isAll
    ? attention.stores
    : (others.data?.attention.stores || []).filter(t => t.store !== currentTenant());
  const sources = [problems, concerns, cluster, others],
    unanswered = sources.find(source => source.error);
  const isKnown = [stats, ...sources].every(s => !s.isMissing && !s.error && !s.warnings?.length);
  const hasConcerns = concerns.data?.some(c => c.severity !== 'notice');
  const onDismiss = () => [stats, concerns].forEach(source => source.reload());
  const isWrong = attention.needed || hasConcerns || fault || problems.total || tenants.length;
  // Admins see a pause on every page.
  return html`
    ${unanswered && !stats.error && html`<${ErrorNote} error=${unanswered.error} retry=${unanswered.reload}/>`}
    ${
      stats.warnings?.length > 0 &&
      html`<div class="note warn"><b>This page is incomplete.</b> Figures may be too low, and problems may be
        missing.</div>`
    }
    ${
      fault &&
      html`<div class=${'note row ' + fault.level} role="status">
        <span><b>${fault.title}</b> <${Text}>${fault.text}</></span>
        <${Link} class="button mini" href="/webhooks/cluster">View cluster</></div>`
    }
    ${
      pausedSince &&
      !hasRole('admin') &&
      html`<div class="note warn" role="status">An admin paused all deliveries on <${Time} exact at=${pausedSince}/>.
        New events are stored, and delivered later.</div>`
    }
    <${Concerns} all=${concerns.data} severity="problem" onDismiss=${onDismiss}/>
    <${Concerns} all=${concerns.data} severity="warning" onDismiss=${onDismiss}/>
    ${
      failed > 0 &&
      html`<div class="note row bad" role="status">
        <span><b>${plural(failed, 'delivery has', 'deliveries have')} failed.</b></span>
        ${!isAll && html`<${Link} class="button mini" href="/webhooks/failures">View failed deliveries</>`}</div>`
    }
    ${
      problems.data &&
      html`<${Problems} problems=${problems.data} total=${problems.total}
      onChange=${problems.reload}/>`
    }
    <${Expiries} all=${expiries.all}/>
    ${tenants.length > 0 && html`<${Tenants} all=${tenants} noun=${isAll ? 'tenant' : 'other tenant'}/>`}
    ${
      isKnown &&
      expiries.isLoaded &&
      expiries.all.length === 0 &&
      !isWrong &&
      !isNew &&
      html`<div class="note good" role="status"><b>Everything is all right.</b> Nothing needs your attention.
        ${backlog.pending > 0 && ` ${plural(backlog.pending, 'delivery is', 'deliveries are')} waiting.`}</div>`
    }
    <${Concerns} all=${concerns.data} severity="notice" onDismiss=${onDismiss}/>`;
}

/** @param {{all: Trouble[], noun: string}} props */
function Tenants({all, noun}) {
  const row = (
    /** @type {Trouble} */ {
      store,
      webhooks,
      failed_deliveries: failed,
      refused_events: refused,
      silent_flows: silent,
    },
  ) => html`<tr key=${store}>
    <td class="rest clip"><${Link} href=${'/webhooks/overview' + query({tenant: store})}>${store}</></td>
    <td class="num">${count(webhooks)}</td>
    <td class="num">${count(refused)}</td>
    <td class="num hide">${count(silent || 0)}</td>
    <td class="num">${
      failed > 0
        ? html`<${Link} class="bad" href=${'/webhooks/failures' + query({tenant: store})}>${count(failed)}</>`
        : '0'
    }</td></tr>`;
  const more = all.length > shownTenants && html`<span class="soft small">The worst ${shownTenants}</span>`;
  return html`<${Panel} title=${plural(all.length, noun + ' needs', noun + 's need') + ' attention'}
    actions=${more} flush><table>
    <thead><tr><th>Tenant</th><th class="num">Webhooks<span class="hide"> with problems</span></th>
      <th class="num">Refused<span class="hide"> events</span></th>
      <th class="num hide">Silent flows</th>
      <th class="num">Failed<span class="hide"> deliveries</span></th></tr></thead>
    <tbody>${all.slice(0, shownTenants).map(row)}</tbody></table></>`;
}
