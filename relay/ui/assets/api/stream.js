// The event stream as a hook. All tabs share one connection, which stream-hub.js explains.
import {useState, useEffect, useRef} from '../lib/hooks.js';
import {apiRequest, selectedTenant, session} from './api.js';
import {Hub} from './stream-hub.js';

// openPort returns a port to the hub of all tabs, or to one of this page if the browser has no shared workers.
let ownHub;
function openPort() {
  try {
    const url = new URL('./stream-worker.js', import.meta.url);
    return new SharedWorker(url, {type: 'module', name: 'edgerelay'}).port;
  } catch {
    const {port1, port2} = new MessageChannel();
    ownHub ||= new Hub();
    ownHub.connect(port2);
    return port1;
  }
}

// endStreams ends the streams of all tabs, after signing out.
export const endStreams = () => openPort().postMessage({endSession: true});

// followSession asks who is signed in now, because another tab may have signed in or out. It returns false if nobody
// is.
async function followSession() {
  try {
    const {data} = await apiRequest('GET', '/webhooks/session');
    if (data.store !== session.store || data.role !== session.role) location.reload();
    Object.assign(session, data);
  } catch (error) {
    if (error.status !== 401) return true;
    dispatchEvent(new Event('signedout'));
    return false;
  }
  return true;
}

// usePageVisible reports whether the page is visible. A hidden one follows no stream.
function usePageVisible() {
  const [isVisible, setVisible] = useState(!document.hidden);
  useEffect(() => {
    const update = () => setVisible(!document.hidden);
    document.addEventListener('visibilitychange', update);
    return () => document.removeEventListener('visibilitychange', update);
  }, []);
  return isVisible;
}

/**
 * useStream follows the event stream and passes its messages on in batches, a few times per second.
 * @param {import('./stream-hub.js').Filter} filter
 * @param {(messages: object[]) => void} onMessages
 * @param {boolean} [enabled]
 * @param {() => void} [onGap] called when messages may be missing: at the start, after the page was hidden, and when
 *   more came than the page could take
 * @returns {boolean} whether the stream is connected
 */
export function useStream(filter, onMessages, enabled = true, onGap = () => {}) {
  const [isConnected, setConnected] = useState(false),
    [turn, setTurn] = useState(0),
    callbacks = useRef();
  callbacks.current = {onMessages, onGap};
  const isVisible = usePageVisible();
  const present = Object.fromEntries(Object.entries(filter).filter(([, value]) => value));
  const subscription = JSON.stringify({session: session.token, tenant: selectedTenant(), filter: present});
  useEffect(() => {
    if (!enabled || !isVisible) return;
    const port = openPort();
    port.onmessage = async ({data}) => {
      if ('isConnected' in data) setConnected(data.isConnected);
      if ((data.isRefused || data.isEnded) && !(await followSession()))
        return port.postMessage({close: true});
      if (data.isEnded) setTurn(n => n + 1); // subscribe again
      if (!data.messages) return;
      const start = performance.now();
      if (data.isGap) callbacks.current.onGap();
      if (data.messages.length > 0) callbacks.current.onMessages(data.messages);
      // The page is drawn before the timeout. It rests for as long as that took, so that it reacts to clicks.
      setTimeout(() => setTimeout(() => port.postMessage({ready: true}), performance.now() - start));
    };
    port.postMessage({subscribe: JSON.parse(subscription)});
    return () => {
      port.postMessage({close: true});
      port.onmessage = null;
      setConnected(false);
    };
  }, [subscription, enabled, isVisible, turn]);
  return isConnected;
}
