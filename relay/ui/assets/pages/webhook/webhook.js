// @ts-check
// The page of a webhook in the admin UI.
import {html, useApi, useInterval, query} from '../../kit.js';
import {WebhookPage} from './webhook-page.js';
import {Overview} from './overview.js';
import {loadedPage} from '../../frame/page-loader.js';

const Attempts = loadedPage('pages/attempts/attempts.js', 'Attempts');
const Failures = loadedPage('pages/failures/failures.js', 'Failures');
const DeletedWebhook = loadedPage('pages/webhook/deleted-webhook.js', 'DeletedWebhook');
const Settings = loadedPage('pages/webhook-settings/settings-form.js', 'SettingsForm');

const tabs = [
  ['', 'Overview', Overview],
  ['attempts', 'Attempts', Attempts],
  ['failures', 'Failed deliveries', Failures],
  ['settings', 'Settings', Settings],
];

const isWell = w => w?.state.severity === 'ok' && w.failed_deliveries === 0;

export function Webhook({id, tab}) {
  const webhook = useApi('/api/webhooks/' + encodeURIComponent(id)),
    isMissing = webhook.error?.code === 'not_found',
    only = isMissing || isWell(webhook.data) ? null : query({webhook_id: id, limit: 1});
  const problems = useApi(only && '/api/problems' + only),
    outages = useApi(only && '/api/outages' + only);
  const deleted = useApi(isMissing ? '/api/deleted-webhooks' + query({text: id}) : null);
  const reload = () => [webhook, problems, outages].forEach(request => request.reload());
  useInterval(5000, webhook.reload, !isMissing);
  useInterval(5000, problems.reload);
  useInterval(5000, outages.reload);

  const remains = deleted.data?.find(w => w.id === id);
  if (remains) return html`<${DeletedWebhook} w=${remains}/>`;
  if (isMissing && deleted.loading) return html`<p class="boot" role="status">Loading …</p>`;

  return html`<${WebhookPage} webhook=${webhook} tab=${tab} tabs=${tabs} onChange=${reload}
    problem=${problems.data?.[0]} outage=${outages.data?.[0]}/>`;
}
