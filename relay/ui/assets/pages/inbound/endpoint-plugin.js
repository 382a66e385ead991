// The fields that choose the plugin of an inbound endpoint.
import {html, useApi, apiRequest, hasRole, query, Link} from '../../kit.js';
import {Panel, Field, Select} from '../../components/parts.js';
import {indented} from '../../components/code.js';
import {basePath} from '../../frame/base-path.js';
import {useFailureQuestion} from '../plugins/plugin-push.js';
import {nameOf} from '../plugins/plugin-source.js';
import {parseConfig} from '../trial/json-text.js';

/** @typedef {{name: string, config: object | null, on_error?: string} | null} Plugin */

/** pluginValues returns the values of PluginFields. @param {Plugin} plugin */
export const pluginValues = plugin => ({
  plugin: plugin?.name ?? '',
  config: plugin?.config ? indented(plugin.config) : '',
  on_error: plugin?.on_error ?? 'keep',
});

/** @type {(values: {plugin: string, config: string, on_error?: string}) => Plugin} */
export const parsePlugin = ({plugin, config, on_error}) =>
  plugin ? {name: plugin, config: parseConfig(config) ?? null, on_error} : null;

const onErrors = [
  ['keep', 'Keep the request for a retry'],
  ['refuse', 'Refuse the request with 503'],
];

const onErrorHints = {
  keep: 'The sender gets 200. The whole request is stored encrypted, and reaches no webhook until you retry it.',
  refuse:
    'Only for data that must reach no disk, even encrypted. The request is lost unless its sender repeats it.',
};

/** @param {{value: string, onChange: (value: string) => void, error?: string}} props */
const OnErrorField = ({value, onChange, error}) => html`
  <${Field} label="If the plugin fails" hint=${onErrorHints[value]} error=${error}>
    <${Select} value=${value} options=${onErrors} onChange=${onChange}/></>`;

/**
 * useTrialQuestion returns a function that changes an endpoint, and the dialog with which it asks before a plugin that
 * has failed its trial takes effect.
 * @returns {[(endpoint: {id: string}, changes: any, options?: object) => Promise<any>, any]}
 */
export function useTrialQuestion() {
  const [ask, question] = useFailureQuestion();

  const change = async (endpoint, changes, options) => {
    const send = more => apiRequest('PATCH', '/api/inbound/' + endpoint.id, {...changes, ...more}, options);
    try {
      return await send(changes.plugin ? {on_failed_trial: 'reject'} : {});
    } catch (error) {
      const isAccepted = error.code === 'trial_failed' && (await ask(error.message, 'Attach anyway'));
      if (!isAccepted) throw error;
      return send({});
    }
  };
  return [change, question];
}

/**
 * PluginFields offers every plugin, and all versions of the selected one. It is empty if the tenant has no plugin.
 * @param {{form: any}} props
 */
export function PluginFields({form}) {
  const {plugin} = form.values;
  const name = nameOf(plugin);
  const {data: uploaded = []} = useApi('/api/plugins', {allPages: true});
  const {data: versions = []} = useApi(name ? `/api/plugins/${name}/versions` : null, {allPages: true});
  if (!plugin && uploaded.length === 0) return null;

  const references = new Set([
    '',
    ...uploaded.map(p => p.name),
    ...versions.map(v => `${name}@${v.version}`),
    plugin,
  ]);
  const labelOf = one => (one.includes('@') ? one : one + ' (latest)');
  const options = [...references].map(one => [one, one ? labelOf(one) : 'None']);

  // A config may have secrets, so another plugin doesn't inherit it.
  const configFor = chosen =>
    [form.values, form.initial].find(v => nameOf(v.plugin) === nameOf(chosen))?.config ?? '';
  const choose = chosen => form.change({plugin: chosen, config: configFor(chosen)});
  const config = () => html`<${Field} label="Config" hint="Optional JSON, which a script reads as ctx.config."
      error=${form.errorOf('config') || form.errorOf('plugin.config')}>
    <textarea spellcheck=${false} ...${form.input('config')}/></>`;
  const onError =
    () => html`<${OnErrorField} value=${form.values.on_error} error=${form.errorOf('plugin.on_error')}
    onChange=${on_error => form.change({on_error})}/>`;

  return html`<${Field} label="Plugin" error=${form.errorOf('plugin.name')}
      hint="It must be written for inbound requests. A webhook’s plugin doesn’t fit.">
    <${Select} value=${plugin} options=${options} onChange=${choose}/></>
    ${plugin && config()}${plugin && onError()}`;
}

/** @param {{endpoint: {name: string}, form: any}} props */
export function PluginPanel({endpoint, form}) {
  const {plugin} = form.values;
  const {data: chosen} = useApi(plugin ? '/api/plugins/' + plugin : null);
  const [path, label] = chosen?.language ? ['/' + plugin, 'Edit script'] : ['', 'Write a script'];
  const href = '/webhooks/editor' + path + query({inbound: endpoint.name});
  const editor = hasRole('manage') && html`<${Link} class="button" href=${href}>${label}</>`;

  return html`<${Panel} title="Plugin" actions=${editor}><div class="stack">
    <p class="soft">A plugin can answer a challenge, split a list, keep a header, or remove personal data before
      anything is stored.
      ${' '}<a href=${basePath + '/docs/inbound-plugins'}>How inbound plugins work</a></p>
    <${PluginFields} form=${form}/></div></>`;
}
