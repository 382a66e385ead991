// @ts-check
// Attaches the plugin of a test to an inbound endpoint.
import {html, apiRequest} from '../../kit.js';
import {useFailureQuestion} from '../plugins/plugin-push.js';
import {pluginValues, useTrialQuestion} from './endpoint-plugin.js';

/**
 * refusePlaceholders throws if a config still has an example's public secret or invented URL. Its name may stay.
 * @type {(config: object | null, example?: object) => void}
 */
function refusePlaceholders(config, example = {}) {
  const kept = Object.keys(example).filter(key => key !== 'name' && config?.[key] === example[key]);
  if (kept.length > 0) throw {message: `In Config, replace the example’s ${kept.join(' and ')} first.`};
}

/**
 * useInboundAttach is useAttach for an endpoint. It tries the plugin on the request of the test, and then the node
 * tries it on those that the endpoint has received.
 * @param {{id: string, plugin: import('./endpoint-plugin.js').Plugin}} endpoint
 * @param {{fields?: object, exampleConfig?: object}} test
 * @returns {[(name: string, config: object | null) => Promise<boolean>, any]}
 */
export function useInboundAttach(endpoint, {fields, exampleConfig}) {
  const [ask, question] = useFailureQuestion();
  const [change, trialQuestion] = useTrialQuestion();

  const attach = async (name, config) => {
    refusePlaceholders(config, exampleConfig);

    const path = '/api/inbound/' + endpoint.id;
    const {data: result} = await apiRequest('POST', path + '/test', {...fields, plugin: name, config});
    if (result.error && !(await ask(result.error, 'Attach anyway'))) return false;

    const plugin = {name, config, on_error: pluginValues(endpoint.plugin).on_error};
    await (result.error ? apiRequest('PATCH', path, {plugin}) : change(endpoint, {plugin}));
    return true;
  };
  return [attach, html`${question}${trialQuestion}`];
}
