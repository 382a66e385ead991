// Live lists miss no rows, hold still while the user reads, and share one connection.
import {addRedactingWebhook} from './fixtures/data.js';
import {expectLive} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

/** @type {(page: import('@playwright/test').Page, hasText?: string) => import('@playwright/test').Locator} */
const rows = (page, hasText) => page.locator('tbody tr.go', {hasText});

/** @type {(page: import('@playwright/test').Page, isHidden: boolean) => Promise<void>} */
const setHidden = (page, isHidden) =>
  page.evaluate(value => {
    Object.defineProperty(document, 'hidden', {value, configurable: true});
    document.dispatchEvent(new Event('visibilitychange'));
  }, isHidden);

const events = '/webhooks/events';
let hook, attempts;

test.beforeEach(async ({node, receiver}) => {
  hook = await addRedactingWebhook(node, {url: receiver.url});
  attempts = `/webhooks/${hook}/attempts`;
  await node.publishMany(3);
  await node.waitForAttempts(hook, 3);
});

/** @type {(page: import('@playwright/test').Page, path: string) => Promise<void>} */
async function openList(page, path) {
  await page.goto(path);
  await expectLive(page);
  await expect(rows(page)).toHaveCount(3);
}

test('every event gets its outcome, not only those of the newest page', async ({page, node}) => {
  await page.setViewportSize({width: 1280, height: 9000}); // rows out of sight aren't drawn
  await openList(page, events);
  for (let i = 0; i < 8; i++) await node.publishMany(20);
  await expect(rows(page, 'Delivered')).toHaveCount(163);
  await expect(rows(page)).toHaveCount(163);
});

test('a paused list holds new rows back until it is resumed', async ({page, node}) => {
  await openList(page, events);
  await page.getByRole('button', {name: 'Pause list'}).click();
  await node.publishMany(7, 'order.shipped');
  await expect(page.getByRole('button', {name: '7 new'})).toBeVisible();
  await expect(rows(page, 'order.shipped')).toHaveCount(0);
  await page.getByRole('button', {name: 'Resume list'}).click();
  await expect(rows(page, 'order.shipped')).toHaveCount(7);
});

test('new rows wait while the pointer is in the table', async ({page, node}) => {
  await openList(page, attempts);
  await rows(page).nth(2).hover();
  await node.publishMany(5, 'order.cancelled');
  await page.getByRole('button', {name: '5 new'}).click();
  await expect(rows(page, 'order.cancelled')).toHaveCount(5);
  await node.publishMany(3, 'order.completed');
  await expect(page.getByRole('button', {name: '3 new'})).toBeVisible();
  await page.mouse.move(5, 5);
  await expect(rows(page, 'order.completed')).toHaveCount(3);
});

// The stream leaves out a body that plugins changed.
test('the drawer and the curl command of a streamed attempt have its body', async ({page, node}) => {
  await openList(page, attempts);
  await node.publishMany(1, 'order.refunded');
  await rows(page, 'order.refunded').click();
  const drawer = page.getByRole('dialog');
  await expect(drawer.locator('pre', {hasText: 'ord_0'})).toBeVisible();
  await drawer.getByRole('button', {name: 'Show as cURL'}).click();
  await expect(drawer.locator('pre', {hasText: /--data-binary '\{.*ord_0/s})).toBeVisible();
});

test('a filtered list continues to load after a reload interrupted it', async ({page, node}) => {
  const logs = `/api/webhooks/${hook}/logs`;
  const [newer, older] = await node.get(logs);
  const pages = {
    first: {data: [newer], next_cursor: 'a'},
    a: {data: [], next_cursor: 'b'},
    b: {data: [older]},
  };
  let isWaiting = false;
  await page.route(logs + '?*', async route => {
    const cursor = new URL(route.request().url()).searchParams.get('cursor') || 'first';
    // The first request for the last page never gets a response.
    if (cursor === 'b' && !isWaiting) isWaiting = true;
    else await route.fulfill({json: {success: true, ...pages[cursor]}});
  });
  await page.goto(attempts + '?status=succeeded');
  await expectLive(page);
  await expect.poll(() => isWaiting).toBe(true);
  await setHidden(page, true);
  await setHidden(page, false);
  await expect(page.locator(`tr[data-row="${older.id}"]`)).toBeVisible();
});

// Browsers open at most six connections to a host.
test('eight tabs share one stream, which closes while all are hidden', async ({context, node}) => {
  const tabs = await Promise.all(Array.from({length: 8}, () => context.newPage()));
  for (const [i, tab] of tabs.entries()) await openList(tab, i % 2 ? attempts : events);
  await node.publishMany(2, 'order.updated');
  for (const tab of tabs) await expect(rows(tab, 'order.updated')).toHaveCount(2);
  await expect.poll(() => node.metric('edgerelay_streams_open')).toBe(1);

  for (const tab of tabs) await setHidden(tab, true);
  await expect.poll(() => node.metric('edgerelay_streams_open')).toBe(0);
  await node.publishMany(3, 'order.updated');
  await setHidden(tabs[7], false);
  await expect(rows(tabs[7], 'order.updated')).toHaveCount(5);
});
