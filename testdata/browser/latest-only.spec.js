// A webhook that gets only the newest state: its form, its page, and the events that were replaced.
import {expectAccessible} from './fixtures/axe.js';
import {
  desktop,
  expectLive,
  expectNoSidewaysScrolling,
  openSection,
  phone,
  saveSettings,
  screenshots,
} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

test.use({nodeFlags: {'allow-destinations': '127.0.0.0/8', 'allow-customer-destinations': '127.0.0.0/8'}});

async function checkLayout(page, name) {
  for (const size of [phone, desktop]) {
    await page.setViewportSize(size);
    await expectNoSidewaysScrolling(page);
    await screenshots(page, `latest-${name}-${size.width}`, {fullPage: true});
  }
  await expectAccessible(page);
}

/** Creates a webhook, and publishes three states of one order, of which it gets the last. */
async function addWebhookWithBurst(node, receiver, customer) {
  const settings = {ordered: true, latest_only: {events: ['order.*']}, paused: true};
  const hook = await node.addWebhook({url: receiver.url, customer, ...settings});
  for (const id of ['state_1', 'state_2', 'state_3']) {
    const event = {id, event: 'order.created', ordering_key: 'ord_1', customer, data: {}};
    await node.must(202, 'POST', '/api/events', event);
  }
  await node.must(200, 'PATCH', '/api/webhooks/' + hook, {paused: false});
  await node.waitForAttempts(hook, 1);
  return hook;
}

test('only the newest state is turned on, corrected and turned off', async ({page, node, guard}) => {
  guard.allowErrors('status of 400');
  const hook = await node.addWebhook();
  const stored = () => node.get('/api/webhooks/' + hook);
  const types = page.getByLabel('Types that a newer event replaces');
  await page.goto(`/webhooks/${hook}/settings`);
  await openSection(page, 'Delivery');
  await page.getByLabel('Send only the newest state').check();
  await page.getByRole('button', {name: 'Save changes'}).click();
  await expect(types).toBeFocused();

  await types.fill('order.created\norder.cancelled');
  await page.getByRole('spinbutton', {name: 'Wait for newer events'}).fill('2');
  await page.getByLabel('Which event is the newest').selectOption('arrival');
  await saveSettings(page);
  expect(await stored()).toMatchObject({
    ordered: true,
    latest_only: {events: ['order.created', 'order.cancelled'], wait_ms: 2000, by: 'arrival'},
  });
  await checkLayout(page, 'form');

  await page.getByLabel('One event at a time per ordering key').uncheck();
  await saveSettings(page);
  expect(await stored()).toMatchObject({ordered: false, latest_only: null});
});

test('saved requests are counted, and a replaced event leads to the newer one', async ({
  page,
  node,
  receiver,
}) => {
  const hook = await addWebhookWithBurst(node, receiver);
  await page.goto('/webhooks/' + hook);
  await expect(page.locator('.card', {hasText: 'requests saved'})).toHaveText(/^2/);
  await checkLayout(page, 'webhook');

  await page.goto('/webhooks/events/state_1');
  await expect(page.locator('.delivery')).toContainText('Skipped');
  await checkLayout(page, 'event');
  await page.getByRole('link', {name: 'state_3'}).click();
  await expect(page.locator('.delivery')).toContainText('Delivered');
});

test('the live list shows that events were replaced', async ({page, node, receiver}) => {
  await node.publish(); // an empty list doesn't show that it is live
  await page.goto('/webhooks/events');
  await expectLive(page);
  await addWebhookWithBurst(node, receiver);
  await expect(page.locator('.outcome .words')).toHaveText(['Delivered', 'Skipped', 'Skipped', 'Skipped']);
});

test('a customer gets from a replaced event to the newer one', async ({page, node, receiver}) => {
  await node.addKey({name: 'Me', role: 'admin'});
  await addWebhookWithBurst(node, receiver, 'green');
  await page.goto((await node.must(201, 'POST', '/api/portal-links', {customer: 'green'})).data.url);
  await page.getByRole('link', {name: 'Events'}).click();
  await page.getByText('state_1', {exact: true}).click();
  await page.getByRole('button', {name: 'View the newer event'}).click();
  await expect(page.getByRole('dialog')).toContainText('Delivered');
});

test('the page says that events without ordering keys are not replaced', async ({page, node, receiver}) => {
  const settings = {rate_limit: {per_second: 1}, latest_only: {events: ['order.*']}};
  const hook = await node.addWebhook({url: receiver.url, ...settings});
  await node.publishMany(100);
  await page.goto('/webhooks/' + hook);
  await expect(page.getByRole('region', {name: 'Status'})).toContainText('events have no ordering key');
  await screenshots(page, 'latest-no-keys');
});
