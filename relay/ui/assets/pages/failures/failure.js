// @ts-check
// The drawer of a failed delivery.
import {
  html,
  useState,
  useEffect,
  useInterval,
  useCallback,
  apiRequest,
  useApi,
  useRetry,
  query,
  eventAddress,
  hasRole,
  plural,
  Link,
  Text,
  Time,
} from '../../kit.js';
import {Badge, ActionButton, ErrorNote, Modal} from '../../components/parts.js';
import {Json} from '../../components/code.js';
import {notSent} from '../attempts/attempt.js';
import {errorTitle, failureText, isResponseLost, responseLost} from '../../text/delivery-error.js';
import {skipReasons, willResend} from '../../text/words.js';

/** @param {{last_error: string | null, last_response_code: number | null}} failure */
export const reasonOf = ({last_error, last_response_code}) =>
  last_error ? errorTitle(last_error) : last_response_code ? 'HTTP ' + last_response_code : '–';

/** @param {{status: string, delivery_status?: string}} failure */
export const shownStatus = ({status, delivery_status}) => delivery_status ?? status;

/** @param {{status: string}} failure */
const canReplay = ({status}) => status === 'dead' || status === 'dismissed';

// A customer doesn't get the payload if plugins may change it.
const noPayload = () =>
  hasRole('read') ? 'Payload erased.' : 'Not available here. The attempts show what was sent.';

const maxPages = 25; // of 200 rows, that are searched for a delivery

// findFailure returns a failed delivery, or null. Its time finds it at once, unless it has failed again since.
async function findFailure(path, id, failedAt) {
  for (const range of failedAt ? [{since: failedAt, until: failedAt}, {}] : [{}]) {
    let cursor = '';
    for (let page = 0; page < maxPages && cursor !== null; page++) {
      const {data, next_cursor} = await apiRequest('GET', path + query({...range, limit: 200, cursor}));
      const found = data.find(f => f.id === id);
      if (found) return found;
      cursor = next_cursor;
    }
  }
  return null;
}

/**
 * FailureDrawer shows a failed delivery and follows its replay. row is the one in the list, if it is there.
 *
 * @param {{webhookId: string, id: string, failedAt?: string, row?: any, replay?: (body: object) => Promise<any>,
 *   dismiss?: (body: object) => Promise<any>, namesWebhook?: boolean, onClose: () => void}} props
 */
export function FailureDrawer({webhookId, id, failedAt, row, replay, dismiss, namesWebhook, onClose}) {
  const [found, setFound] = useState(row),
    [error, setError] = useState();
  const load = useCallback(async () => {
    try {
      setFound(await findFailure(`/api/webhooks/${webhookId}/replay`, id, failedAt));
      setError();
    } catch (error) {
      setError(error);
    }
  }, [webhookId, id, failedAt]);
  useRetry(error, load);
  useEffect(() => {
    load();
  }, [load]);
  useInterval(found?.status === 'replaying' ? 1500 : 5000, load, Boolean(found));
  const replayOne = async () => {
    await replay({failure_ids: [id]}); // with failure_id, the API would not warn about order
    setFound({...found, status: 'replaying'}); // until the next load
  };
  const dismissOne = async () => {
    await dismiss({failure_id: id});
    setFound({...found, status: 'dismissed'});
  };
  const event = found && encodeURIComponent(found.event_id),
    attempts = useApi(found ? `/api/webhooks/${webhookId}/logs?event_id=${event}&limit=1` : null),
    last = attempts.data?.find(a => a.status === 'failed');
  const note = error && html`<${ErrorNote} error=${error} retry=${load}/>`;
  return html`<${Modal} drawer title=${found?.event || 'Failed delivery'} onClose=${onClose}>${note}${
    found === undefined
      ? !error && html`<p class="boot" role="status">Loading …</p>`
      : found === null
        ? html`<p>No longer in this list.${hasRole('read') && ' Open the event to see the result.'}</p>`
        : html`
  <div class="row"><${Badge} is=${shownStatus(found)}/>${found.status === 'dismissed' && html`<b>Dismissed</b>`}
    <span class="soft">${canReplay(found) ? '' : 'had failed '}after ${plural(found.attempts, 'attempt')},${' '}
      <${Time} exact at=${found.failed_at}/></span></div>
  ${found.status === 'dead' && found.will_resend && html`<p>${willResend}</p>`}
  ${skipReasons[found.delivery_status] && html`<p>${skipReasons[found.delivery_status]}</p>`}
  ${
    namesWebhook &&
    html`<p>To <${Link} href=${'/webhooks/' + webhookId}><${Text}>${found.webhook_name}</></></p>`
  }
  ${
    found.last_error &&
    html`<div class="note bad">
    <${Text}>${last ? failureText(last) : errorTitle(found.last_error)}</>
    ${isResponseLost(found.last_error) && html`<div>${responseLost}</div>`}
    ${/^plugin(:|$)/.test(found.last_error) && html`<div>${notSent}</div>`}</div>`
  }
  <div class="row">
    ${
      replay &&
      canReplay(found) &&
      html`<${ActionButton} class="main" action=${replayOne} success="Resending">Resend</>`
    }
    ${dismiss && found.status === 'dead' && html`<${ActionButton} action=${dismissOne} success="Dismissed">Dismiss</>`}
    <${Link} class="button" href=${`/webhooks/${webhookId}/attempts?event_id=${event}`}>View attempts</>
    ${
      hasRole('read') &&
      html`<${Link} class="button" href=${eventAddress(found.event_id, found.ordering_key)}>View event</>`
    }
  </div>
  <div><h3>Payload</h3>
    ${found.payload ? html`<${Json} value=${found.payload}/>` : html`<p class="soft">${noPayload()}</p>`}</div>`
  }</>`;
}
