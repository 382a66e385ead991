// @ts-check
// The dialog that counts and dismisses many failed deliveries.
import {html, useState, useEffect, apiRequest, count, plural} from '../../kit.js';
import {ActionButton, ErrorNote, Modal} from '../../components/parts.js';
import {failurePaths, replayBody} from './failure-text.js';

/** @param {{data: {count: number}}} response */
export const dismissResult = ({data}) => 'Dismissed ' + count(data.count);

/**
 * DismissDialog dismisses what a filter selects, of one webhook or of all.
 *
 * @param {{id?: string, filter: import('./failure-text.js').FailureFilter, onClose: () => void,
 *   dismiss: (body: object) => Promise<any>}} props
 */
export function DismissDialog({id, filter, dismiss, onClose}) {
  const [found, setFound] = useState(/** @type {number | undefined} */ (undefined));
  const [error, setError] = useState();
  const body = replayBody(filter);
  useEffect(() => {
    const counting = apiRequest('POST', failurePaths(id).dismiss, {...body, dry_run: true});
    counting.then(({data}) => setFound(data.count), setError);
  }, []);

  const run = async () => {
    const result = await dismiss(body);
    onClose();
    return result;
  };
  return html`<${Modal} title="Dismiss failed deliveries" onClose=${onClose}>
    <p>They stay failed, but no longer need attention. Resending leaves them out unless you ask for them.</p>
    <p>Their automatic resends stop, and later events with their ordering keys are sent.</p>
    <p class="soft">To find them later, choose the status “Dismissed”.</p>
    ${error && html`<${ErrorNote} error=${error}/>`}
    <div class="row"><${ActionButton} class="main" disabled=${!found} action=${run} success=${dismissResult}>
      Dismiss ${found !== undefined && plural(found, 'delivery', 'deliveries')}</></div></>`;
}
