// What the frames of the admin UI and of the customer portal have in common: the session, and the page's address.
import {useState, useEffect, useRef} from '../kit.js';
import {apiRequest, session, useRetry, mayGoBack, wasReachedByBack} from '../kit.js';
import {addressOf, currentTenant, tenantIn} from '../kit.js';
import {currentPath} from './base-path.js';

/** isOtherTenant reports whether the address names a tenant that the session can't open. */
export const isOtherTenant = () => !!tenantIn() && tenantIn() !== currentTenant();

/**
 * useSession loads the session. Its states are starting, failed, signedOut, signedIn, and expired, in which the page
 * stays below something that covers it, so that nothing entered there is lost.
 */
export function useSession() {
  const [state, setState] = useState('starting'),
    [error, setError] = useState();
  const start = async () => {
    try {
      const {data} = await apiRequest('GET', '/webhooks/session');
      Object.assign(session, {name: undefined, roles: undefined, tenants: undefined}, data);
      if (!session.portal && !isOtherTenant())
        history.replaceState(history.state, '', addressOf(currentAddress() + location.hash));
      setState('signedIn');
      setError();
      dispatchEvent(new Event('sessionstart'));
    } catch (error) {
      if (error.status === 401) return setState('signedOut');
      setError(error);
      setState('failed');
    }
  };
  useRetry(error, start);
  useEffect(() => {
    addEventListener('signedout', () => setState(now => (now === 'signedIn' ? 'expired' : now)));
    start();
  }, []);
  return {state, error, start, end: () => setState('signedOut')};
}

const currentAddress = () => currentPath() + location.search;

/**
 * useAddress returns the address without its fragment. When another page opens, the window scrolls to its top and the
 * element gets the focus, unless keepsFocus says no.
 * @param {{current?: HTMLElement}} main
 * @param {() => boolean} [keepsFocus]
 */
export function useAddress(main, keepsFocus = () => false) {
  const [address, setAddress] = useState(currentAddress()),
    lastPath = useRef(currentPath());
  useEffect(() => {
    const onNavigate = () => setAddress(currentAddress());
    addEventListener('popstate', () => mayGoBack() && onNavigate());
    addEventListener('navigated', onNavigate);
  }, []);
  useEffect(() => {
    if (lastPath.current === currentPath()) return;
    lastPath.current = currentPath();
    if (!keepsFocus()) main.current?.focus({preventScroll: true});
    if (!wasReachedByBack()) scrollTo(0, 0);
  }, [address]);
  return address;
}

/**
 * partsOf returns the decoded parts of an address between its slashes. A part that isn't valid stays as it is, and
 * so does one that would change the path of a request that it is put into.
 * @param {string} address
 */
export const partsOf = address =>
  address
    .split('?')[0]
    .split('/')
    .slice(1)
    .map(part => {
      try {
        const decoded = decodeURIComponent(part);
        return /[/\\?#%\t\r\n]|\s$/.test(decoded) ? part : decoded;
      } catch {
        return part;
      }
    });
