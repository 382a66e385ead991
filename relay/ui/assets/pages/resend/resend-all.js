// @ts-check
// Resends to several webhooks the events that they didn't get.
import {
  html,
  apiRequest,
  errorText,
  plural,
  query,
  useApi,
  useInterval,
  useState,
  Link,
  Text,
} from '../../kit.js';
import {ActionButton, Checkbox, ErrorNote, Warnings, toast} from '../../components/parts.js';
import {announceResend, useResends} from './resend-progress.js';
import {lastDayOf, requestOf, ResendButton} from './resend.js';

/**
 * @typedef {{w: any, selection: import('./resend.js').Selection, count: number, warnings?: any[], error?: any}} Missing
 * the events that one webhook didn't get; error says why they can't be counted
 */

const maxCountedUnasked = 10; // webhooks; each takes three requests

/**
 * countMissing returns undefined for a deleted webhook. more is added to the selection.
 * @type {(id: string, start: string | undefined, more: import('./resend.js').Selection) => Promise<Missing>}
 */
async function countMissing(id, start, more) {
  const {data: w} = await apiRequest('GET', '/api/webhooks/' + id).catch(error => {
    if (error.status !== 404) throw error;
    return {};
  });
  if (!w) return undefined;

  const {data: problems} = await apiRequest('GET', '/api/problems' + query({webhook_id: id, limit: 1}));
  const selection = {...lastDayOf(w, problems[0], start), ...more};
  const {path, body} = requestOf(id, selection);
  return apiRequest('POST', path, {...body, dry_run: true}).then(
    ({data, warnings}) => ({w, selection, count: data.count, warnings}),
    error => ({w, selection, count: 0, error}),
  );
}

/** @param {string} key the JSON of the webhooks' IDs, the start and more of the selection */
async function countAll(key) {
  const {ids, start, ...more} = JSON.parse(key);
  const all = [];
  for (const id of ids) all.push(await countMissing(id, start, more));
  return {data: all.filter(Boolean)};
}

/** @param {Missing} missing */
const webhookRow = ({w, selection, count}) => html`<li key=${w.id} class="row">
  <span class="grow"><${Link} href=${'/webhooks/' + w.id}><${Text}>${w.name}</></>: ${plural(count, 'event')}</span>
  <${ResendButton} class="mini" id=${w.id} selection=${selection}>Choose events</></li>`;

/**
 * ResendAll counts the missing events of the last day, or those from start to end, and resends them with one button.
 * onSent then gets the IDs of the webhooks that have refused. The children are further buttons.
 * @param {{ids: string[], start?: string, end?: string, onSent?: (refused: string[]) => void, children?: any}} props
 */
export function ResendAll({ids, start, end, onSent, children}) {
  const [isAsked, setAsked] = useState(false);
  const [delivered, setDelivered] = useState(false);
  const [refusals, setRefusals] = useState([]);
  const isCounted = isAsked || ids.length <= maxCountedUnasked;
  const counted = useApi(isCounted ? JSON.stringify({ids, start, until: end, delivered}) : null, {
    get: countAll,
  });
  useResends(counted.reload);
  useInterval(60000, counted.reload, !isAsked && !(Date.parse(end) < Date.now()));

  /** @type {Missing[]} */
  const all = counted.data ?? [];
  const missing = all.filter(({count}) => count > 0);
  const uncounted = all.filter(({error}) => error);
  const total = missing.reduce((sum, {count}) => sum + count, 0);

  const send = async () => {
    const refused = [];
    for (const {w, selection} of missing) {
      const {path, body} = requestOf(w.id, selection);
      await apiRequest('POST', path, body).catch(error => refused.push({w, error}));
    }

    const started = missing.length - refused.length;
    if (started > 0) toast('Resending to ' + plural(started, 'webhook'));
    setRefusals(refused);
    onSent?.([...refused, ...uncounted].map(({w}) => w.id));
    announceResend();
  };

  const about = (w, note) => ({message: `${w.name}: ${errorText(note)}`});
  const notes = [
    ...[...refusals, ...uncounted].map(({w, error}) => about(w, error)),
    ...missing.flatMap(({w, warnings = []}) => warnings.map(warning => about(w, warning))),
  ];
  const status = () => {
    if (counted.error) return html`<${ErrorNote} error=${counted.error} retry=${counted.reload}/>`;
    if (!counted.data) return isCounted && html`<p class="soft">Counting …</p>`;
    if (total === 0) return uncounted.length === 0 && html`<p>No events are missing.</p>`;

    return html`<details>
      <summary>${plural(total, 'event')} will be sent to ${plural(missing.length, 'webhook')}</summary>
      <ul class="entries">${missing.map(webhookRow)}</ul></details>`;
  };

  return html`<div role="status">${status()}</div><${Warnings} all=${notes}/>
    <${Checkbox} checked=${delivered} onChange=${setDelivered}>Also send events that were delivered</>
    <div class="row">
      ${!isCounted && html`<button type="button" class="main" onClick=${() => setAsked(true)}>Count events</button>`}
      ${total > 0 && html`<${ActionButton} class="main" action=${send}>Resend ${plural(total, 'event')}</>`}
      ${children}</div>`;
}
