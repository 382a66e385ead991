// The overview says whether everything is all right, without a click.
import {expectAccessible} from './fixtures/axe.js';
import {warehouseClosed} from './fixtures/data.js';
import {signIn} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

const allRight = 'Everything is all right.';

test('the overview follows a node from its first webhook to failures', async ({
  page,
  node,
  receiver,
  guard,
}) => {
  receiver.respond = ({event}) => (event === 'order.refunded' ? warehouseClosed : undefined);
  const fields = {name: 'Warehouse', url: receiver.url, events: ['order.*'], max_retries: 1};
  const main = page.getByRole('main');
  await page.clock.install();

  await test.step('a new node leads to its first webhook', async () => {
    await page.goto('/');
    await expect(page).toHaveURL('/webhooks/overview');
    await expect(main.getByRole('link', {name: 'Create Webhook'})).toHaveAttribute(
      'href',
      '/webhooks/create',
    );
    await expectAccessible(page);
  });

  const hook = await node.addWebhook(fields);
  await test.step('the page refreshes by itself', async () => {
    await node.publishMany(3, 'order.created');
    await node.publish('customer.created');
    await node.waitForAttempts(hook, 3);
    await page.clock.fastForward(5000);
    await expect(main.getByText(allRight)).toBeVisible();
    await expect(main.getByText('Stored events reach back to')).toBeVisible();
    await expect(main.locator('.card').first()).toHaveText(/^4events/);
    await expect(main.getByRole('row')).toHaveText([/Event type/, /order.created375/, /customer.created125/]);
  });

  await test.step('failures of another tenant are named', async () => {
    await node.must(201, 'POST', '/api/tenants', {name: 'shop2'});
    await node.must(201, 'POST', '/api/webhooks?tenant=shop2', fields);
    await node.must(202, 'POST', '/api/events?tenant=shop2', {event: 'order.refunded', data: {}});
    await expect.poll(async () => (await node.get('/api/problems?tenant=shop2')).length).toBe(1);
    await page.clock.fastForward(5000);
    await expect(main.getByRole('heading', {name: '1 other tenant needs attention'})).toBeVisible();
    await expect(main.getByText(allRight)).toBeHidden();
    await page.reload();
    await main.getByRole('tab', {name: 'All tenants'}).click();
    await expect(main.getByText('1 delivery has failed.')).toBeVisible();
    await main.getByRole('link', {name: 'shop2'}).click();
    await expect(main.getByRole('region', {name: 'Problems'})).toContainText(/Warehouse.*HTTP 500/s);
    await expect(main.getByRole('link', {name: 'View failed deliveries'})).toHaveAttribute(
      'href',
      '/webhooks/failures?tenant=shop2',
    );
  });

  await test.step('a key of one tenant sees a pause, and no other tenant', async () => {
    await node.addKey({name: 'admin', role: 'admin'});
    const key = await node.addKey({name: 'reader', role: 'read', tenant: 'default'});
    await node.must(200, 'POST', '/api/cluster/pause');
    guard.allowErrors('status of 401');
    await page.goto('/webhooks/overview?all=true');
    await signIn(page, key);
    await expect(main.getByText('An admin paused all deliveries')).toBeVisible();
    await expect(main).not.toContainText(/shop2|all right/);
  });
});

test('the overview is not green while a partition or a node is missing', async ({page, node}) => {
  await node.addWebhook();
  const change = (/** @type {string} */ path, /** @type {(body: any) => void} */ edit) =>
    page.route(path, async route => {
      const json = await (await route.fetch()).json();
      edit(json);
      await route.fulfill({json});
    });
  await change('**/api/stats*', body => {
    body.warnings = [{code: 'partition_unavailable', message: 'data is missing'}];
  });
  await page.goto('/webhooks/overview');
  await expect(page.getByText('This page is incomplete.')).toBeVisible();
  await expect(page.getByText(allRight)).toBeHidden();

  await page.unrouteAll({behavior: 'wait'});
  await change('**/api/cluster', ({data}) => {
    data.findings.push({check: 'node-2', severity: 'critical', message: 'is down', remedy: 'start it'});
  });
  await page.reload();
  await expect(page.getByText('node-2: is down. Start it.')).toBeVisible();
  await expect(page.getByText(allRight)).toBeHidden();
  await page.unrouteAll({behavior: 'ignoreErrors'});
});
