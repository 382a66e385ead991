// The notice on every page while all deliveries of the cluster are paused.
import {html, useApi, useInterval, apiRequest, hasRole, Time} from '../kit.js';
import {ActionButton} from '../components/parts.js';

export function PausedNotice() {
  const cluster = useApi(hasRole('admin') ? '/api/cluster' : null);
  useInterval(10000, cluster.reload, hasRole('admin'));
  const since = cluster.data?.deliveries_paused_since;
  const resume = async () => {
    await apiRequest('POST', '/api/cluster/resume');
    cluster.reload();
  };
  return (
    since &&
    html`<div class="note warn row paused" role="status">
    <span>All deliveries have been paused since <${Time} exact at=${since}/>. New events are stored until you resume.</span>
    <${ActionButton} class="mini" success="Deliveries resumed" action=${resume}>Resume deliveries</></div>`
  );
}
