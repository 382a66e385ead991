// @ts-check
// Uploads an earlier version of a plugin again, and offers to resend what the replaced one has failed.
import {html, apiRequest, etagOf, query, useWebhooks, Link, Text} from '../../kit.js';
import {ActionButton, Modal, Warnings, isRepeatedClick, showDialog, toast} from '../../components/parts.js';
import {CorrectionOffer} from '../resend/resend-offers.js';
import {offerResend} from '../resend/rollback-offers.js';
import {Previews, failsNewly, hasResult, requestPreview} from './plugin-push.js';
import {previousOf, refOf} from './plugin-source.js';

/** @typedef {import('./plugin-source.js').Version} Version */

function Question({replaced, target, preview, close, onClose}) {
  const {trial, webhooks} = preview.data;
  const fails = trial.decision === 'error' || failsNewly(preview);
  const failure = () => html`<p class="note bad">
    ${refOf(target)} fails in a test with ${trial.event}: <${Text}>${trial.reason}</></p>`;

  return html`<${Modal} title=${'Roll back to ' + refOf(target)} drawer=${webhooks.some(hasResult)} onClose=${onClose}>
    <p>The code of ${refOf(target)} becomes a new version, which replaces ${refOf(replaced)} at once.</p>
    ${trial.decision === 'error' && failure()}
    <div class="row">
      <button type="button" class=${fails ? 'danger' : 'main'} onClick=${e => isRepeatedClick(e) || close('yes')}>
        ${fails ? 'Roll back anyway' : 'Roll back'}</button>
      <button type="button" onClick=${() => close('')}>Cancel</button></div>
    <${Previews} ...${preview}/></>`;
}

/**
 * RollBackButton goes back to the version to, or else to the previous one. onDone gets the change for AfterChange, and
 * the new source if it is a script.
 * @param {{versions?: Version[], to?: Version, onDone: (change: object, source?: string) => void,
 *   children?: any}} props
 */
export function RollBackButton({versions = [], to, onDone, children = 'Roll back'}) {
  const target = to ?? previousOf(versions);
  if (!target) return null;

  const {name} = target;
  const rollBack = async () => {
    const conflict = {
      message: 'Someone has uploaded another version. Load the page again, and check it first.',
    };
    const {data: replaced} = await apiRequest('GET', '/api/plugins/' + name);
    if (replaced.version !== versions[0].version) throw conflict;

    const {data: code} = await apiRequest('GET', `/api/plugins/${refOf(target)}/module`);
    const file = target.language ? new Blob([code], {type: 'text/javascript'}) : code;
    const preview = await requestPreview(name, file);
    const draw = props =>
      html`<${Question} replaced=${replaced} target=${target} preview=${preview} ...${props}/>`;
    if (!(await showDialog(draw))) return;

    const saved = await apiRequest('POST', '/api/plugins' + query({name}), file, {
      ifMatch: etagOf(replaced),
    }).catch(error => {
      throw error.status === 412 ? conflict : error;
    });
    if (saved.data.version === replaced.version)
      throw {message: `${refOf(target)} has the same code as ${refOf(replaced)}. Choose another version.`};

    // Every version since the target may have failed.
    const firstBad = versions.findLast(v => v.version > target.version);
    offerResend(firstBad, saved.data);

    const left = await apiRequest('GET', '/api/plugins/' + refOf(replaced)).catch(() => ({})); // it may be deleted
    toast(`${refOf(saved.data)} has the code of ${refOf(target)}`);
    onDone({...saved, firstBad, replaced: left.data}, target.language && code.replaceAll('\r\n', '\n'));
  };
  return html`<${ActionButton} action=${rollBack}>${children}</>`;
}

/**
 * AfterChange follows the upload of a version. After a rollback, firstBad is the oldest version that was undone, and
 * replaced the newest.
 * @param {{change: {data: any, warnings?: any[], firstBad?: any, replaced?: any}}} props
 */
export function AfterChange({change: {data: saved, warnings, firstBad, replaced}}) {
  const found = useWebhooks(replaced?.used_by);
  const offer = () => html`<${CorrectionOffer} key=${saved.version} ids=${saved.used_by}/>`;

  const pinned = [
    ...(replaced?.used_by ?? []).map(id => [`/webhooks/${id}/settings#plugins`, found[id]?.name ?? id]),
    ...(replaced?.used_by_inbound ?? []).map(name => ['/webhooks/inbound/' + name, name]),
  ];
  const link = ([href, name], i) => html`${i > 0 && ', '}<${Link} href=${href}><${Text}>${name}</></>`;
  const kept = () => html`<p class="note warn" role="status">
    These name ${refOf(replaced)} in their settings, and still use it: ${pinned.map(link)}</p>`;

  const inbounds = firstBad ? saved.used_by_inbound.map(name => ['/webhooks/inbound/' + name, name]) : [];
  const retry = () => html`<p class="note" role="status">
    Failed requests may be kept for a retry at ${inbounds.map(link)}.</p>`;

  return html`<${Warnings} all=${warnings}/>${pinned.length > 0 && kept()}${inbounds.length > 0 && retry()}
    ${!firstBad && offer()}`;
}
