// @ts-check
// The portal's help: what a receiver gets, how it verifies that, and how it should respond.
import {html, useApi, useHeaderName} from '../kit.js';
import {Panel} from '../components/parts.js';
import {RetryPlan} from '../pages/webhook-settings/retries.js';
import {Verification} from '../pages/create-webhook/secret.js';

export const PortalHelp = () => html`<div class="page">
  <div class="head"><div class="grow"><h1>Help</h1>
    <p class="sub">A webhook sends each event as an HTTP request to your server, the receiver. It should verify the
      signature, save the event, and respond with a 2xx status.</p></div></div>
  <${Verification}/>
  <${Retries}/>
  <${Headers}/>
</div>`;

/** @param {{rows: [term: any, meaning: string][]}} props */
const Terms = ({rows}) =>
  html`<dl class="terms">${rows.map(([term, meaning]) => html`<dt>${term}</dt><dd>${meaning}</dd>`)}</dl>`;

const responses = [
  ['2xx', 'The event is delivered.'],
  [
    '429 or 503 with Retry-After',
    'The attempt has failed. The webhook waits as you ask, at most for 24 hours.',
  ],
  ['Any other, or none in time', 'The attempt has failed, and is repeated. Redirects are not followed.'],
];

function Retries() {
  const {data: presets} = useApi('/api/retry-presets');
  const byDefault = presets?.[0];
  return html`<${Panel} title="Responses and retries"><div class="stack">
    <${Terms} rows=${responses}/>
    ${
      byDefault &&
      html`<p>By default, a delivery gets ${byDefault.description}. You can change that in a webhook’s settings.</p>
        <${RetryPlan} attempts=${byDefault.max_retries} retry=${byDefault.retry}/>`
    }
    <p>After its last attempt, a delivery is listed under Failed deliveries, where you can send it again. If your
      receiver was down, it is by default resent when the receiver works again. Events can
      arrive more than once and out of order, so recognize duplicates by the <code>id</code> in the body.</p>
  </div></>`;
}

function Headers() {
  const prefix = useHeaderName('');
  const rows = [
    ['webhook-id', 'The ID of the event, or of the batch. It is the same in every attempt.'],
    ['webhook-timestamp', 'When the attempt was made, in Unix seconds.'],
    ['webhook-signature', 'The signature of ID, timestamp and body. During a rotation, one for each secret.'],
    [prefix + 'Event', 'The event type, or “batch” if the body is an array of events.'],
    [prefix + 'Attempt', 'The number of the attempt, from 1.'],
    [prefix + 'Test', 'Only in events from Send Test. Their ID starts with evt_test_. Don’t act on them.'],
  ];
  return html`<${Panel} title="Headers">
    <${Terms} rows=${rows.map(([name, meaning]) => [html`<code>${name}</code>`, meaning])}/></>`;
}
