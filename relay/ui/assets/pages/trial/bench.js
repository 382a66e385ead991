// @ts-check
// What the editor and the page of a compiled plugin share: a target, its test, and attaching the plugin to it.
import {html, useDraft, useState} from '../../kit.js';
import {indented} from '../../components/code.js';
import {canAttach, useAttach} from './attach.js';
import {DeliveryTrial} from './delivery-trial.js';
import {RequestTrial} from '../inbound/request-trial.js';
import {useTarget} from './target.js';

/**
 * useBench has the state of a plugin's test. example is the one that a new inbound script has started from.
 * @param {string} name of the plugin; '' if it is new
 * @param {{data?: any[], reload: () => void}} versions
 * @param {{title: string, request?: {config?: object} | null}} [example]
 */
export function useBench(name, versions, example) {
  const [state, setState] = useState({});
  const [entered = {}, setEntered] = useDraft(name ? 'configs ' + name : undefined); // by the choice of the target

  // Of several webhooks, the wrong one would be too easy to change.
  const deliveries = state.event?.deliveries ?? [];
  const target = useTarget(name, versions.data, deliveries.length === 1 ? deliveries[0].webhook_id : '');

  // A config may have secrets, so it never moves from one webhook or endpoint to another.
  const exampleConfig = target.isInbound ? example?.request?.config : undefined;
  const firstConfig = target.isInbound ? indented(exampleConfig ?? '') : (entered[''] ?? '');
  const config = entered[target.choice] ?? (target.uses.length > 0 ? target.config : firstConfig);
  const enter = text => setEntered({...entered, [target.choice]: text});
  const hasOwnConfig = config.trim() !== target.config;

  const [attachTo, dialogs] = useAttach(target, {config, fields: state.fields, exampleConfig});
  const attach = async saved => {
    const {choice} = target;
    const isAttached = await attachTo(saved);
    if (!isAttached) return false;

    target.choose(choice);
    const others = Object.entries(entered).filter(([key]) => key !== '' && key !== choice);
    setEntered(others.length > 0 ? Object.fromEntries(others) : undefined);
    versions.reload();
    return true;
  };

  /** @type {(code: {source?: string, plugin?: string}, children?: any) => any} */
  const drawTrial = (code, children) => {
    const props = {...code, config, onConfig: enter, onChange: setState, children};
    if (!target.isInbound) return html`<${DeliveryTrial} webhook=${target.webhook} ...${props}/>`;

    const {inbound} = target;
    return (
      inbound && html`<${RequestTrial} key=${inbound.id} inbound=${inbound} example=${example} ...${props}/>`
    );
  };

  return {
    target,
    state,
    config,
    hasOwnConfig,
    canAttach: canAttach(target, name, config),
    attach,
    dialogs,
    drawTrial,
  };
}
