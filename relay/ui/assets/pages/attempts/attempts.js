// The Attempts tab of a webhook: every request to its receiver, newest first, updated live.
import {
  html,
  useRef,
  useApi,
  useLiveList,
  useParams,
  query,
  hasRole,
  Text,
  Time,
  TimeUntil,
  duration,
} from '../../kit.js';
import {Badge, Panel, Empty, NoMatches, Loaded, Modal, timeFilter} from '../../components/parts.js';
import {Table, LiveControl} from '../../lists/table.js';
import {StoredSince} from '../../lists/stored-since.js';
import {AttemptFilters} from './attempt-filters.js';
import {Attempt} from './attempt.js';
import {PayloadLine} from '../../lists/excerpt.js';
import {failureText} from '../../text/delivery-error.js';
import {attemptStatus} from '../../text/words.js';

const exactNames = ['status', 'event', 'event_id', 'response_code'];
const noFilter = {
  ...Object.fromEntries(exactNames.map(name => [name, ''])),
  ...{text: '', range: '', since: '', until: ''},
};
const heads = [
  ['Status', 142, 'badges'],
  ['Event', 0],
  ['HTTP', 66, 'num hide'],
  ['Attempt', 84, 'num hide'],
  ['Duration', 94, 'num hide'],
  ['Time', 120],
];

/**
 * matchesFilter reports whether an attempt of the stream belongs to the list; null means that only the API can tell,
 * because the stream doesn't have every payload.
 * @param {Record<string, any>} attempt
 * @param {Record<string, string | undefined>} filter
 * @returns {boolean | null}
 */
export function matchesFilter(attempt, filter) {
  const matches =
    exactNames.every(name => !filter[name] || String(attempt[name]) === filter[name]) &&
    (!filter.since || attempt.created_at >= filter.since) &&
    (!filter.until || attempt.created_at <= filter.until);
  return matches && filter.text ? null : matches;
}

/** @param {{w: any}} props w may be a deleted webhook */
export function Attempts({w}) {
  const [params, setParams] = useParams();
  const {status, event, event_id, response_code, text} = params;
  const filter = {status, event, event_id, response_code, text, ...timeFilter(params)};
  const list = useLiveList({
    path: `/api/webhooks/${w.id}/logs` + query(filter),
    stream: w.deleted_at ? null : {kind: 'attempt', webhook_id: w.id},
    matches: a => matchesFilter(a, filter),
  });
  const show = (a, options) => setParams({attempt: a.id, of: a.event_id}, options);
  const row = (a, props) =>
    html`<${Row} key=${a.id} a=${a} props=${props} onOpen=${() => show(a, {push: true})}/>`;
  const empty = () =>
    Object.values(filter).some(Boolean)
      ? html`<${NoMatches} what="attempts" onClear=${() => setParams(noFilter)}>${
          w.next_attempt_at &&
          html`<p>Deliveries wait for this receiver. <${TimeUntil} label="Next attempt" at=${w.next_attempt_at}/></p>`
        }<${StoredSince} at=${list.storedSince}/></>`
      : html`<${Panel}><${Empty} title=${w.deleted_at ? 'No attempts' : 'No attempts yet'}>
        <p>Every request to this receiver appears here.</p>
        ${list.storedSince && html`<${StoredSince} at=${list.storedSince}/>`}</></>`;
  const isEmpty = () => list.rows.length + list.held === 0 && !list.more;
  return html`<div class="stack">
    <${AttemptFilters} params=${params} onChange=${setParams}>
      ${!w.deleted_at && html`<${LiveControl} list=${list}/>`}</>
    <${Loaded} of=${list}>${() =>
      isEmpty()
        ? empty()
        : html`<${Table} list=${list} heads=${heads} row=${row} openId=${params.attempt} onStep=${a => show(a)}/>`}</>
    ${
      params.attempt &&
      list.rows &&
      html`<${AttemptDrawer} w=${w} id=${params.attempt} eventId=${params.of} rows=${list.rows} onStep=${a => show(a)}
        onClose=${() => setParams({attempt: '', of: ''})}/>`
    }
  </div>`;
}

// A row has only the first reference. An e-mail address that a plugin has removed would look as if it had been sent.
const Row = ({a, props, onOpen}) => html`<tr ...${props} onClick=${onOpen}>
  <td><${Badge} is=${attemptStatus(a)}/></td>
  <td class="line"><button class="plain" aria-haspopup="dialog"><${Text}>${a.event}</></button>
    ${a.test && html` <span class="tag">test</span>`}${a.replay && html` <span class="tag">resent</span>`}
    ${a.rule && !a.error && html` <span class="tag">accepted by rule</span>`}
    <span class="soft small"><${Text}>${a.error ? failureText(a) : a.event_id}</></span>
    <${PayloadLine} references=${a.references?.slice(0, 1)} body=${!a.request?.body_encoding && a.request?.body}/></td>
  <td class="num hide">${a.response_code ?? '–'}</td>
  <td class="num hide">${a.attempt}</td>
  <td class="num hide">${duration(a.duration_ms)}</td>
  <td><${Time} at=${a.created_at}/></td></tr>`;

// useAttempt returns the attempt that the address names. A row of the stream can lack its body, and an attempt that
// isn't listed is found by its event.
function useAttempt(webhookId, id, eventId, rows) {
  const last = useRef(/** @type {any} */ (null)); // stays open when its row leaves the list
  const row = rows.find(a => a.id === id) || (last.current?.id === id ? last.current : null);
  const isMasked = row?.request?.url?.includes('***'); // the stream masks the URL for all keys
  const isPartial =
    !row || isMasked || row.request?.url_missing || (row.request && row.request.body == null && !row.test);
  const path = `/api/webhooks/${webhookId}/logs` + query({event_id: eventId, limit: 200});
  const found = useApi(isPartial && eventId ? path : null);
  const a = found.data?.find(x => x.id === id) || row;
  last.current = a;
  return {a, isLoading: Boolean(isPartial && eventId && found.loading)};
}

/**
 * AttemptDrawer shows an attempt beside the list.
 * @param {{w: any, id: string, eventId: string, rows: any[], onStep: (row: any) => void, onClose: () => void}} props
 */
function AttemptDrawer({w, id, eventId, rows, onStep, onClose}) {
  const {a, isLoading} = useAttempt(w.id, id, eventId, rows);
  const index = rows.findIndex(row => row.id === id);
  const step = (by, label, arrow) => {
    const next = index < 0 ? undefined : rows[index + by];
    return html`<button type="button" class="mini" aria-label=${label} title=${`${label} (${arrow})`}
      disabled=${!next} onClick=${() => onStep(next)}>${arrow}</button>`;
  };
  const content = () =>
    a
      ? html`<${Attempt} key=${id} a=${a} hasPlugins=${w.plugins?.length > 0} isLoading=${isLoading}
          isWebhookDeleted=${Boolean(w.deleted_at)}/>`
      : isLoading
        ? html`<p class="boot" role="status">Loading …</p>`
        : html`<p>This attempt is no longer stored.${hasRole('read') && ' Open the event to see the result.'}</p>`;
  return html`<${Modal} drawer title=${a ? a.event : 'Attempt'} onClose=${onClose}>
    <div class="steps">${step(-1, 'Newer attempt', '↑')}${step(1, 'Older attempt', '↓')}</div>
    ${content()}</>`;
}
