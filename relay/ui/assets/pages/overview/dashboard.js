// @ts-check
// The first page: whether everything is all right, and the figures of a tenant or of all tenants over time.
import {html, useApi, useInterval, useParams, query, hasRole, currentTenant, Time} from '../../kit.js';
import {Choices, Loaded} from '../../components/parts.js';
import {useStats} from '../../components/first-day.js';
import {TimeRange} from '../../components/time-range.js';
import {Attention} from './dashboard-attention.js';
import {Figures} from './dashboard-figures.js';
import {Reach} from './dashboard-reach.js';
import {FirstSteps} from './first-steps.js';

export function Dashboard() {
  const [params, setParams] = useParams();
  const hasTenants = useApi(hasRole('admin') ? '/api/tenants?limit=2' : null).data?.length > 1;
  const isAll = hasRole('admin') && Boolean(params.all);
  const scopes = [
    [false, 'Tenant ' + currentTenant()],
    [true, 'All tenants'],
  ];
  return html`<div class="page">
    <div class="head">
      <div class="grow"><h1>Overview</h1>
        <p class="sub">What needs attention, and how your events are delivered</p></div>
      ${
        (hasTenants || isAll) &&
        html`<${Choices} label="Tenants" options=${scopes} value=${isAll}
          onChange=${all => setParams({all: all && 'true'}, {push: true})}/>`
      }
    </div>
    <${Content} key=${isAll} isAll=${isAll}/></div>`;
}

/** @param {{isAll: boolean}} props */
function Content({isAll}) {
  const [params, setParams] = useParams();
  const {stats, control} = useStats('/api/stats' + query({all_tenants: isAll || null}), params);
  const webhooks = useApi(isAll ? null : '/api/webhooks?limit=1');
  const isNew = webhooks.data?.length === 0;
  useInterval(5000, stats.reload);
  useInterval(5000, webhooks.reload, isNew);
  const onSelect = selected => setParams({range: '', ...selected}, {push: true});
  const filter = html`<div class="filters"><${TimeRange} ...${control} onChange=${setParams} forCharts/></div>`;
  if (stats.error && !stats.data) return html`${filter}<${Loaded} of=${stats}/>`; // the range may be wrong
  const data = isAll || webhooks.data || webhooks.error ? stats.data : undefined;
  const isUnused = isNew && !data?.events && !params.range && !params.since;
  return html`<${Loaded} of=${{...stats, data}}>${s => html`
    <${Attention} stats=${stats} isAll=${isAll} isNew=${isNew}/>
    <${Reach}/>
    ${isNew && html`<${FirstSteps}/>`}
    ${
      !isUnused &&
      html`${filter}
      ${
        s.complete_since &&
        html`<p class="note">These figures start on <${Time} exact at=${s.complete_since}/>. Earlier ones have
          expired, or are from before all nodes were upgraded.</p>`
      }
      <div class=${'stack' + (stats.isOld ? ' stale' : '')}>
        <${Figures} s=${s} isAll=${isAll} onSelect=${onSelect}/></div>`
    }`}</>`;
}
