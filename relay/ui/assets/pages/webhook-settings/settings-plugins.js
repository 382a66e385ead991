// The section of a webhook's settings with the plugins that change each delivery, in order.
import {html, useState, useApi, hasRole, query, Link} from '../../kit.js';
import {Fault, Panel, Select, Warnings} from '../../components/parts.js';
import {loadedPage} from '../../frame/page-loader.js';

const TemplateDialog = loadedPage('pages/webhook-settings/add-template.js', 'TemplateDialog');

const onErrorOptions = [
  ['retry', 'On error: retry'],
  ['deliver_original', 'On error: send unchanged'],
  ['drop', 'On error: don’t send the event'],
];

// PluginChoice offers every plugin, and all versions of the selected one.
function PluginChoice({number, reference, uploaded, onChange}) {
  const [name] = reference.split('@');
  const {data: versions = []} = useApi(`/api/plugins/${name}/versions`, {allPages: true});
  const references = new Set([
    name,
    ...versions.map(v => `${name}@${v.version}`),
    reference,
    ...uploaded.map(p => p.name),
  ]);

  return html`<${Select} aria-label=${'Plugin ' + number} value=${reference} onChange=${onChange}
    options=${[...references].map(one => [one, one.includes('@') ? one : one + ' (latest)'])}/>`;
}

// ForAllCustomers names the tenant's plugins that run before those of a customer's webhook.
function ForAllCustomers() {
  const names = useApi('/api/settings').data?.customers.plugins?.map(p => p.name) ?? [];
  if (names.length === 0) return null;

  return html`<p class="note">The <${Link} href="/webhooks/settings">plugins for all customers</> run first:
    ${' '}${names.join(', ')}.</p>`;
}

export function PluginChain({w, form, name: field = 'plugins', title = 'Plugins', children}) {
  const {data: uploaded = [], reload} = useApi('/api/plugins', {allPages: true});
  const [isChoosing, setIsChoosing] = useState(false);
  const [warnings, setWarnings] = useState();
  const plugins = form.values[field];

  const set = plugins => form.change({[field]: plugins});
  const update = (i, values) => set(plugins.map((p, j) => (j === i ? {...p, ...values} : p)));
  const add = name => set([...plugins, {name, config: '', on_error: 'retry'}]);
  const addScript = (name, warnings) => {
    add(name);
    setWarnings(warnings);
    reload();
  };
  const move = (from, to) => set(plugins.with(from, plugins[to]).with(to, plugins[from]));
  const canEdit = ({name}) => hasRole('manage') && uploaded.some(one => one.name === name && one.language);
  const inEditor = query({webhook: w.id}); // a webhook that is being created has no id
  const write = html`<${Link} class="button" href=${'/webhooks/editor' + inEditor}>Write a script</>`;

  const row = (p, i) => html`<div class="note stack tight">
    <div class="filters">
      <${PluginChoice} number=${i + 1} reference=${p.name} uploaded=${uploaded} onChange=${name => update(i, {name})}/>
      <${Select} aria-label=${`If plugin ${i + 1} fails`} value=${p.on_error} options=${onErrorOptions}
        onChange=${on_error => update(i, {on_error})}/>
      <button type="button" aria-label=${`Move plugin ${i + 1} up`} disabled=${i === 0}
        onClick=${() => move(i, i - 1)}>↑</button>
      <button type="button" aria-label=${`Move plugin ${i + 1} down`} disabled=${i === plugins.length - 1}
        onClick=${() => move(i, i + 1)}>↓</button>
      <button type="button" class="danger" onClick=${() => set(plugins.filter((_, j) => j !== i))}>Remove</button>
    </div>
    <textarea aria-label=${'Config of plugin ' + (i + 1)} value=${p.config}
      placeholder='Config (optional), for example {"fields": ["email"]}'
      onInput=${e => update(i, {config: e.target.value})}></textarea>
    ${canEdit(p) && html`<p><${Link} href=${'/webhooks/editor/' + p.name + inEditor}>Edit and test the script</></p>`}
  </div>`;

  return html`<${Panel} title=${title}><div class="stack">
    ${children}${w.customer && html`<${ForAllCustomers}/>`}
    ${
      plugins.length === 0 &&
      html`<p class="soft">No plugins. A plugin can remove personal data, or turn events into XML or other formats.</p>`
    }
    ${plugins.map(row)}
    <${Warnings} all=${warnings}/>
    <${Fault} error=${form.errorOf(field)}/>
    <div class="row">
      ${uploaded.length > 0 && html`<button type="button" onClick=${() => add(uploaded[0].name)}>Add plugin</button>`}
      <button type="button" onClick=${() => setIsChoosing(true)}>Add from a template …</button>
      ${w.id && hasRole('manage') && write}
    </div>
    ${isChoosing && html`<${TemplateDialog} onSave=${addScript} onClose=${() => setIsChoosing(false)}/>`}
  </div></>`;
}
