// @ts-check
// The frame of a webhook's page: its name and state, what is wrong with it, Send Test, and tabs.
import {
  html,
  useState,
  useEffect,
  apiRequest,
  count,
  customerAddress,
  duration,
  hasRole,
  session,
  setTitle,
  Link,
  Text,
} from '../../kit.js';
import {StateBadge, Loaded, Tabs, ActionButton} from '../../components/parts.js';
import {lastDayOf, ResendButton} from '../resend/resend.js';
import {UnsentOffer} from '../resend/resend-offers.js';
import {ResendProgress, useResends} from '../resend/resend-progress.js';
import {loadedPage} from '../../frame/page-loader.js';
import {WebhookStatus} from './webhook-status.js';

const SendTest = loadedPage('pages/webhook/send-test.js', 'SendTest');

/**
 * WebhookPage shows a webhook, the response of useApi, and its tabs: the end of the address, the title and the
 * component of each. The children are further notes above the tabs.
 * @param {{webhook: any, tab: string, tabs: [tab: string, title: string, Page: any][], onChange: () => void,
 *   children?: any,
 *   problem?: import('../../text/words.js').Problem, outage?: import('./outages.js').Outage}} props
 */
export function WebhookPage({webhook, tab, tabs, onChange, children, ...status}) {
  const [test, setTest] = useState(0); // counts clicks on Send Test; 0 hides the panel
  useResends(onChange);
  useEffect(() => {
    if (webhook.data) setTitle(webhook.data.name);
  }, [webhook.data]);
  const [current, , Page] = tabs.find(([name]) => name === tab) || tabs[0];
  const links = w =>
    tabs.map(([name, title]) => [
      tabAddress(w, name),
      name === 'failures' && w.failed_deliveries > 0
        ? html`${title} <span class="count">${count(w.failed_deliveries)}</span>`
        : title,
    ]);
  // Once the webhook is loaded, its tabs show later errors.
  return html`<div class="page"><${Loaded} of=${webhook.data ? {data: webhook.data} : webhook}>${w => html`
    <div class="head">
      <div class="grow">
        ${!session.portal && html`<p class="crumbs"><${Link} href="/webhooks">Webhooks</> /</p>`}
        <div class="row"><h1><${Text}>${w.name}</></h1><${StateBadge} state=${w.state}/></div>
        <p class="sub mono">${w.method && w.method !== 'POST' && w.method + ' '}<${Text}>${w.url}</></p>
        ${w.description && html`<p class="sub"><${Text}>${w.description}</></p>`}
        ${w.batch && html`<p class="sub">Gets events in batches of up to ${count(w.batch.max_events)}</p>`}
        ${w.delay_ms > 0 && html`<p class="sub">Gets each event after a delay of ${duration(w.delay_ms)}</p>`}
        ${
          w.latest_only &&
          html`<p class="sub">Gets only the newest state of <${Text}>${w.latest_only.events.join(', ')}</></p>`
        }
        ${
          w.customer &&
          hasRole('read') &&
          html`<p class="sub">Customer
          ${' '}<${Link} href=${customerAddress(w.customer)}><b>${w.customer}</b></></p>`
        }
      </div>
      ${
        hasRole('replay') &&
        html`<div class="row">
        ${
          w.pending > 0 &&
          hasRole('resend') &&
          html`<${ResendButton} id=${w.id} selection=${{skip: true, range: '1h'}}>Skip</>`
        }
        <${ResendButton} id=${w.id} selection=${lastDayOf(w, status.problem)}/>
        ${hasRole('customer') && html`<${PauseButton} w=${w} onChange=${webhook.reload}/>`}
        ${hasRole('customer') && html`<button class="main" onClick=${() => setTest(test + 1)}>Send Test</button>`}
      </div>`
      }
    </div>
    <${WebhookStatus} w=${w} onChange=${onChange} ...${status}/>
    <${UnsentOffer} w=${w}/>
    ${children}
    ${test > 0 && html`<${SendTest} w=${w} clicks=${test} onClose=${() => setTest(0)}/>`}
    <${Tabs} label="Webhook" current=${tabAddress(w, current)} tabs=${links(w)}/>
    <${ResendProgress} id=${w.id} withRecent=${current === 'failures'}/>
    <${Page} key=${current} w=${w} onChange=${webhook.reload} onSave=${webhook.replace}/>`}</></div>`;
}

const tabAddress = (/** @type {{id: string}} */ w, /** @type {string} */ tab) =>
  '/webhooks/' + w.id + (tab && '/' + tab);

// PauseButton pauses, resumes or switches on the webhook.
function PauseButton({w, onChange}) {
  const [label, change] = !w.is_active
    ? ['Switch on', {is_active: true}]
    : w.paused
      ? ['Resume', {paused: false}]
      : ['Pause', {paused: true}];
  if (!hasRole('manage') && w.locked?.some(field => field in change)) return null;

  const save = async () => {
    await apiRequest('PATCH', '/api/webhooks/' + w.id, change);
    onChange();
  };
  return html`<${ActionButton} action=${save}>${label}</>`;
}
