// The frame of the customer portal, in which a customer of a company manages its own webhooks: the session, the
// company's name, logo and colour, and the page for each address.
import {
  html,
  render,
  useEffect,
  useReducer,
  useRef,
  session,
  dropDrafts,
  setTitle,
  Link,
  Text,
} from './kit.js';
import {Toasts, ErrorNote} from './components/parts.js';
import {useSession, useAddress, partsOf} from './frame/frame.js';
import {ConnectionNotice} from './frame/connection.js';
import {rootOf, saveName, takeLink} from './portal/portal-link.js';
import {showColour} from './portal/portal-colour.js';
import {PortalWebhooks} from './portal/portal-webhooks.js';
import {loadedPage} from './frame/page-loader.js';
import {currentPath} from './frame/base-path.js';

const PortalWebhook = loadedPage('portal/portal-webhook.js', 'PortalWebhook');
const PortalEvents = loadedPage('portal/portal-events.js', 'PortalEvents');
const PortalHelp = loadedPage('portal/portal-help.js', 'PortalHelp');
const PortalTypes = loadedPage('pages/event-types/type-catalogue.js', 'PortalTypes');
const Create = loadedPage('pages/create-webhook/create.js', 'Create');

session.root = rootOf(currentPath());
session.portal = {name: null, logo: null, color: null};
openLink();

// openLink uses the link in the address, or the last one.
function openLink() {
  const link = takeLink();
  session.key = link?.key;
  if (link?.theme) document.documentElement.style.colorScheme = link.theme;
}

/** @type {(address: string) => [page: any, title: string]} */
function pageAt(address) {
  const [, , first, second] = partsOf(address);
  if (!first) return [html`<${PortalWebhooks}/>`, 'Webhooks'];
  if (first === 'events') return [html`<${PortalEvents}/>`, 'Events'];
  if (first === 'help') return [html`<${PortalHelp}/>`, 'Help'];
  if (first === 'event-types') return [html`<${PortalTypes}/>`, 'Event types'];
  if (first === 'create') return [html`<${Create}/>`, 'Create Webhook'];
  return [html`<${PortalWebhook} key=${first} id=${first} tab=${second || ''}/>`, 'Webhook'];
}

// Expired replaces the page, or covers it, until the company's page brings a new link.
function Expired() {
  const name = takeLink()?.name;
  return html`<div class="sign"><p class="note" role="alert">
    This link has expired. Open the page again in ${name ? html`<${Text}>${name}</>` : 'the application that it came from'}.
  </p></div>`;
}

const isFramed = window !== window.parent;

// Brand is left out in a frame: the page around it has the company's name already.
const Brand = ({name, logo}) =>
  !isFramed &&
  (name || logo) &&
  html`<div class="company">${logo && html`<img src=${logo} alt=${name ? '' : 'Home'}/>`}
    ${name && html`<${Text}>${name}</>`}</div>`;

const sections = [
  ['', 'Webhooks'],
  ['events', 'Events'],
  ['event-types', 'Event types'],
  ['help', 'Help'],
];

// Navigation marks the current section. The pages of a webhook belong to the first one.
function Navigation({address}) {
  const [, , first = ''] = partsOf(address);
  const [current] = sections.find(([name]) => name === first) ?? sections[0];
  const mark = current === first ? 'page' : 'true';
  const link = ([name, title]) => html`<${Link} href=${'/webhooks' + (name && '/' + name)}
    aria-current=${name === current ? mark : undefined}>${title}</>`;
  return html`<nav aria-label="Portal">${sections.map(link)}</nav>`;
}

function Portal() {
  const {state, error, start} = useSession();
  const main = useRef(),
    address = useAddress(main);
  const [, redraw] = useReducer(n => n + 1, 0);
  const {customer, portal} = session;
  const [page, title] = pageAt(address);
  useEffect(() => {
    // The page around the frame opens a new link: the address differs after the # only.
    const onLink = async () => {
      const {customer} = session;
      openLink();
      await start();
      if (customer && customer !== session.customer) {
        dropDrafts();
        location.reload();
      }
      redraw();
    };
    addEventListener('hashchange', onLink);
    return () => removeEventListener('hashchange', onLink);
  }, []);
  useEffect(() => {
    if (state !== 'signedIn' || !customer) return;
    saveName(portal.name);
    if (portal.color) showColour(portal.color);
  }, [state, customer]);
  useEffect(() => setTitle(title), [title, page.key, customer]);
  if (state === 'starting') return html`<p class="boot" role="status">Loading …</p>`;
  if (state === 'failed') return html`<div class="sign"><${ErrorNote} error=${error} retry=${start}/></div>`;
  // Without the key of a link, a request has the session of the admin UI in this browser.
  if (state === 'signedOut' || !customer) return html`<${Expired}/>`;
  return html`<div class="portal" inert=${state === 'expired'}>
      <header class=${'portal-top' + (isFramed ? '' : ' standalone')}>
        <div><${Brand} ...${portal}/><${Navigation} address=${address}/></div></header>
      <main tabindex="-1" aria-label=${title} ref=${main}><${ConnectionNotice}/>${page}</main>
    </div>
    ${state === 'expired' && html`<div class="cover"><${Expired}/></div>`}
    <${Toasts}/>`;
}

const app = document.getElementById('app');
app.replaceChildren();
render(html`<${Portal}/>`, app);
