import {test} from 'node:test';
import assert from 'node:assert/strict';
import {Hub, commonFilter, passes} from '../assets/api/stream-hub.js';

// Source stands for the browser's EventSource.
class Source {
  readyState = 0;
  listeners = {};
  constructor(url) {
    this.url = url;
  }
  addEventListener(type, listener) {
    this.listeners[type] = listener;
  }
  open() {
    this.readyState = 1;
    this.onopen();
  }
  refuse() {
    this.readyState = 2;
    this.onerror();
  }
  close() {
    this.readyState = 2;
  }
  send(type, data) {
    this.listeners[type]({type, data: JSON.stringify(data)});
  }
}

// start returns a hub with its sources, and a function that connects a page.
function start(t) {
  t.mock.timers.enable({apis: ['setTimeout', 'setInterval', 'Date'], now: 1e12});
  const sources = [];
  const hub = new Hub(url => sources[sources.push(new Source(url)) - 1]);
  const openSources = () => sources.filter(source => source.readyState !== 2);
  const connect = (filter, {session = 's', tenant = ''} = {}) => {
    const page = {received: [], postMessage: message => page.received.push(message), close() {}};
    hub.connect(page);
    page.send = data => page.onmessage({data});
    page.send({subscribe: {session, tenant, filter}});
    page.batches = () => page.received.filter(message => message.messages);
    page.events = () => page.batches().flatMap(batch => batch.messages.map(message => message.id));
    return page;
  };
  return {connect, openSources, tick: ms => t.mock.timers.tick(ms)};
}

test('tabs share one connection, and each gets what it asked for', t => {
  const {connect, openSources, tick} = start(t);
  const pages = [{kind: 'event'}, {kind: 'event', event: 'order.*'}, {kind: 'attempt', webhook_id: 'w1'}].map(
    f => connect(f),
  );
  tick(100);
  assert.equal(openSources().length, 1);
  const [source] = openSources();
  source.open();
  source.send('event', {id: 1, event: 'order.created'});
  source.send('event', {id: 2, event: 'payment.received'});
  source.send('attempt', {id: 3, event: 'order.created', webhook_id: 'w1'});
  source.send('attempt', {id: 4, event: 'order.created', webhook_id: 'w2'});
  tick(200);
  pages.forEach(page => page.send({ready: true}));
  tick(200);
  assert.deepEqual(
    pages.map(page => page.events()),
    [[1, 2], [1], [3]],
  );
});

test('a page that stops following closes the connection, and one that returns is told of the gap', t => {
  const {connect, openSources, tick} = start(t);
  const page = connect({kind: 'event'});
  tick(100);
  page.send({close: true});
  tick(100);
  assert.equal(openSources().length, 0);
  const back = connect({kind: 'event'});
  tick(100);
  openSources()[0].open();
  assert.deepEqual(back.batches(), [{messages: [], isGap: true}]);
});

test('a busy page gets the newest messages later, and is told that others are missing', t => {
  const {connect, openSources, tick} = start(t);
  const page = connect({});
  tick(100);
  const [source] = openSources();
  source.open(); // the page takes the first batch, and doesn't confirm it
  for (let id = 1; id <= 5000; id++) source.send('event', {id, event: 'a.b'});
  tick(5000);
  assert.equal(page.batches().length, 1);
  page.send({ready: true});
  tick(200);
  const last = page.batches().at(-1);
  assert.ok(last.isGap && last.messages.length <= 2000);
  assert.equal(last.messages.at(-1).id, 5000);
});

test('a page that is gone without a word is forgotten', t => {
  const {connect, openSources, tick} = start(t);
  const page = connect({});
  tick(100);
  openSources()[0].open();
  tick(61_000);
  tick(100);
  assert.deepEqual(page.received.at(-1), {isEnded: true});
  assert.equal(openSources().length, 0);
});

test('after an error response the connection is tried again, and the gap is told', t => {
  const {connect, openSources, tick} = start(t);
  const page = connect({});
  tick(100);
  openSources()[0].refuse();
  assert.deepEqual(page.received, [{isConnected: false}, {isRefused: true}]);
  tick(3000);
  openSources()[0].open();
  assert.ok(page.batches()[0].isGap);
});

test('another session ends the streams of the old one, and each tenant has its own', t => {
  const {connect, openSources, tick} = start(t);
  const old = connect({}, {session: 'old'});
  tick(100);
  connect({}, {session: 'new', tenant: 'blue'});
  connect({}, {session: 'new'});
  tick(100);
  assert.deepEqual(old.received, [{isEnded: true}]);
  assert.deepEqual(
    openSources().map(source => source.url),
    ['/api/events/stream?tenant=blue', '/api/events/stream?'],
  );
});

test('filters', () => {
  const attempts = {kind: 'attempt', webhook_id: 'w1'};
  assert.deepEqual(commonFilter([attempts]), attempts);
  assert.deepEqual(commonFilter([attempts, {kind: 'attempt', webhook_id: 'w2'}]), {kind: 'attempt'});
  assert.deepEqual(commonFilter([attempts, {}]), {});
  assert.ok(passes({event: 'order.*'}, {kind: 'event', event: 'order.created'}));
  assert.ok(!passes({event: 'order.*'}, {kind: 'event', event: 'orders.created'}));
  assert.ok(passes({event: 'orders/*'}, {kind: 'event', event: 'orders/create'}));
  assert.ok(passes({event: 'repo:*'}, {kind: 'event', event: 'repo:push'}));
  assert.ok(!passes({event: 'orders.*'}, {kind: 'event', event: 'orders/create'}));
  assert.ok(!passes(attempts, {kind: 'attempt', event: 'a.b', webhook_id: 'w2'}));
});
