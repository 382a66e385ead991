// The form of a webhook's settings: a panel for each section, and the bar that saves them together. Unsaved changes
// stay when the page is left.
import {html, useState, apiRequest, hasRole} from '../../kit.js';
import {
  ActionButton,
  ErrorNote,
  Modal,
  Warnings,
  SubmitButton,
  useForm,
  toast,
} from '../../components/parts.js';
import {formOf, changedFields} from './settings-fields.js';
import {Preview} from '../../components/preview.js';
import {SecretRotation} from './rotate.js';
import {Verification} from '../create-webhook/secret.js';
import {DeleteWebhook} from './delete-webhook.js';

/**
 * SettingsForm shows sections, each with the id of its panel, its title and its component. Below them are the
 * rotation of the secret, the code that verifies signatures, and the deletion of the webhook.
 * @param {{w: any, sections: [id: string, title: string, Section: any][], onChange: () => void,
 *   onSave: (w: any) => void}} props
 */
export function SettingsForm({w, sections, onChange, onSave}) {
  const [warnings, setWarnings] = useState([]);
  const save = async (values, initial) => {
    try {
      const saved = await apiRequest('PATCH', '/api/webhooks/' + w.id, changedFields(initial, values));
      setWarnings(saved.warnings || []);
      onSave(saved.data);
    } catch (error) {
      const message = 'Someone else just changed this webhook. Reload and try again.';
      throw error.code === 'conflict' && !error.field ? {message} : error;
    }
    toast('Saved');
  };
  const form = useForm(formOf(w), save, {draft: 'settings of ' + w.id});
  const canEdit = hasRole('customer');
  const below = [canEdit && ['secret', 'Secret'], ['verify', 'Verify'], canEdit && ['delete', 'Delete']];
  return html`<div class="settings">
    <nav aria-label="Settings">${[...sections, ...below.filter(Boolean)].map(
      ([id, title]) => html`<a href=${'#' + id}>${title}</a>`,
    )}</nav>
    <div><div class="stack">
      ${!canEdit && html`<p class="soft">Your key can read these settings. Changing them needs the role Manage.</p>`}
      <form id="settings" novalidate onSubmit=${form.onSubmit}><fieldset class="stack" disabled=${!canEdit}>
        ${sections.map(([id, , Section]) => html`<${Section} key=${id} w=${w} form=${form}/>`)}
      </fieldset></form>
      ${canEdit && html`<${SecretRotation} w=${w} onChange=${onChange}/>`}
      <${Verification} id="verify"/>
      ${canEdit && html`<${DeleteWebhook} w=${w}/>`}
    </div>
      ${
        form.isChanged || form.error
          ? html`<${SaveBar} w=${w} form=${form}/>`
          : warnings.length > 0 &&
            html`<${WarningBar} warnings=${warnings} onClose=${() => setWarnings([])}/>`
      }
    </div>
  </div>`;
}

// PreviewButton shows what the unsaved changes would do with the newest events.
function PreviewButton({w, form}) {
  const [preview, setPreview] = useState();
  const load = async () =>
    setPreview(
      await apiRequest('POST', `/api/webhooks/${w.id}/preview`, changedFields(form.initial, form.values)),
    );
  return html`<${ActionButton} action=${load}>Preview</>
    ${
      preview &&
      html`<${Modal} drawer title="What the changes would do" onClose=${() => setPreview()}>
        <${Warnings} all=${preview.warnings}/><${Preview} of=${preview.data}/></>`
    }`;
}

export const SaveBar = ({w, form}) => html`<div class="bar stack tight">
  ${form.error && html`<${ErrorNote} error=${form.error}/>`}
  <div class="row">
    <span class="grow">Unsaved changes</span>
    <button type="button" onClick=${form.reset}>Discard</button>
    ${w && hasRole('manage') && html`<${PreviewButton} w=${w} form=${form}/>`}
    <${SubmitButton} form=${form} formId="settings">Save changes</>
  </div></div>`;

// WarningBar takes the place of the SaveBar after saving, so that the warnings are in sight.
const WarningBar = ({warnings, onClose}) => html`<div class="bar stack tight"><${Warnings} all=${warnings}/>
  <div class="row"><button type="button" onClick=${onClose}>Dismiss</button></div></div>`;
