// The form of a webhook's settings: its sections, and the bar that saves them together. Unsaved changes
// stay when the page is left.
import {html, useState, useEffect, apiRequest, hasRole} from '../../kit.js';
import {ActionButton, ErrorNote, Modal, Warnings, SubmitButton, toast} from '../../components/parts.js';
import {confirmedRequest, requireConsent} from '../../components/ask-first.js';
import {useEditForm, sourceOf} from '../../components/edit-form.js';
import {formOf, changedFields, parseForm} from './settings-fields.js';
import {kindOf} from './settings-table.js';
import {Panels, shownSections} from './sections.js';
import {Preview} from '../../components/preview.js';
import {useResult} from '../../components/use-result.js';
import {SecretRotation} from './rotate.js';
import {Verification} from '../create-webhook/secret.js';
import {DeleteWebhook} from './delete-webhook.js';
import {CorrectionOffer} from '../resend/resend-offers.js';

// These settings decide which events a webhook gets.
const selectingFields = ['events', 'channels', 'filter', 'plugins'];

// originOf returns the scheme and the hosts of a URL of any kind, or "" for a mail.
const originOf = url => /^[^:]+:\/\/[^/?]*/.exec(url.trim().toLowerCase())?.[0] ?? '';

// withShownCredentials returns the changes for a request. The form shows headers and configs in full, so they can't be
// entered again for another host. Instead, it asks before it sends them along.
async function withShownCredentials(changes, stored, values) {
  const [before, after] = [parseForm(stored), parseForm(values)];
  const origin = originOf(after.url);
  if (!hasRole('manage') || origin === '' || origin === originOf(before.url)) return changes;

  const keepsHeader = Object.values(after.headers).some(value =>
    Object.values(before.headers).includes(value),
  );
  const keepsConfig = [before, after].every(({plugins}) => plugins.some(p => p.config));
  const kept = [keepsHeader && 'headers', keepsConfig && 'configs of the plugins'].filter(Boolean);
  if (kept.length === 0) return changes;

  await requireConsent({message: `The saved ${kept.join(' and ')} will be used at ${origin}.`});
  return {...changes, headers: after.headers, plugins: after.plugins};
}

/**
 * SettingsForm shows one section at a time.
 * @param {{w: any, onChange: () => void, onSave: (w: any) => void}} props
 */
export function SettingsForm({w, onChange, onSave}) {
  const [notes, setNotes] = useState(); // about the last save
  const path = '/api/webhooks/' + w.id;
  const save = async (values, stored, options) => {
    const changes = changedFields(stored, values);
    const body = await withShownCredentials(changes, stored, values);
    const saved = await confirmedRequest('PATCH', path, body, options);

    const offersResend = selectingFields.some(name => name in changes);
    setNotes((offersResend || saved.warnings?.length > 0) && {offersResend, warnings: saved.warnings});
    onSave(saved.data);
    toast('Saved');
  };
  const form = useEditForm(sourceOf(path, w, formOf), save, {draft: 'settings of ' + w.id});

  const canEdit = hasRole('customer');
  const sections = shownSections();
  const [current, show] = useSection(sections[0].id);

  const link = ({id, title}) => {
    const onClick = e => {
      e.preventDefault();
      show(id);
    };
    return html`<a href=${'#' + id} aria-current=${id === current ? 'true' : undefined} onClick=${onClick}>
      ${title}</a>`;
  };

  // Hidden sections are drawn too, so that an error finds its field.
  const section = (id, content) => {
    const onInvalid = e => {
      e.currentTarget.hidden = false; // at once, because the field is about to get the focus
      show(id);
    };
    return html`<div key=${id} data-section=${id} hidden=${id !== current} onInvalid=${onInvalid}>${content}</div>`;
  };

  const hasSampleReceiver = w.signature_headers !== 'omnisales' && kindOf(w.url).requests;
  const secret = html`<div class="stack">
    ${canEdit && html`<${SecretRotation} w=${w} onChange=${onChange}/>`}
    ${hasSampleReceiver && html`<${Verification} id="verify"/>`}</div>`;

  return html`<div class="settings">
    <nav aria-label="Settings">${sections.map(link)}</nav>
    <div><div class="stack">
      ${!canEdit && html`<p class="soft">Your key can read these settings. Changing them needs the role Manage.</p>`}
      <form id="settings" novalidate onSubmit=${form.onSubmit}><fieldset disabled=${!canEdit}>
        ${sections.map(one => section(one.id, html`<${Panels} section=${one} w=${w} form=${form}/>`))}
      </fieldset></form>
      ${canEdit && section('general', html`<${DeleteWebhook} w=${w}/>`)}
      ${section('signing', secret)}
    </div>
      ${
        form.isChanged || form.error
          ? html`<${SaveBar} w=${w} form=${form}/>`
          : notes && html`<${NotesBar} w=${w} ...${notes} onClose=${() => setNotes()}/>`
      }
    </div>
  </div>`;
}

// useSection returns the current section, and a function that shows another. The address names a section, or a panel
// in one, such as #verify.
function useSection(first) {
  const [{id, panel}, setShown] = useState({id: first});
  useEffect(() => {
    panel?.scrollIntoView({block: 'nearest'});
  }, [panel]);
  useEffect(() => {
    const follow = () => {
      const name = location.hash.slice(1);
      const panel = document.getElementById(name);
      const all = [...document.querySelectorAll('[data-section]')];
      const section = all.find(one => one.getAttribute('data-section') === name || one.contains(panel));
      setShown(section ? {id: section.getAttribute('data-section'), panel} : {id: first});
    };
    follow();

    const events = ['hashchange', 'navigated'];
    events.forEach(name => addEventListener(name, follow));
    return () => events.forEach(name => removeEventListener(name, follow));
  }, []);

  const show = id => {
    history.replaceState(history.state, '', '#' + id);
    setShown({id});
  };
  return [id, show];
}

// PreviewButton shows what the unsaved changes would do with the newest events.
function PreviewButton({w, form}) {
  const [preview, load, close] = useResult(form.values, () =>
    apiRequest('POST', `/api/webhooks/${w.id}/preview`, changedFields(form.initial, form.values)),
  );
  return html`<${ActionButton} action=${load}>Preview</>
    ${
      preview &&
      html`<${Modal} drawer title="What the changes would do" onClose=${close}>
        <${Warnings} all=${preview.warnings}/><${Preview} of=${preview.data}/></>`
    }`;
}

export const SaveBar = ({w, form}) => html`<div class="bar stack tight">
  ${form.conflictDialog}
  ${form.error && html`<${ErrorNote} error=${form.error}/>`}
  <div class="row">
    <span class="grow">Unsaved changes</span>
    <button type="button" onClick=${form.reset}>Discard</button>
    ${w && hasRole('manage') && html`<${PreviewButton} w=${w} form=${form}/>`}
    <${SubmitButton} form=${form} formId="settings">Save changes</>
  </div></div>`;

// NotesBar takes the place of the SaveBar after saving, so that the notes are in sight.
const NotesBar = ({w, warnings, offersResend, onClose}) => html`<div class="bar stack tight">
  <${Warnings} all=${warnings}/>${offersResend && html`<${CorrectionOffer} ids=${[w.id]}/>`}
  <div class="row"><button type="button" onClick=${onClose}>Hide</button></div></div>`;
