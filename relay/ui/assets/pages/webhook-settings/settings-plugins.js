// The section of a webhook's settings with the plugins that change each delivery, in order.
import {html, useState, useEffect, useApi, fetchAll, Link} from '../../kit.js';
import {Panel, Select} from '../../components/parts.js';

const onErrorOptions = [
  ['retry', 'On error: retry'],
  ['deliver_original', 'On error: send unchanged'],
  ['drop', 'On error: drop the event'],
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

export function PluginChain({form}) {
  const [uploaded, setUploaded] = useState([]);
  const {plugins} = form.values;
  useEffect(() => {
    fetchAll('/api/plugins').then(setUploaded, () => {});
  }, []);
  const set = plugins => form.change({plugins});
  const update = (i, values) => set(plugins.map((p, j) => (j === i ? {...p, ...values} : p)));
  const add = () => set([...plugins, {name: uploaded[0].name, config: '', on_error: 'retry'}]);
  const move = (from, to) => set(plugins.with(from, plugins[to]).with(to, plugins[from]));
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
    <textarea aria-label=${'Config of plugin ' + (i + 1)} placeholder='{"fields": ["email"]}' value=${p.config}
      onInput=${e => update(i, {config: e.target.value})}></textarea>
  </div>`;
  const empty =
    uploaded.length > 0
      ? 'No plugins. Payloads are sent unchanged.'
      : html`No plugins uploaded yet. <${Link} href="/webhooks/plugins">Upload one</>`;
  const button = html`<button type="button" disabled=${uploaded.length === 0} onClick=${add}>Add plugin</button>`;
  return html`<${Panel} id="plugins" title="Plugins" actions=${button}><div class="stack">
    ${plugins.length === 0 && html`<p class="soft">${empty}</p>`}
    ${plugins.map(row)}
    ${form.errorOf('plugins') && html`<span class="fault" role="alert">${form.errorOf('plugins')}</span>`}
  </div></>`;
}
