// @ts-check
// The webhook or inbound endpoint for which a plugin is tested, and to which it can be attached.
import {html, useApi, useDebounced, useParams, useState, query, visibleText, Link, Text} from '../../kit.js';
import {Field} from '../../components/parts.js';
import {indented} from '../../components/code.js';
import {nameOf} from '../plugins/plugin-source.js';

/** @typedef {ReturnType<typeof useTarget>} Target */

const inboundPrefix = 'inbound:'; // of a choice; other choices are the ID of a webhook, or '' for none

/** isInboundChoice reports whether a value of TargetField is an inbound endpoint. @param {string} choice */
export const isInboundChoice = choice => choice.startsWith(inboundPrefix);

/**
 * useTarget starts with the webhook or endpoint in the address, or else with one that uses the plugin, or else with the
 * suggested webhook. uses are the target's entries for any version of the plugin.
 * @param {string} name of the plugin; '' if it is new
 * @param {{used_by: string[], used_by_inbound: string[]}[]} [versions]
 * @param {string} [suggested]
 */
export function useTarget(name, versions = [], suggested = '') {
  const [params] = useParams();
  const inAddress = params.inbound ? inboundPrefix + params.inbound : params.webhook;
  const [chosen, choose] = useState(inAddress);
  const users = versions.flatMap(v => [...v.used_by, ...v.used_by_inbound.map(one => inboundPrefix + one)]);
  const choice = chosen ?? users[0] ?? suggested;

  const isInbound = isInboundChoice(choice);
  const inbounds = useApi('/api/inbound', {allPages: true});
  const loaded = useApi(choice && !isInbound ? '/api/webhooks/' + encodeURIComponent(choice) : null);
  const inbound = inbounds.data?.find(one => inboundPrefix + one.name === choice);
  const webhook = loaded.data;

  const chain = webhook?.plugins ?? (inbound?.plugin ? [inbound.plugin] : []);
  const uses = chain.filter(use => nameOf(use.name) === name);
  return {
    choice,
    choose,
    reset: () => choose(inAddress),
    reload: isInbound ? inbounds.reload : loaded.reload,
    inbounds: inbounds.data ?? [],
    isInbound: isInbound && (inbounds.loading || Boolean(inbound)),
    inbound,
    webhook,
    title: (webhook ?? inbound)?.name,
    uses,
    others: chain.filter(use => !uses.includes(use)),
    config: uses[0]?.config ? indented(uses[0].config) : '',
  };
}

/** @param {{target: Target, onChange?: (choice: string) => void}} props */
export function TargetField({target, onChange = target.choose}) {
  const [text, setText] = useState('');
  const list = useApi('/api/webhooks' + query({text: useDebounced(text), limit: 200}), {keepOld: true});

  const listed = list.data ?? [];
  const isListed = !target.webhook || listed.some(w => w.id === target.choice);
  const webhooks = isListed ? listed : [target.webhook, ...listed];

  const option = (value, label) =>
    html`<option value=${value} selected=${value === target.choice}>${visibleText(label)}</option>`;
  const group = (label, options) =>
    options.length > 0 && html`<optgroup label=${label}>${options}</optgroup>`;
  const search = () => html`<${Field} label="Search webhooks">
    <input type="search" value=${text} onInput=${e => setText(e.target.value)}
      onKeyDown=${e => e.key === 'Enter' && e.preventDefault()}/></>`; // Enter would save the script

  return html`<${Field} label="Runs on"><select onChange=${e => onChange(e.target.value)}>
      ${option('', 'An example webhook')}
      ${group(
        'Webhooks',
        webhooks.map(w => option(w.id, w.name)),
      )}
      ${group(
        'Inbound endpoints',
        target.inbounds.map(({name}) => option(inboundPrefix + name, 'Requests to ' + name)),
      )}</select></>
    ${(list.next_cursor || text) && search()}`;
}

// effectOf says what attaching would do, or what it has done.
function effectOf({inbound, uses, others, config: stored}, name, config) {
  const pinned = uses.find(use => use.name !== name);
  const withConfig = config === stored ? '' : ', with the config of the test';
  if (pinned) return `uses ${pinned.name}. Attach makes it follow the latest version${withConfig}.`;
  if (uses.length > 0 && withConfig) return 'has another config than the test. Only Attach changes that.';
  if (uses.length > 0) return 'uses this plugin. Each new version takes effect at once.';
  if (inbound && others.length > 0) return `uses ${others[0].name}, which Attach replaces.`;

  const onFailure = inbound ? ' If it fails, the inbound endpoint keeps the request for a retry.' : '';
  return (
    'doesn’t use this plugin yet. Attach adds the latest version, with the config of the test.' + onFailure
  );
}

/** @param {{target: Target, name: string, config: string}} props config is that of the test */
export function TargetNote({target, name, config}) {
  const {webhook, inbound, others, title} = target;
  if (!title)
    return html`<p class="soft small" role="status">To attach the plugin, choose where it runs.</p>`;

  const href = webhook ? `/webhooks/${webhook.id}/settings#plugins` : '/webhooks/inbound/' + inbound.name;
  const names = others.map(use => use.name).join(', ');
  const leftOut = webhook && names && ` It also runs ${names}, which this test leaves out.`;
  return html`<p class="soft small" role="status"><${Link} href=${href}><${Text}>${title}</></>
    ${' ' + effectOf(target, name, config)}${leftOut}</p>`;
}
