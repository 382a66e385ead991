// Saves a template as a new script, without leaving the form of a webhook.
import {html, useState, apiRequest, query} from '../../kit.js';
import {ActionButton, Modal} from '../../components/parts.js';
import {examples} from '../../lib/examples.js';
import {takenNames, unusedName} from '../plugins/plugin-source.js';

/** @param {{onSave: (name: string, warnings?: object[]) => void, onClose: () => void}} props */
export function TemplateDialog({onSave, onClose}) {
  const [isSaving, setSaving] = useState(false);
  const save = async template => {
    const name = unusedName(template.name, await takenNames());
    const script = new Blob([template.source], {type: 'text/javascript'});
    const {warnings} = await apiRequest('POST', '/api/plugins' + query({name}), script);

    onSave(name, warnings);
    onClose();
  };

  const choose = template => {
    setSaving(true);
    return save(template).finally(() => setSaving(false));
  };
  const status = isSaving
    ? 'Saving the script … The first one takes several seconds.'
    : 'The script is saved under Plugins, where you can edit and test it.';

  return html`<${Modal} title="Add a script from a template" onClose=${onClose}>
    <p class="soft" role="status">${status}</p>
    <div class="stack tight">
      ${examples.map(template => html`<${ActionButton} action=${() => choose(template)}>${template.title}</>`)}
    </div></>`;
}
