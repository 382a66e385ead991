// The hub shares one connection to the event stream among all tabs. A browser opens at most six connections to a node
// over HTTP/1.1, so one for each tab would block the seventh request. stream-worker.js runs the hub for all tabs.
//
// A page sends {subscribe: {session, tenant, filter}}, then {ready: true} after each batch, and {close: true}. After
// signing out it sends {endSession: true}. It gets
// {isConnected}, {isRefused: true}, {isEnded: true} and batches: {messages, isGap}. isGap means that messages may be
// missing before the batch.
import {basePath} from '../frame/base-path.js';

/** @typedef {{kind?: string, event?: string, webhook_id?: string}} Filter */

const flushEvery = 200; // ms
const gapEvery = 3000; // ms; a page that can't keep up loads its list again, and not all the time
const retryAfter = 3000; // ms
const maxBuffered = 2000; // messages for a page that is busy
const maxSilence = 60e3; // ms; then a page that confirmed nothing is gone

/**
 * matchesPattern reports whether a pattern (order.created, order.*, orders/*, repo:*, *) selects an event type.
 * @type {(pattern: string, type: string) => boolean}
 */
export const matchesPattern = (pattern, type) =>
  pattern === '*' || pattern === type || (/[./:]\*$/.test(pattern) && type.startsWith(pattern.slice(0, -1)));

/**
 * passes reports whether a filter selects a message. webhook_id selects attempts only.
 * @param {Filter} filter
 * @param {{kind: string, event: string, webhook_id?: string}} message
 */
export const passes = (filter, message) =>
  (!filter.kind || filter.kind === message.kind) &&
  (!filter.event || matchesPattern(filter.event, message.event)) &&
  (!filter.webhook_id || filter.webhook_id === message.webhook_id);

/**
 * commonFilter returns the narrowest filter that selects the messages of all the filters.
 * @param {Filter[]} filters
 * @returns {Filter}
 */
export function commonFilter([first, ...others]) {
  const isCommon = ([name, value]) => value && others.every(filter => filter[name] === value);
  return Object.fromEntries(Object.entries(first).filter(isCommon));
}

// Hub has the pages that follow the stream, and their connections: one for each tenant.
export class Hub {
  /** @param {(url: string) => EventSource} openSource */
  constructor(openSource = url => new EventSource(basePath + url)) {
    this.openSource = openSource;
    this.connections = new Map(); // by tenant
    this.session = undefined; // of all pages, because they share the cookie
  }

  /**
   * connect serves a page.
   * @param {MessagePort} port
   */
  connect(port) {
    const page = {port, filter: {}, buffer: [], isGap: true, gapAt: 0, isReady: true, heardAt: Date.now()};
    let connection;
    port.onmessage = ({data}) => {
      page.heardAt = Date.now();
      if (data.ready) page.isReady = true;
      if (data.subscribe) {
        page.filter = data.subscribe.filter;
        connection = this.connectionFor(data.subscribe);
        connection.add(page);
      }
      if (data.close) {
        connection?.remove(page);
        port.close();
      }
      if (data.endSession) this.endSession();
    };
  }

  // A page with another session signed in later or hasn't noticed it. Both ask the API who is signed in, and come back.
  connectionFor({session, tenant}) {
    if (session !== this.session) this.endSession();
    this.session = session;
    if (!this.connections.has(tenant)) this.connections.set(tenant, new Connection(tenant, this.openSource));
    return this.connections.get(tenant);
  }

  endSession() {
    for (const connection of this.connections.values()) connection.end();
    this.connections.clear();
  }
}

class Connection {
  constructor(tenant, openSource) {
    this.tenant = tenant;
    this.openSource = openSource;
    this.pages = new Set();
    this.url = ''; // of the open source
    this.timers = {};
  }

  add(page) {
    this.pages.add(page);
    if (this.source?.readyState === 1) page.port.postMessage({isConnected: true});
    this.update();
  }

  remove(page) {
    this.pages.delete(page);
    this.update();
  }

  end() {
    for (const page of this.pages) page.port.postMessage({isEnded: true});
    this.pages.clear();
    this.close();
  }

  // update opens a connection for what the pages want now. It waits for a moment, because the tab that becomes hidden
  // and the one that becomes visible report separately.
  update() {
    clearTimeout(this.timers.update);
    this.timers.update = setTimeout(() => {
      if (this.pages.size === 0) return this.close();
      const filter = commonFilter([...this.pages].map(page => page.filter));
      const url =
        '/api/events/stream?' + new URLSearchParams({...(this.tenant && {tenant: this.tenant}), ...filter});
      if (url !== this.url) this.open(url);
    }, 20);
  }

  close() {
    this.source?.close();
    this.source = null;
    this.url = '';
    clearInterval(this.timers.flush);
    clearTimeout(this.timers.retry);
  }

  open(url) {
    this.close();
    this.url = url;
    for (const page of this.pages) page.isGap = true;
    this.timers.flush = setInterval(() => this.flush(), flushEvery);
    const source = (this.source = this.openSource(url));
    const receive = ({type, data}) => this.receive({kind: type, ...JSON.parse(data)});
    source.addEventListener('event', receive);
    source.addEventListener('attempt', receive);
    source.addEventListener('dropped', () => this.retry()); // continue with new messages, not with the old ones
    source.onopen = () => {
      this.post({isConnected: true});
      this.flush();
    };
    source.onerror = () => {
      this.post({isConnected: false});
      // The browser reconnects with the last id, but not after an error response, such as that of a starting node.
      if (source.readyState !== 2) return;
      this.post({isRefused: true});
      this.retry();
    };
  }

  retry() {
    const {url} = this;
    this.close();
    this.url = url;
    this.timers.retry = setTimeout(() => this.open(url), retryAfter);
  }

  post(message) {
    for (const page of this.pages) page.port.postMessage(message);
  }

  receive(message) {
    for (const page of this.pages) {
      if (!passes(page.filter, message)) continue;
      if (page.buffer.length === maxBuffered) {
        page.buffer = [];
        page.isGap = true;
      }
      page.buffer.push(message);
    }
  }

  // flush sends each page its messages, if it has taken the last ones.
  flush() {
    const now = Date.now();
    for (const page of this.pages) {
      const isGap = page.isGap && this.source?.readyState === 1 && now - page.gapAt >= gapEvery;
      if (!page.isReady && now - page.heardAt > maxSilence) {
        page.port.postMessage({isEnded: true});
        this.remove(page);
      }
      if (!page.isReady || (page.buffer.length === 0 && !isGap)) continue;
      page.port.postMessage({messages: page.buffer, isGap});
      Object.assign(page, {buffer: [], isReady: false, heardAt: now});
      if (isGap) Object.assign(page, {isGap: false, gapAt: now});
    }
  }
}
