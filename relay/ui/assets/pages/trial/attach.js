// @ts-check
// Attaches the latest version of a plugin to a webhook or an inbound endpoint, after a check.
import {html, apiRequest, etagOf, useEventTypes} from '../../kit.js';
import {sampleFor} from '../../components/samples.js';
import {useInboundAttach} from '../inbound/attach-plugin.js';
import {nameOf} from '../plugins/plugin-source.js';
import {useFailureQuestion} from '../plugins/plugin-push.js';
import {parseConfig} from './json-text.js';
import {newestEvent} from './newest-event.js';

/**
 * canAttach reports whether attaching would change the target.
 * @type {(target: import('./target.js').Target, name: string, config: string) => boolean}
 */
export function canAttach(target, name, config) {
  const follows = target.uses.length > 0 && target.uses.every(use => use.name === name);
  return Boolean(target.title) && (!follows || config !== target.config);
}

/**
 * useAttach returns a function that attaches a plugin, and the dialogs in which it asks if the plugin fails. The
 * function reports whether the plugin was attached.
 * @param {import('./target.js').Target} target
 * @param {{config: string, fields?: object, exampleConfig?: object}} test fields select its request
 * @returns {[(name: string) => Promise<boolean>, any]}
 */
export function useAttach(target, test) {
  const [types = []] = useEventTypes({expected: true});
  const [ask, question] = useFailureQuestion();
  const [toInbound, inboundQuestion] = useInboundAttach(target.inbound, test);

  const toWebhook = async (name, config) => {
    const path = '/api/webhooks/' + target.webhook.id;
    const {data: webhook} = await apiRequest('GET', path);

    // A version that the webhook names is replaced, or else both versions would run.
    const isThis = use => nameOf(use.name) === name;
    const plugins = webhook.plugins.map(use => (isThis(use) ? {...use, name} : use));
    const tested = plugins.find(isThis);
    if (!tested) plugins.push({name, config, on_error: 'retry'});
    else if (test.config !== target.config) tested.config = config;

    const failure = await failureOf(plugins.filter(isThis), webhook, sampleFor(types, webhook.events));
    const {data: compared} = await apiRequest('POST', path + '/preview', {plugins});
    const preview = compared.events > 0 ? {data: {webhooks: [compared]}} : undefined;
    const fails = failure || compared.newly_failing > 0;
    if (fails && !(await ask(failure, 'Attach anyway', preview))) return false;

    await apiRequest('PATCH', path, {plugins}, {ifMatch: etagOf(webhook)});
    return true;
  };

  const attach = async name => {
    const isAttached = await (target.webhook ? toWebhook : toInbound)(name, parseConfig(test.config) ?? null);
    await target.reload();
    return isAttached;
  };
  return [attach, html`${question}${inboundQuestion}`];
}

// failureOf returns why one of a chain's entries fails on the sample of a type, unless a real event passes.
async function failureOf(uses, webhook, type) {
  const failure = await failureWith(uses, {event: type});
  const real = failure && (await newestEvent(webhook, type));
  if (!real) return failure;

  return failureWith(uses, {event_id: real.id, ordering_key: real.ordering_key ?? undefined});
}

async function failureWith(uses, input) {
  for (const {name, config} of uses) {
    const {data} = await apiRequest('POST', `/api/plugins/${name}/test`, {...input, config});
    if (data.decision === 'error') return data.reason;
  }
  return '';
}
