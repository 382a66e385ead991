// Three tabs follow the live stream under heavy load. The slow test lasts TAIL_MINUTES.
import {setTimeout as sleep} from 'node:timers/promises';
import {expectLive} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

/**
 * @typedef {import('@playwright/test').Page} Page
 * @typedef {() => Promise<Record<string, number>>} Meter measures memory after a garbage collection
 */

const duration = Number(process.env.TAIL_MINUTES || 0.3) * 60_000;
const limits = {heap: 40e6, nodes: 60e3, listeners: 10e3};

/** @type {Record<string, Page>} */
let tabs;
/** @type {import('@playwright/test').CDPSession} */
let browserSession;
let hook, workerId;

test.beforeEach(async ({browser, context, node, receiver}) => {
  hook = await node.addWebhook({url: receiver.url});
  await node.publish(); // an empty list doesn't show that it is live
  const paths = {events: 'events', attempts: hook + '/attempts', orders: 'events?event=order.created'};
  tabs = {};
  for (const [name, path] of Object.entries(paths)) {
    tabs[name] = await context.newPage();
    await tabs[name].goto('/webhooks/' + path);
    await expectLive(tabs[name]);
  }
  browserSession = await browser.newBrowserCDPSession();
  const {targetInfos} = await browserSession.send('Target.getTargets');
  const workers = targetInfos.filter(t => t.type === 'shared_worker' && t.url.startsWith(node.url + '/'));
  expect(workers).toHaveLength(1);
  workerId = workers[0].targetId;
  await expect.poll(() => node.metric('edgerelay_streams_open')).toBe(1);
});

test.afterEach(() => browserSession?.detach());

async function expectLiveWithFewRows() {
  for (const [name, tab] of Object.entries(tabs)) {
    expect(await tab.locator('tbody tr').count(), 'rows of ' + name).toBeLessThanOrEqual(700);
    await expectLive(tab);
  }
}

test('three tabs share one worker and one stream, and limit their rows', async ({node}) => {
  await node.publishMany(1500);
  await node.waitForAttempts(hook, 1501);
  for (const event of ['order.created', 'order.shipped']) await node.publish(event, {order_id: 'ord_last'});
  for (const tab of Object.values(tabs)) {
    await expect(tab.locator('tbody tr', {hasText: /ord_last|order\.shipped/})).not.toHaveCount(0);
  }
  await expectLiveWithFewRows();
  await expect.poll(() => node.metric('edgerelay_streams_open')).toBe(1);
});

/** @type {(page: Page) => Promise<Meter>} */
async function pageMeter(page) {
  const session = await page.context().newCDPSession(page);
  await session.send('Performance.enable');
  return async () => {
    await session.send('HeapProfiler.collectGarbage');
    const {metrics} = await session.send('Performance.getMetrics');
    const valueOf = name => metrics.find(metric => metric.name === name).value;
    return {heap: valueOf('JSHeapUsedSize'), nodes: valueOf('Nodes'), listeners: valueOf('JSEventListeners')};
  };
}

/**
 * Playwright has no session for a shared worker, so the messages go through the session of the browser.
 * @returns {Promise<Meter>}
 */
async function workerMeter() {
  const {sessionId} = await browserSession.send('Target.attachToTarget', {
    targetId: workerId,
    flatten: false,
  });
  let id = 0;
  let onResult;
  browserSession.on('Target.receivedMessageFromTarget', ({message}) => {
    const response = JSON.parse(message);
    if (response.id === id) onResult(response.result);
  });
  const send = method =>
    new Promise(resolve => {
      onResult = resolve;
      browserSession.send('Target.sendMessageToTarget', {
        sessionId,
        message: JSON.stringify({id: ++id, method}),
      });
    });
  return async () => {
    await send('HeapProfiler.collectGarbage');
    return {heap: (await send('Runtime.getHeapUsage')).usedSize};
  };
}

/** Publishes 100 events every 100 ms until a time, and returns the events per second that it achieved. */
async function publishUntil(node, end) {
  const start = Date.now();
  let published = 0;
  for (; Date.now() < end; published += 100) await Promise.all([node.publishMany(100), sleep(100)]);
  return Math.round((1000 * published) / (Date.now() - start));
}

/** @type {(meter: Meter, end: number) => Promise<Record<string, number>[]>} */
async function measureUntil(meter, end) {
  const samples = [];
  while (Date.now() < end) {
    await sleep(Math.min(10_000, duration / 12));
    samples.push(await meter());
  }
  return samples;
}

test('memory stays level at 1,000 events per second', {tag: '@slow'}, async ({node}) => {
  test.setTimeout(test.info().timeout + duration);
  const names = ['worker', ...Object.keys(tabs)];
  const meters = await Promise.all([workerMeter(), ...Object.values(tabs).map(pageMeter)]);
  const end = Date.now() + duration;
  const [rate, ...series] = await Promise.all([
    publishUntil(node, end),
    ...meters.map(m => measureUntil(m, end)),
  ]);
  console.log(`${rate} events/s, the node uses ${await node.metric('process_resident_memory_bytes')} bytes`);
  expect.soft(rate, 'events per second').toBeGreaterThanOrEqual(500);

  for (const [i, samples] of series.entries()) {
    for (const quantity of Object.keys(samples[0])) {
      const values = samples.map(sample => sample[quantity]);
      const third = n =>
        values.slice(Math.floor((n * values.length) / 3), Math.ceil(((n + 1) * values.length) / 3));
      const [middle, last] = [third(1), third(2)];
      const range = part => `${Math.min(...part)} to ${Math.max(...part)}`;
      const summary = `${names[i]}: ${quantity} ${range(middle)} in the second third, ${range(last)} in the last`;
      console.log(summary);
      expect.soft(Math.max(...last), summary).toBeLessThan(limits[quantity]);
      expect.soft(Math.min(...last), summary).toBeLessThanOrEqual(1.1 * Math.max(...middle));
    }
  }
  await expectLiveWithFewRows();
});
