// The list of a customer's webhooks in the portal.
import {html, useList, useInterval, count, navigate, Link} from '../kit.js';
import {Panel, Empty, Loaded} from '../components/parts.js';
import {Table} from '../lists/table.js';
import {NameCell, StatusCell} from '../pages/webhooks/webhook-cells.js';

const heads = html`<th class="rest">Webhook</th><th class="w-status">Status</th><th class="w-count num">Failed</th>`;

function Row({w, ...props}) {
  const href = '/webhooks/' + w.id,
    failed = w.failed_deliveries;
  return html`<tr ...${props} onClick=${() => navigate(href)}><${NameCell} w=${w}/><${StatusCell} w=${w}/>
    <td class="num">${
      failed > 0
        ? html`<${Link} class="bad" href=${href + '/failures'} onClick=${e => e.stopPropagation()}>
            ${count(failed)}</>`
        : '0'
    }</td></tr>`;
}

const FirstWebhook = () => html`<${Panel}><${Empty} title="No webhooks yet">
  <p>A webhook sends the events you choose to your URL.</p>
  <${CreateButton}/></></>`;

const CreateButton = () => html`<${Link} class="button main" href="/webhooks/create">Create Webhook</>`;

export function PortalWebhooks() {
  const list = useList('/api/webhooks?limit=200');
  useInterval(10000, list.reload);
  const table = () => html`<div class="webhooks"><${Table} list=${list} heads=${heads}
    row=${(w, props) => html`<${Row} key=${w.id} w=${w} ...${props}/>`}/></div>`;
  return html`<div class="page">
    <div class="head"><h1 class="grow">Webhooks</h1>${list.rows?.length > 0 && html`<${CreateButton}/>`}</div>
    <${Loaded} of=${list}>${() => (list.rows.length === 0 ? html`<${FirstWebhook}/>` : table())}</></div>`;
}
