// The frame of the admin UI: the session, the sidebar, and the page for each address.
import {
  html,
  render,
  useReducer,
  useEffect,
  useRef,
  useApi,
  useInterval,
  count,
  apiRequest,
  session,
  hasRole,
  endStreams,
  dropDrafts,
  setTitle,
  Link,
} from './kit.js';
import {Toasts, ErrorNote, ActionButton, logo, useScrollToCurrent} from './components/parts.js';
import {SignIn} from './frame/signin.js';
import {SignedInAs} from './frame/signed-in-as.js';
import {Webhooks} from './pages/webhooks/webhooks.js';
import {Webhook} from './pages/webhook/webhook.js';
import {ConnectionNotice} from './frame/connection.js';
import {PausedNotice} from './frame/paused.js';
import {RollbackOffers} from './pages/resend/rollback-offers.js';
import {SearchField, SearchPage, isSearching} from './pages/search/search.js';
import {useSession, useAddress, partsOf} from './frame/frame.js';
import {TenantSwitch, useTenantNotice} from './frame/tenant-switch.js';
import {loadedPage} from './frame/page-loader.js';
import {basePath} from './frame/base-path.js';

const Dashboard = loadedPage('pages/overview/dashboard.js', 'Dashboard');
const Events = loadedPage('pages/events/events.js', 'Events');
const EventPage = loadedPage('pages/events/event.js', 'EventPage');
const Create = loadedPage('pages/create-webhook/create.js', 'Create');
const AllFailures = loadedPage('pages/failures/failures.js', 'AllFailures');
const EventTypes = loadedPage('pages/event-types/types.js', 'EventTypes');
const InboundList = loadedPage('pages/inbound/inbound-list.js', 'InboundList');
const InboundPage = loadedPage('pages/inbound/inbound-page.js', 'InboundPage');
const Plugins = loadedPage('pages/plugins/plugins.js', 'Plugins');
const PluginPage = loadedPage('pages/plugins/plugin.js', 'PluginPage');
const TransformationPage = loadedPage('pages/editor/transformation.js', 'TransformationPage');
const Cluster = loadedPage('pages/cluster/cluster.js', 'Cluster');
const Customers = loadedPage('pages/customers/customers.js', 'Customers');
const CustomerPage = loadedPage('pages/customers/customers.js', 'CustomerPage');
const Tenants = loadedPage('pages/tenants/tenants.js', 'Tenants');
const TenantSettings = loadedPage('pages/tenants/tenant-settings.js', 'TenantSettings');
const Keys = loadedPage('pages/keys/keys.js', 'Keys');
const AuditLog = loadedPage('pages/audit/audit.js', 'AuditLog');

const icon = path => html`<svg viewBox="0 0 20 20" fill="none" stroke="currentColor" stroke-width="1.7"
  stroke-linecap="round" stroke-linejoin="round" aria-hidden="true"><path d=${path}/></svg>`;

const sections = [
  ['/webhooks/overview', 'Overview', icon('M4 16v-5m4 5V5m4 11V8m4 8v-3')],
  ['/webhooks', 'Webhooks', icon('M4 6h7M4 10h12M4 14h7m3-10 3 2.5m-3 9.5 3-2.5')],
  ['/webhooks/events', 'Events', icon('M2 10h3l2-6 4 12 3-8 1 2h3')],
  ['/webhooks/failures', 'Failed deliveries', icon('M10 3 2.5 16.5h15zM10 8.5v3.5m0 2.2v.1')],
  ['/webhooks/inbound', 'Inbound', icon('M2.5 10H12M9 6.5l3.5 3.5L9 13.5M12 4h5v12h-5')],
  ['/webhooks/customers', 'Customers', icon('M13 6.5a3 3 0 1 0-6 0 3 3 0 0 0 6 0zM4 17a6 5 0 0 1 12 0')],
  ['/webhooks/event-types', 'Event types', icon('M4 4h5v5H4zM11 4h5v5h-5zM4 11h5v5H4zM11 13.5h5')],
  ['/webhooks/plugins', 'Plugins', icon('M8 3v4m4-4v4M5 7h10v3a5 5 0 0 1-10 0zM10 15v3')],
  ['/webhooks/settings', 'Tenant settings', icon('M3 6h14M3 14h14M7 3.5v5m6 3v5')],
  ['/webhooks/tenants', 'Tenants', icon('M4 17V4h8v13m0-8h4v8M2.5 17h15M7 8h2m-2 4h2'), 'admin'],
  ['/webhooks/cluster', 'Cluster', icon('M4 4h5v4H4zM11 12h5v4h-5zM11 4h5v4h-5zM4 12h5v4H4z'), 'admin'],
  [
    '/webhooks/keys',
    'API keys',
    icon('M11 9.5a3.5 3.5 0 1 0-7 0 3.5 3.5 0 0 0 7 0zm0 0h6v3m-3-3v2'),
    'admin',
  ],
  ['/webhooks/audit', 'Audit log', icon('M5 3h7l3 3v11H5zM8 9h4M8 12h4'), 'admin'],
];

// pageAt returns the page at an address, its title, and the name of its section if that differs. The pages of a
// webhook and of an event set a better title once they are loaded.
function pageAt(path) {
  const [, first, second, third] = partsOf(path);
  switch (first) {
    case undefined:
    case '':
      return [html`<${Webhooks}/>`, 'Webhooks'];
    case 'overview':
      return [html`<${Dashboard}/>`, 'Overview'];
    case 'create':
      return [html`<${Create}/>`, 'Create Webhook', 'Webhooks'];
    case 'events':
      if (!second) return [html`<${Events}/>`, 'Events'];
      return [html`<${EventPage} key=${second} id=${second}/>`, 'Event', 'Events'];
    case 'search':
      return [html`<${SearchPage}/>`, 'Search'];
    case 'failures':
      return [html`<${AllFailures}/>`, 'Failed deliveries'];
    case 'inbound':
      if (!second) return [html`<${InboundList}/>`, 'Inbound'];
      return [html`<${InboundPage} key=${second} name=${second} section=${third}/>`, second, 'Inbound'];
    case 'event-types':
      return [html`<${EventTypes}/>`, 'Event types'];
    case 'plugins':
      if (!second) return [html`<${Plugins}/>`, 'Plugins'];
      return [html`<${PluginPage} key=${second} name=${second}/>`, second, 'Plugins'];
    case 'editor':
      return [
        html`<${TransformationPage} key=${second} reference=${second || ''}/>`,
        second || 'Create Script',
        'Plugins',
      ];
    case 'customers':
      if (!second) return [html`<${Customers}/>`, 'Customers'];
      return [html`<${CustomerPage} key=${second} id=${second}/>`, second, 'Customers'];
    case 'settings':
      return [html`<${TenantSettings}/>`, 'Tenant settings'];
    case 'tenants':
      return [html`<${Tenants}/>`, 'Tenants'];
    case 'cluster':
      return [html`<${Cluster}/>`, 'Cluster'];
    case 'keys':
      return [html`<${Keys}/>`, 'API keys'];
    case 'audit':
      return [html`<${AuditLog}/>`, 'Audit log'];
    default:
      return [html`<${Webhook} key=${first} id=${first} tab=${second || ''}/>`, 'Webhook', 'Webhooks'];
  }
}

const AdminsOnly = ({title}) => html`<div class="page"><h1>${title}</h1>
  <p class="note">This page needs ${!session.roles && 'a key with '}the role Admin.</p></div>`;

// ProblemCount is the number of webhooks that need attention.
function ProblemCount() {
  const problems = useApi('/api/problems?limit=1&own=true');
  useInterval(15000, problems.reload);
  if (!problems.total) return null;
  return html`<b class="count">${count(problems.total)}<span class="unseen"> with problems</span></b>`;
}

// While the session has expired, the sign-in form covers the page.
function App() {
  const {state, error, start, end} = useSession();
  const [, redraw] = useReducer(n => n + 1, 0);
  const main = useRef(),
    address = useAddress(main, isSearching);
  const bar = useScrollToCurrent(state + address.split('?')[0]);
  const signOut = async () => {
    await apiRequest('DELETE', '/webhooks/session');
    session.token = '';
    endStreams();
    dropDrafts();
    end();
  };
  // The address stays without #main: Back to it would take the focus away from the list.
  const skip = e => {
    e.preventDefault();
    main.current.focus();
  };
  useEffect(() => {
    addEventListener('signedin', () => start().then(redraw)); // the first key was created
  }, []);
  const notice = useTenantNotice(signOut);
  const [page, title, current = title] = pageAt(address);
  useEffect(() => setTitle(title), [title, page.key]);
  if (state === 'starting') return html`<p class="boot" role="status">Loading …</p>`;
  if (state === 'failed') return html`<div class="sign"><${ErrorNote} error=${error} retry=${start}/></div>`;
  if (state === 'signedOut') return html`<${SignIn} onSignIn=${start}/>`;
  if (notice) return notice;
  const [section = '/webhooks', , , needs = 'read'] = sections.find(([, text]) => text === current) || [];
  const links = sections.map(
    ([href, text, picture, role = 'read']) =>
      hasRole(role) &&
      html`
    <${Link} href=${href} aria-current=${text === current ? 'page' : undefined}>${picture}${text}
      ${text === 'Webhooks' && html`<${ProblemCount}/>`}</>`,
  );
  return html`<a class="skip" href="#main" onClick=${skip}>Skip to main content</a>
    <div class="shell" inert=${state === 'expired'}>
      <div class="side">
        <${Link} class="brand" href="/webhooks/overview" aria-label="edgerelay">${logo}<span>edgerelay</span></>
        <${TenantSwitch} section=${section}/>
        <nav aria-label="Main" ref=${bar}>${links}</nav>
        <${SignedInAs}/>
        <div class="foot">
          <a href=${basePath + '/docs'}>Manual</a>
          <a class="hide" href=${basePath + '/api/docs'}>API reference</a>
          ${!session.open && html`<${ActionButton} class="mini" action=${signOut}>Sign out</>`}
        </div>
      </div>
      <div class="content">
        <${SearchField} address=${address}/>
        <main id="main" tabindex="-1" aria-label=${title} ref=${main}><${ConnectionNotice}/><${PausedNotice}/>
          <${RollbackOffers}/>
          ${hasRole(needs) ? page : html`<${AdminsOnly} title=${title}/>`}</main>
      </div>
    </div>
    ${state === 'expired' && html`<div class="cover"><${SignIn} coversPage onSignIn=${start}/></div>`}
    <${Toasts}/>`;
}

const app = document.getElementById('app');
app.replaceChildren();
render(html`<${App}/>`, app);
