// The panel below Send Test: it sends a sample event and shows the result.
import {
  html,
  useState,
  useEffect,
  useRef,
  useEventTypes,
  useHeaderName,
  apiRequest,
  Text,
  duration,
} from '../../kit.js';
import {Panel, Select, ActionButton} from '../../components/parts.js';
import {matchesType} from '../../components/typepicker.js';
import {canTest, sampleFor} from '../../components/samples.js';
import {useResult} from '../../components/use-result.js';
import {Attempt} from '../attempts/attempt.js';
import {kindOf} from '../webhook-settings/settings-table.js';
import {failureText} from '../../text/delivery-error.js';

const resultText = ({status, response_code: code, rule}, url) => {
  if (status === 'succeeded' && !kindOf(url).requests) return 'The message was accepted';
  if (status === 'succeeded' && rule) return `The success rule accepted the response, HTTP ${code}`;
  if (status === 'succeeded') return `The receiver responded with HTTP ${code}`;
  return status === 'filtered' ? 'Skipped by a plugin' : 'Delivery failed';
};

/**
 * SendTest sends a test event for each click on the button Send Test, which opened it.
 * @param {{w: any, clicks: number, onClose: () => void}} props
 */
export function SendTest({w, clicks, onClose}) {
  const [types, typesError] = useEventTypes({expected: true}),
    [event, setEvent] = useState('');
  const button = useRef(),
    header = useHeaderName('Test');
  const isReady = Boolean(types || typesError);
  useEffect(() => {
    if (isReady) button.current.click();
  }, [clicks, isReady]); // does nothing while a test is in progress
  const testable = (types || []).filter(t => canTest(t) && !(t.hidden && w.customer));
  const samples = testable.map(t => t.name);
  const initial = sampleFor(testable, w.events) ?? '';
  const label = name =>
    name === initial ? `${name} (default)` : matchesType(w.events, name) ? name : `${name} (not subscribed)`;
  const order = name => (matchesType(w.events, name) ? 0 : 1);
  const options = samples.toSorted((a, b) => order(a) - order(b)).map(name => [name, label(name)]);
  if (!initial) options.unshift(['', 'Default']); // the node chooses
  const body = {event: event || initial};
  const [result, send] = useResult(
    [body, w.url, w.plugins],
    async () => (await apiRequest('POST', `/api/webhooks/${w.id}/test`, body)).data,
  );
  return html`<${Panel} title="Send a test event"
      actions=${html`<button class="mini" onClick=${onClose}>Close</button>`}><div class="stack">
    <div class="row">
      <label for="sample">Event</label>
      <div class="grow"><${Select} id="sample" value=${event || initial} onChange=${setEvent} options=${options}/></div>
      <${ActionButton} ref=${button} class="main" action=${send}>Send now</>
    </div>
    <p class="soft small">Sends one signed request with <code>${header}: true</code> to this webhook only. Not
      counted in statistics.</p>
    <div role="status">${
      result &&
      html`
      <div class=${'note ' + (result.status === 'succeeded' ? 'good' : 'bad')} data-result=${result.status}>
        <b>${resultText(result, w.url)}</b> ${result.error && html`<${Text}>${failureText(result)}</>`}
        ${' '}<span class="soft">in ${duration(result.duration_ms)}</span>
      </div>`
    }</div>
    ${result && html`<${Attempt} a=${result} test/>`}
  </div></>`;
}
