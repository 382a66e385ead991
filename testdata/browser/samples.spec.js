// The samples of inbound endpoints, before their first event.
import {expect, test} from './fixtures/test.js';

test.beforeEach(async ({node}) => {
  for (const name of ['github', 'shopify', 'woocommerce'])
    await node.must(201, 'POST', '/api/inbound', {name, provider: name, secret: 's3cret'});
});

test('the editor starts with a sample of the shop, or of the webhook', async ({page, node, receiver}) => {
  await page.goto('/webhooks/editor');
  await expect(page.getByLabel('Sample')).toHaveValue('shopify.orders.create');
  await page.getByLabel('Start from').selectOption('XML for an ERP system');
  await expect(page.locator('[data-request]')).toContainText('<Number>#990001</Number>');
  await page.getByLabel('Name').fill('erp');
  await page.getByRole('button', {name: 'Save'}).click();
  await expect(page.getByText('Saved as erp@1')).toBeVisible();

  const webhook = {name: 'ERP', url: receiver.url, events: ['woocommerce.*'], plugins: [{name: 'erp'}]};
  await node.must(201, 'POST', '/api/webhooks', webhook);
  await page.reload();
  await expect(page.getByLabel('Sample')).toHaveValue('woocommerce.order.created');
});

test('Send Test works with and without a sample', async ({page, node, receiver}) => {
  for (const name of ['shopify', 'github']) {
    const webhook = {name, url: receiver.url, events: [name + '.*']};
    const {data} = await node.must(201, 'POST', '/api/webhooks', webhook);
    await page.goto('/webhooks/' + data.id);
    await page.getByRole('button', {name: 'Send Test'}).first().click();
    await expect(page.locator('[data-result=succeeded]')).toBeVisible();
  }
});

test('the catalogue shows a sample of the shop, and editing does not store it', async ({page, node}) => {
  await page.goto('/webhooks/event-types?type=shopify.orders.create');
  await expect(page.getByRole('dialog')).toContainText('#990001');
  await expect(page.getByRole('heading', {name: 'Publish this event'})).toBeVisible();
  await expect(page.getByRole('button', {name: 'Delete event type'})).toHaveCount(0);

  await page.getByRole('button', {name: 'Edit'}).click();
  await expect(page.getByLabel('Sample (optional)')).toHaveValue('');
  await page.getByLabel('Description').fill('Sold');
  await page.getByRole('button', {name: 'Save changes'}).click();
  await expect(page.getByRole('button', {name: 'Delete event type'})).toBeVisible();

  const {data} = await node.must(200, 'GET', '/api/event-types/shopify.orders.create');
  expect(data).toMatchObject({description: 'Sold', hidden: true, provider_sample: true});
});

test('the first event to publish is an order of the shop', async ({page}) => {
  await page.goto('/webhooks/events');
  await expect(page.locator('main')).toContainText('shopify.orders.create');
});

test('the hint for a filter names a field of the sender', async ({page}) => {
  for (const [events, example] of [
    ['shopify.orders.create', 'double(data.total_price) > 100'],
    ['woocommerce.*', 'double(data.total) > 100'],
    ['order.created', 'for example data.total > 100'],
  ]) {
    await page.goto('/webhooks/create?events=' + events);
    await expect(page.getByText(example)).toBeVisible();
  }
});
