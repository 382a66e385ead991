// The section of a webhook's settings with the plugins that change each delivery, in order.
import {html, useState, useEffect, fetchAll, Link} from '../../kit.js';
import {Panel, Select} from '../../components/parts.js';

const onErrorOptions = [
  ['retry', 'On error: retry'],
  ['deliver_original', 'On error: send unchanged'],
  ['drop', 'On error: drop the event'],
];

export function PluginChain({form}) {
  const [uploaded, setUploaded] = useState([]);
  const {plugins} = form.values;
  useEffect(() => {
    fetchAll('/api/plugins').then(setUploaded, () => {});
  }, []);
  const set = plugins => form.change({plugins});
  const update = (i, values) => set(plugins.map((p, j) => (j === i ? {...p, ...values} : p)));
  const add = () => set([...plugins, {name: uploaded[0].name, config: '', on_error: 'retry'}]);
  const names = new Set([
    ...plugins.map(p => p.name),
    ...uploaded.flatMap(p => [p.name, p.name + '@' + p.version]),
  ]);
  const row = (p, i) => html`<div class="note stack tight">
    <div class="filters">
      <${Select} aria-label=${'Plugin ' + (i + 1)} value=${p.name} onChange=${name => update(i, {name})}
        options=${[...names].map(name => [name, name])}/>
      <${Select} aria-label=${`If plugin ${i + 1} fails`} value=${p.on_error} options=${onErrorOptions}
        onChange=${on_error => update(i, {on_error})}/>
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
