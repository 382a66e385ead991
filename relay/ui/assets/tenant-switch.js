// The tenant in the frame of the admin UI: its switch, and the notice about a link that the key can't open.
import {html, useState, useEffect, useApi, session, currentStore, storeIn, hasRole} from './kit.js';
import {navigate, query, Text} from './kit.js';
import {ActionButton, Field, Select} from './parts.js';
import {isOtherTenant} from './frame.js';

/** TenantSwitch names the tenant. An admin selects one if there are several. */
export function TenantSwitch() {
  const {data = []} = useApi(hasRole('admin') ? '/api/stores?limit=200' : null);
  if (data.length < 2) return html`<span>Tenant <b>${currentStore()}</b></span>`;
  return html`<${Field} label="Tenant"><${Select} value=${currentStore()} options=${data.map(s => [s.name, s.name])}
    onChange=${store => navigate('/webhooks' + query({store}))}/></>`;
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
  const name = html`<b><${Text}>${storeIn()}</></b>`;
  return html`<main class="sign"><div class="panel">
    <h1>${isOther ? 'This link is for another tenant' : 'Tenant not found'}</h1>
    ${
      isOther
        ? html`<p>The link is for the tenant ${name}, and your key belongs to <b>${session.store}</b>. To open it,
          sign in with a key of that tenant or with an admin key.</p>`
        : html`<p>There is no tenant ${name}. It was deleted, or the link is mistyped.</p>`
    }
    <div class="row"><a class="button main" href="/webhooks">Open ${session.store}</a>
      ${isOther && html`<${ActionButton} action=${signOut}>Use another key</>`}</div></div></main>`;
}
