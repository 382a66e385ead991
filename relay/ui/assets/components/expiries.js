// Notices about API keys and certificates that expire soon or have expired.
import {html, useApi, useInterval, query, hasRole, currentTenant, Link, Text, Time} from '../kit.js';

const shown = 3;

/** useExpiries loads the keys and certificates that should be replaced. Admins get those of all tenants. */
export function useExpiries() {
  const response = useApi('/api/expiries' + query({limit: 200, all_tenants: hasRole('admin') || null}));
  useInterval(30_000, response.reload);
  return {
    all: response.data ?? [],
    isLoaded: Boolean(response.data || response.error),
    reload: response.reload,
  };
}

function linkTo({kind, id, tenant}) {
  if (kind === 'api_key')
    return hasRole('admin') && html`<${Link} class="button mini" href="/webhooks/keys">View keys</>`;

  const address = `/webhooks/${id}` + query({tenant: tenant === currentTenant() ? null : tenant});
  return html`<${Link} class="button mini" href=${address}>View webhook</>`;
}

/** Expiries shows a notice for each of the first few. */
export function Expiries({all, hasLinks = true}) {
  const notice = e => html`<div class=${'note row ' + (e.expired ? 'bad' : 'warn')} role="status">
    <span class="wrap"><b>The <${Text}>${e.label}</>
      ${e.tenant && e.tenant !== currentTenant() && ` in the tenant ${e.tenant}`}
      ${e.expired ? ' expired on ' : ' expires on '}<${Time} exact at=${e.expires_at}/>.</b> ${e.advice}</span>
    ${hasLinks && linkTo(e)}</div>`;

  return html`${all.slice(0, shown).map(notice)}
    ${all.length > shown && html`<p class="soft">There are more. <code>edgerelay doctor</code> lists them.</p>`}`;
}
