// The Settings tab of a webhook.
import {html} from '../../kit.js';
import {SettingsForm} from './settings-form.js';
import {General, Events, Responses, Retries, Limits, BatchesWithRules} from './settings-fields.js';
import {Authentication} from './settings-auth.js';
import {Signatures} from './settings-signature.js';
import {TLS} from './settings-tls.js';
import {PluginChain} from './settings-plugins.js';

const sections = [
  ['general', 'General', General],
  ['authentication', 'Authentication', Authentication],
  ['tls', 'TLS', TLS],
  ['events', 'Events', Events],
  ['responses', 'Responses', Responses],
  ['retries', 'Retries', Retries],
  ['limits', 'Limits', Limits],
  ['batches', 'Batches', BatchesWithRules],
  ['plugins', 'Plugins', PluginChain],
  ['signatures', 'Signatures', Signatures],
];

export const Settings = props => html`<${SettingsForm} sections=${sections} ...${props}/>`;
