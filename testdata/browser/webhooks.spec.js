// The list of webhooks, and the form that creates one.
import {expectAccessible} from './fixtures/axe.js';
import {addQuarantinedWebhook} from './fixtures/data.js';
import {fillNewWebhook, phone, unfold} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

test('the list shows the status of each webhook, and can be filtered', async ({page, node, receiver}) => {
  await node.addWebhook({name: 'Warehouse', url: receiver.url + '/dead'});
  await node.addWebhook({name: 'Analytics', url: receiver.url, events: ['*'], paused: true});
  await node.addWebhook({name: 'Old CRM', url: receiver.url, is_active: false});
  await addQuarantinedWebhook(node, receiver); // it publishes 8 events
  await page.goto('/webhooks');
  await expect(page.getByRole('row', {name: /Analytics.*Paused.*\b8 oldest/})).toBeVisible();
  await expect(page.getByRole('row', {name: /Old CRM.*Off/})).toBeVisible();
  await expect(page.getByRole('row', {name: /Fraud check.*probe@1.*Failing/})).toBeVisible();

  const names = page.locator('tbody .name');
  await page.getByLabel('Search webhooks').fill('DEAD');
  await expect(names).toHaveText(['Warehouse']);
  await page.getByLabel('Search webhooks').fill('nothing like that');
  await expect(page.getByText('No webhooks match')).toBeVisible();
  await expectAccessible(page);
  await page.getByLabel('Search webhooks').fill('');
  await page.getByLabel('Status', {exact: true}).selectOption('paused');
  await expect(names).toHaveText(['Analytics']);
  await expect(page).toHaveURL('/webhooks?status=paused');
});

test('a double click creates one webhook, whose name may have joiners', async ({page, node, receiver}) => {
  await page.goto('/webhooks/create');
  await fillNewWebhook(page, 'فروشگاه می‌خواهم 👩‍👩‍👧', receiver.url);
  await page.getByRole('button', {name: 'Create Webhook'}).dblclick();
  await expect(page.locator('[data-secret]')).toBeVisible();
  await expect(page.locator('main')).not.toContainText('U+200');
  await page.getByRole('link', {name: 'I have saved the secret'}).click();
  await expect(page.getByRole('heading', {name: 'فروشگاه'})).toBeVisible();
  expect(await node.get('/api/webhooks')).toHaveLength(1);
});

test('a link, Back and a reload ask before they leave a new secret', async ({page, receiver, guard}) => {
  const dialogs = guard.dismissDialogs();
  await page.goto('/webhooks');
  await page.getByRole('link', {name: 'Create Webhook'}).click();
  await fillNewWebhook(page, 'Orders', receiver.url);
  await page.getByRole('button', {name: 'Create Webhook'}).click();
  await expect(page.locator('[data-secret]')).toBeVisible();

  await page.getByRole('link', {name: 'Events'}).first().click();
  await page.goBack();
  await expect(page).toHaveURL('/webhooks/create');
  await page.evaluate(() => void setTimeout(() => location.reload()));
  await expect.poll(() => dialogs).toEqual(['confirm', 'confirm', 'beforeunload']);
  await expect(page.locator('[data-secret]')).toBeVisible();

  await page.getByRole('link', {name: 'I have saved the secret'}).click();
  await expect(page.getByRole('heading', {name: 'Orders', exact: true})).toBeVisible();
  expect(dialogs).toHaveLength(3);
});

test('a new webhook gets the retry schedule of a preset', async ({page, node}) => {
  await page.goto('/webhooks/create');
  await fillNewWebhook(page, 'Orders', 'https://your-app.com/webhooks/orders');
  await unfold(page, 'Delivery');
  await page.getByLabel('Preset').selectOption('1h');
  await expectAccessible(page);
  await page.getByRole('button', {name: 'Create Webhook'}).click();
  await page.getByRole('link', {name: 'I have saved the secret'}).click();
  await expect(page.getByRole('heading', {name: 'Orders', exact: true})).toBeVisible();
  const webhook = await node.get('/api' + new URL(page.url()).pathname);
  expect(webhook).toMatchObject({max_retries: 8, retry: {initial_delay_ms: 5000}});
});

test.describe('with a mail server', () => {
  test.use({nodeFlags: {'smtp-url': 'smtp://mail.invalid', 'smtp-from': 'alerts@example.com'}});

  test('a new mail webhook gets the defaults for mail', async ({page, node}) => {
    await page.goto('/webhooks/create');
    await fillNewWebhook(page, 'Ops', 'mailto:ops@example.com');
    await page.getByRole('button', {name: 'Create Webhook'}).click();
    await expect(page.locator('[data-secret]')).toBeVisible();
    expect(await node.get('/api/webhooks')).toMatchObject([
      {format: 'text', max_retries: 13, max_in_flight: 3, rate_limit: {per_second: 0.5}},
    ]);
  });
});

test('the form offers what the kind of destination supports', async ({page, node}) => {
  await page.goto('/webhooks/create');
  await page.getByText('Login, format, headers').click();
  await expect(page.getByLabel('HTTP method')).toBeVisible();

  await fillNewWebhook(page, 'Bus', 'kafka+ssl://b1.example:9093,b2.example:9093/orders');
  for (const label of ['HTTP method', 'Success rule', 'Send events in batches']) {
    await expect(page.getByLabel(label)).toHaveCount(0);
  }

  const type = page.getByLabel('Authenticate with');
  await expect(type.locator('option')).toHaveText(['None', /OAuth/, /SASL/]);
  await type.selectOption('sasl');
  await page.getByLabel('User name', {exact: true}).fill('shop');
  await page.getByLabel('Password', {exact: true}).fill('secret');
  await page.getByRole('button', {name: 'Create Webhook'}).click();

  await expect(page.locator('[data-secret]')).toBeVisible();
  await expect(page.getByText('Verify the signature')).toHaveCount(0);
  expect(await node.get('/api/webhooks')).toMatchObject([
    {auth: {type: 'sasl', mechanism: 'scram-sha-512', username: 'shop'}},
  ]);
});

test('fields have a font size at which phones do not zoom in', async ({page}) => {
  await page.setViewportSize(phone);
  await page.goto('/webhooks/create');
  await expect(page.getByLabel('Name')).toHaveCSS('font-size', '16px');
});
