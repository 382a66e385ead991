// @ts-check
// The newest errors of a plugin, from the logs of its webhooks and the notices of its inbound endpoints.
import {html, apiRequest, eventAddress, query, useEffect, useState, Link, Text, Time} from '../../kit.js';
import {ErrorNote, Panel} from '../../components/parts.js';
import {PayloadLine} from '../../lists/excerpt.js';

/**
 * @typedef {{key: string, at: string, version: string, reason: string, where: string, href: string, event: string,
 *   references?: any[], editor?: object}} PluginError editor has the parameters that open the event in the editor
 */

const maxWebhooks = 10;
const attemptsPerWebhook = 100;
const shownErrors = 10;

/**
 * errorsOfAttempts returns a plugin's errors in a webhook's attempts, once for each event and version.
 * @type {(name: string, webhook: {id: string, name: string}, attempts: any[]) => PluginError[]}
 */
export function errorsOfAttempts(name, webhook, attempts) {
  const errors = new Map();
  for (const a of attempts.filter(a => !a.test)) {
    // Not every attempt keeps its steps, and with on_error deliver_original, an attempt has no error.
    const [, version, quote = ''] = a.error?.match(/^plugin: ([^\s:]+)(?:: (.*))?/s) ?? [];
    const step = a.plugins.find(p => p.name === name && p.decision === 'error');
    const failed = step
      ? {version: `${name}@${step.version}`, reason: step.reason}
      : {version, reason: quote};

    const key = a.delivery_id + failed.version;
    if (failed.version?.split('@')[0] !== name || errors.has(key)) continue;

    const href = eventAddress(a.event_id, a.ordering_key);
    const editor = {webhook: webhook.id, event_id: a.event_id, ordering_key: a.ordering_key};
    const {event, references} = a;
    errors.set(key, {key, at: a.created_at, ...failed, where: webhook.name, href, event, references, editor});
  }
  return [...errors.values()];
}

async function loadOfWebhook(name, webhook) {
  const hidesErrors = webhook.plugins.some(use => use.on_error === 'deliver_original');
  const filter = query({status: hidesErrors ? '' : 'failed', limit: attemptsPerWebhook});
  const {data} = await apiRequest('GET', `/api/webhooks/${webhook.id}/logs` + filter);
  return errorsOfAttempts(name, webhook, data);
}

/** @type {(name: string) => Promise<PluginError[]>} */
async function loadOfEndpoints(name) {
  const filter = query({event: 'delivery.inbound_failed', text: name + '@', limit: attemptsPerWebhook});
  const {data} = await apiRequest('GET', '/api/events' + filter);

  return data
    .filter(e => e.data?.plugin?.split('@')[0] === name)
    .map(({id, accepted_at: at, data: {plugin: version, reason, inbound, event}}) => {
      return {
        key: id,
        at,
        version,
        reason,
        where: 'inbound endpoint ' + inbound,
        href: eventAddress(id),
        event,
      };
    });
}

/**
 * PluginErrors loads again when the count of errors changes. editorOf returns the address of a version's script, if the
 * user may edit it. A webhook is undefined until it is loaded, and null if it was deleted.
 * @param {{name: string, webhooks: any[], hasEndpoints: boolean, errorCount: number,
 *   editorOf: (version: string) => string | undefined}} props
 */
export function PluginErrors({name, webhooks, hasEndpoints, errorCount, editorOf}) {
  const [{errors, error}, setLoaded] = useState({errors: undefined, error: undefined});
  const searched = webhooks.slice(0, maxWebhooks);

  useEffect(() => {
    if (searched.includes(undefined)) return;

    let isCurrent = true;
    const load = async () => {
      const all = hasEndpoints ? await loadOfEndpoints(name) : [];
      for (const webhook of searched) {
        if (webhook && isCurrent) all.push(...(await loadOfWebhook(name, webhook)));
      }
      return all.sort((a, b) => Date.parse(b.at) - Date.parse(a.at)).slice(0, shownErrors);
    };
    load().then(
      errors => isCurrent && setLoaded({errors}),
      error => isCurrent && setLoaded({error}),
    );
    return () => {
      isCurrent = false;
    };
  }, [searched.map(w => String(w && w.id)).join(), hasEndpoints, errorCount]);

  const row = e => html`<li key=${e.key}>
    <div class="row"><${Link} href=${e.href}><${Text}>${e.event || 'Request'}</></>
      <span class="soft small grow"><code>${e.version}</code> · <${Text}>${e.where}</> · <${Time} at=${e.at}/></span>
      ${
        e.editor &&
        editorOf(e.version) &&
        html`<${Link} class="button mini" href=${editorOf(e.version) + query(e.editor)}>Open in the editor</>`
      }</div>
    <${PayloadLine} references=${e.references}/>
    <p class="fault wrap"><${Text}>${e.reason}</></p></li>`;

  const scope = webhooks.length > maxWebhooks ? `, at ${maxWebhooks} of ${webhooks.length} webhooks` : '';
  const note = html`<span class="soft small">In the newest attempts${scope}</span>`;
  return html`<${Panel} id="errors" title="Errors" actions=${note}>
    ${error && html`<${ErrorNote} error=${error}/>`}
    ${errors?.length > 0 && html`<ul class="entries">${errors.map(row)}</ul>`}
    ${!error && !errors?.length && html`<p class="soft">${errors ? 'None were found.' : 'Loading …'}</p>`}</>`;
}
