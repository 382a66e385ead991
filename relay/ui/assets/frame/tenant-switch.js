// The tenant in the frame of the admin UI: its switch, and the notice about a link that the key can't open.
import {html, useState, useEffect, useApi, session, currentTenant, tenantIn, hasRole} from '../kit.js';
import {useReducer, navigate, query, Text} from '../kit.js';
import {ActionButton, Select} from '../components/parts.js';
import {isOtherTenant} from './frame.js';
import {basePath} from './base-path.js';

/**
 * TenantSwitch names the tenant. If there are several, the user selects one, and gets the same section in it. The first
 * 200 are offered; the tenants page finds the others.
 * @param {{section: string}} props the address of the current section
 */
export function TenantSwitch({section}) {
  const {data = [], next_cursor, reload} = useApi(hasRole('admin') ? '/api/tenants?limit=200' : null);
  const [, redraw] = useReducer(n => n + 1, 0);
  useEffect(() => {
    addEventListener('tenantschanged', reload);
    return () => removeEventListener('tenantschanged', reload);
  }, [reload]);
  const offered = hasRole('admin') ? ['default', ...data.map(tenant => tenant.name)] : session.tenants || [];
  const names = new Set([currentTenant(), ...offered]);
  if (names.size < 2) return html`<p class="tenant">Tenant <b class="clip">${currentTenant()}</b></p>`;
  const options = [...names].sort().map(name => [name, name]);
  if (next_cursor) options.unshift(['', 'Search all tenants …']);
  const open = tenant => {
    navigate(tenant ? section + query({tenant}) : '/webhooks/tenants');
    redraw(); // this document keeps its tenant, and Back may return to it
  };
  return html`<div class="tenant"><label for="tenant">Tenant</label>
    <${Select} id="tenant" value=${currentTenant()} options=${options} onChange=${open}/></div>`;
}

/**
 * useTenantNotice returns what replaces the page if the tenant in the address doesn't exist, or isn't that of the key.
 * @param {() => Promise<void>} signOut
 */
export function useTenantNotice(signOut) {
  const [isMissing, setMissing] = useState(false);
  useEffect(() => addEventListener('notenant', () => setMissing(true)), []);
  const isOther = isOtherTenant();
  if (!isOther && !isMissing) return null;
  const name = html`<b><${Text}>${tenantIn()}</></b>`;
  const noAccess = session.roles
    ? html`The link is for the tenant ${name}, in which your groups have no role. Ask an admin for one.`
    : html`The link is for the tenant ${name}, and your key belongs to <b>${session.store}</b>. To open it,
      sign in with a key of that tenant or with an admin key.`;
  return html`<main class="sign"><div class="panel">
    <h1>${isOther ? 'This link is for another tenant' : 'Tenant not found'}</h1>
    <p>${isOther ? noAccess : html`There is no tenant ${name}. It was deleted, or the link is mistyped.`}</p>
    <div class="row"><a class="button main" href=${basePath + '/webhooks'}>Open ${session.store}</a>
      ${isOther && !session.roles && html`<${ActionButton} action=${signOut}>Use another key</>`}</div></div></main>`;
}
