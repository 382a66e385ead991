// @ts-check
// The script of a plugin's version, or its difference from another version.
import {html, useApi, useState, Link} from '../../kit.js';
import {Loaded, Panel, Select} from '../../components/parts.js';
import {CodeEditor} from '../../components/code-editor.js';
import {Diff} from '../../components/code.js';
import {refOf} from './plugin-source.js';

/** @typedef {import('./plugin-source.js').Version} Version */

const useSource = reference => useApi(reference ? `/api/plugins/${reference}/module` : null);
const normalized = source => source.replaceAll('\r\n', '\n');

/**
 * PluginCode shows one of the scripts. The children are further buttons.
 * @param {{scripts: Version[], shown: Version, onShow: (reference: string) => void, children?: any}} props
 */
export function PluginCode({scripts, shown, onShow, children}) {
  const [chosen, compareWith] = useState('');
  const references = scripts.map(refOf);
  const others = references.filter(one => one !== refOf(shown));
  const base = others.includes(chosen) ? chosen : '';

  const source = useSource(refOf(shown));
  const baseSource = useSource(base);
  const code = text => html`<div class="listing">
    <${CodeEditor} key=${refOf(shown)} label=${'Code of ' + refOf(shown)} value=${normalized(text)}/></div>`;
  const difference = text =>
    html`<${Loaded} of=${baseSource}>${before =>
      normalized(before) === normalized(text)
        ? html`<p class="soft">Both versions have the same code.</p>`
        : html`<p class="soft small">Changes from ${base} to ${refOf(shown)}</p>
        <${Diff} key=${base + refOf(shown)} before=${normalized(before)} after=${normalized(text)}/>`}</>`;

  const comparisons = [['', 'No comparison'], ...others.map(one => [one, 'Compare with ' + one])];
  return html`<${Panel} id="code" title="Code"><div class="stack">
    <div class="filters">
      <${Select} aria-label="Version" value=${refOf(shown)} onChange=${onShow} options=${references.map(r => [r, r])}/>
      ${
        others.length > 0 &&
        html`<${Select} aria-label="Comparison" value=${base} options=${comparisons} onChange=${compareWith}/>`
      }
      <${Link} class="button" href=${'/webhooks/editor/' + refOf(shown)}>Edit this version</>${children}</div>
    <${Loaded} of=${source}>${base ? difference : code}</></div></>`;
}
