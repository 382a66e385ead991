// @ts-check
// The badge that says whether any version of a plugin is in use, fails or was stopped.
import {html} from '../../kit.js';
import {Badge} from '../../components/parts.js';
import {usageOf} from './plugin-usage.js';

/** @param {{p: any}} props */
export function PluginStatus({p}) {
  const {status} = usageOf(p);
  if (status === 'unused') return html`<span class="badge">Not used</span>`;
  return html`<${Badge} is=${status === 'stopped' ? 'quarantined' : status}/>`;
}
