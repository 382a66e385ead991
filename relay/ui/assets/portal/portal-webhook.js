// The page of a webhook in the portal, with the settings that concern a customer.
import {html, apiRequest, useApi, useInterval, session, Text} from '../kit.js';
import {ActionButton, Panel, Field, Checkbox} from '../components/parts.js';
import {WebhookPage} from '../pages/webhook/webhook-page.js';
import {Overview} from '../pages/webhook/overview.js';
import {Attempts} from '../pages/attempts/attempts.js';
import {Failures} from '../pages/failures/failures.js';
import {SettingsForm} from '../pages/webhook-settings/settings-form.js';
import {AutoReplay, Batches, EventTypes, Request} from '../pages/webhook-settings/settings-fields.js';
import {CustomHeaders} from '../pages/webhook-settings/settings-headers.js';
import {Authentication} from '../pages/webhook-settings/settings-auth.js';
import {RetryPlan, RetryPreset} from '../pages/webhook-settings/retries.js';

// SignatureSecret is for a webhook whose additional signature has its own secret, which another host needs again.
function SignatureSecret({form}) {
  const saved = form.initial.signature;
  const {signature} = form.values;
  const enter = e => form.change({signature: {...saved, secret: e.target.value || saved.secret}});
  const entered = signature?.secret === saved.secret ? '' : (signature?.secret ?? '');
  return html`<${Field} label="Secret of the additional signature" error=${form.errorOf('signature')}
      hint="Leave it empty to keep the saved secret. Enter it again if you change the URL’s host or port.">
      <input type="password" autocomplete="new-password" disabled=${!signature} value=${entered} onInput=${enter}/></>
    <${Checkbox} checked=${!signature} onChange=${remove => form.change({signature: remove ? null : saved})}>
      Remove the additional signature</>`;
}

function General({w, form}) {
  const {values, change, input, errorOf} = form;
  return html`<${Panel} id="general" title="General"><div class="stack">
    <div class="two">
      <${Field} label="Name" error=${errorOf('name')}><input ...${input('name')}/></>
      <${Field} label="URL" error=${errorOf('url')}><input type="url" ...${input('url')}/></>
    </div>
    ${form.initial.signature?.secret && html`<${SignatureSecret} form=${form}/>`}
    <${Field} label="Description" error=${errorOf('description')}><input ...${input('description')}/></>
    <${Request} form=${form}/>
    <${Checkbox} checked=${values.is_active} disabled=${w.locked?.includes('is_active')}
      onChange=${is_active => change({is_active})}>
      <span>Switched on <span class="soft small">– otherwise the webhook gets no new events</span></span></>
    <${CustomHeaders} form=${form}/>
  </div></>`;
}

const Events = ({form}) => html`<${Panel} id="events" title="Events"><${EventTypes} form=${form}/></>`;

const Retries = ({
  form,
  form: {values, change},
}) => html`<${Panel} id="retries" title="Retries"><div class="stack">
  <${RetryPlan} attempts=${+values.max_retries} retry=${values.retry}/>
  <${RetryPreset} current=${values}
    onChange=${preset => preset && change({max_retries: preset.max_retries, retry: preset.retry})}/>
  <${AutoReplay} form=${form}/></div></>`;

const sections = [
  ['general', 'General', General],
  ['authentication', 'Authentication', Authentication],
  ['events', 'Events', Events],
  ['retries', 'Retries', Retries],
  ['batches', 'Batches', Batches],
];
const Settings = props => html`<${SettingsForm} sections=${sections} ...${props}/>`;

// FailedDeliveries recommends automatic replays to somebody who has to replay.
function FailedDeliveries({w, onChange, ...rest}) {
  const turnOn = async () => {
    await apiRequest('PATCH', '/api/webhooks/' + w.id, {auto_replay: true});
    onChange();
  };
  return html`<div class="stack">
    ${
      w.failed_deliveries > 0 &&
      !w.auto_replay &&
      html`<div class="note row"><span>After an outage of your receiver, failed deliveries can be replayed
        automatically.</span><${ActionButton} action=${turnOn} success="Turned on">Turn on</></div>`
    }
    <${Failures} w=${w} onChange=${onChange} ...${rest}/></div>`;
}

const tabs = [
  ['attempts', 'Attempts', Attempts],
  ['failures', 'Failed deliveries', FailedDeliveries],
  ['statistics', 'Statistics', Overview],
  ['settings', 'Settings', Settings],
];

function LockNote({locked}) {
  const [done, undo] = locked.includes('is_active')
    ? ['switched off', 'switch it on']
    : ['paused', 'resume it'];
  return html`<p class="note"><${Text}>${session.portal.name || 'The sender of the events'}</>
    ${` has ${done} this webhook. Ask them to ${undo}.`}</p>`;
}

export function PortalWebhook({id, tab}) {
  const webhook = useApi('/api/webhooks/' + encodeURIComponent(id));
  useInterval(5000, webhook.reload);
  return html`<${WebhookPage} webhook=${webhook} tab=${tab} tabs=${tabs} onChange=${webhook.reload}>
    ${webhook.data?.locked && html`<${LockNote} locked=${webhook.data.locked}/>`}</>`;
}
