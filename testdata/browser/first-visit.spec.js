// The cost of a first visit, with an empty cache.
import {addShop} from './fixtures/data.js';
import {fullLoader} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

let paths;

test.beforeEach(async ({node, receiver}) => {
  const {hook} = await addShop(node, receiver, 40);
  paths = ['/webhooks/overview', '/webhooks', '/webhooks/events', '/webhooks/' + hook];
});

/** Opens a page in a new browser context. Returns the bytes transferred, and the time of the first paint in ms. */
async function firstVisit(browser, guard, path) {
  const context = await browser.newContext();
  guard.watch(context);
  const page = await context.newPage();
  const session = await context.newCDPSession(page);
  await session.send('Network.enable');
  // Each address counts once, because a slow page repeats its polls. The chart library is loaded after the visit's
  // first content is shown, and doesn't count.
  const urls = new Map();
  const sizes = new Map();
  session.on('Network.responseReceived', ({requestId, response}) => urls.set(requestId, response.url));
  session.on('Network.loadingFinished', ({requestId, encodedDataLength}) => {
    const url = urls.get(requestId);
    sizes.set(url, Math.max(encodedDataLength, sizes.get(url) ?? 0));
  });
  await fullLoader(page)(path);
  await expect(page.locator('h1')).toBeVisible();
  const entry = await page.waitForFunction(() => performance.getEntriesByType('paint')[0]);
  const paint = await entry.evaluate(entry => Math.round(entry.startTime));
  await context.close();
  let bytes = 0;
  for (const [url, size] of sizes) if (!/\/uplot\.js$/.test(url)) bytes += size;
  return {bytes, paint};
}

test('a first visit transfers less than 200 KB', async ({browser, guard}) => {
  for (const path of paths) {
    const {bytes} = await firstVisit(browser, guard, path);
    expect(bytes, path).toBeGreaterThan(10_000);
    expect(bytes, path).toBeLessThan(200_000);
  }
});

test('a first visit is painted within 300 ms', {tag: '@slow'}, async ({browser, guard}) => {
  for (const path of paths) {
    const visits = [];
    for (let i = 0; i < 5; i++) visits.push(await firstVisit(browser, guard, path));
    const best = Math.min(...visits.map(visit => visit.paint));
    console.log(`${path}: ${visits[0].bytes} bytes, first paint after ${best} ms`);
    expect.soft(best, path).toBeLessThan(300);
  }
});
