// Uploads a version of a plugin. Before it goes live, it shows what the version changes and whether it fails.
import {html, useState, apiRequest, query, plural, Text} from '../../kit.js';
import {ActionButton, Modal, Warnings} from '../../components/parts.js';
import {Preview} from '../../components/preview.js';
import {useResult} from '../../components/use-result.js';

/**
 * useFailureQuestion returns a function that asks whether a version may go live, and the question's dialog. reason says
 * why the version has failed in a test, if it has. action names the button that accepts. preview is a response of
 * POST /api/plugins/{name}/preview.
 * @returns {[(reason: string, action: string, preview?: any) => Promise<boolean>, any]}
 */
export function useFailureQuestion() {
  const [question, setQuestion] = useState();
  const ask = async (reason, action, preview) => {
    const isAccepted = await new Promise(answer => setQuestion({reason, action, preview, answer}));
    setQuestion();
    return isAccepted;
  };
  return [ask, question && html`<${Question} ...${question}/>`];
}

export const failsNewly = preview => Boolean(preview?.data.webhooks.some(p => p.newly_failing > 0));

function Question({reason, action, preview, answer}) {
  const fails = reason || failsNewly(preview);
  const title = fails ? 'This version fails' : 'What this version changes';
  return html`<${Modal} title=${title} drawer=${Boolean(preview)} onClose=${() => answer(false)}>
    <p>It would be used at once${fails && ', but it failed in a test'}.</p>
    ${reason && html`<p class="note bad"><${Text}>${reason}</></p>`}
    <div class="row">
      <button type="button" class=${fails ? 'main' : ''} onClick=${() => answer(false)}>Don’t use it</button>
      <button type="button" class=${fails ? 'danger' : 'main'} onClick=${() => answer(true)}>${action}</button></div>
    ${preview && html`<${Previews} ...${preview}/>`}</>`;
}

export const Previews = ({data, warnings}) => html`<${Warnings} all=${warnings}/>
  ${
    data.left_out > 0 &&
    html`<p class="note warn">
    The time ran out, so the preview left out ${plural(data.left_out, 'webhook')}.</p>`
  }
  ${data.pinned > 0 && html`<p class="note">Not compared: ${plural(data.pinned, 'webhook')} with a fixed version.</p>`}
  ${data.webhooks.filter(hasResult).map(p => html`<${Preview} of=${p}/>`)}`;

export const requestPreview = (name, file) =>
  apiRequest('POST', `/api/plugins/${encodeURIComponent(name)}/preview`, file);

/** PreviewButton shows what a script would change as the next version of a plugin, without saving it. */
export function PreviewButton({name, source}) {
  const [preview, load, close] = useResult([name, source], () =>
    requestPreview(name, new Blob([source], {type: 'text/javascript'})),
  );
  const {trial, webhooks} = preview?.data ?? {};
  return html`<${ActionButton} action=${load}>Preview</>
    ${
      preview &&
      html`<${Modal} title="What this version would change" drawer onClose=${close}>
      <p>Nothing was saved or sent.${!webhooks.some(hasResult) && ' There are no events to compare.'}</p>
      ${
        trial.decision === 'error' &&
        html`<p class="note bad">It failed in a test with ${trial.event}: <${Text}>${trial.reason}</></p>`
      }
      <${Previews} ...${preview}/></>`
    }`;
}

export const hasResult = p => p.events > 0 || p.timed_out;

// loadPreview returns the preview of a version, or undefined if there is nothing to show.
async function loadPreview(name, file) {
  const preview = await requestPreview(name, file);
  return preview.data.webhooks.some(hasResult) ? preview : undefined;
}

/**
 * usePush returns a function that uploads a version of a plugin, and the dialog of its question. If the version is not
 * accepted, the function throws an error with the code trial_failed or declined.
 * @returns {[(name: string, file: Blob, condition?: {ifMatch?: string}) => Promise<any>, any]}
 */
export function usePush() {
  const [ask, question] = useFailureQuestion();
  const push = async (name, file, condition) => {
    const preview = await loadPreview(name, file);
    // After a failed trial, the question follows the upload.
    if (preview && preview.data.trial.decision !== 'error') {
      const isAccepted = await ask('', failsNewly(preview) ? 'Save anyway' : 'Use this version', preview);
      if (!isAccepted) throw {code: 'declined', message: 'No version was created.'};
    }
    const send = options => apiRequest('POST', '/api/plugins' + query({name, ...options}), file, condition);
    try {
      return await send({on_failed_trial: 'reject'});
    } catch (error) {
      const isAccepted = error.code === 'trial_failed' && (await ask(error.message, 'Save anyway', preview));
      if (!isAccepted) throw error;
      return send({});
    }
  };
  return [push, question];
}
