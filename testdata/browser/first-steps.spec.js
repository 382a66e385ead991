// From an empty node to the first delivery. After the first page, the tests enter no address.
import {createHmac, randomUUID} from 'node:crypto';
import {expectAccessible} from './fixtures/axe.js';
import {
  desktop,
  expectNoDialog,
  expectNoSidewaysScrolling,
  fillNewWebhook,
  openSection,
  phone,
  screenshots,
  unfold,
} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

const secret = 'from the shop';

/** @type {(url: string, number: number, currency: string) => Promise<void>} */
async function placeOrder(url, number, currency) {
  const body = JSON.stringify({
    id: 5_800_000_000 + number,
    name: '#' + number,
    order_number: number,
    email: 'ada@shop.example',
    currency,
    total_price: '24.00',
    line_items: [{sku: 'TEA-1', title: 'Green tea', quantity: 2, price: '12.00'}],
  });
  const headers = {
    'Content-Type': 'application/json',
    'X-Shopify-Hmac-Sha256': createHmac('sha256', secret).update(body).digest('base64'),
    'X-Shopify-Topic': 'orders/create',
    'X-Shopify-Webhook-Id': randomUUID(),
  };
  expect((await fetch(url, {method: 'POST', headers, body})).status).toBe(200);
}

for (const [device, viewport] of Object.entries({desktop, phone})) {
  test(`a Shopify order arrives as XML, on a ${device}`, {tag: '@screenshots'}, async ({page, receiver}) => {
    const requests = [];
    receiver.respond = request => void requests.push(request);
    const press = name => page.getByRole('button', {name}).last().click();
    const follow = name => page.getByRole('link', {name, exact: true}).first().click();
    const look = async name => {
      await expectNoSidewaysScrolling(page);
      await screenshots(page, `first-${name}-${device}`, {fullPage: true});
    };

    await page.setViewportSize(viewport);
    await page.goto('/');
    await expect(page.getByText('Where do your events come from?')).toBeVisible();
    await look('question');

    await follow('Shopify');
    await page.getByLabel('Secret').fill(secret);
    await press('Create Endpoint');
    const url = await page.locator('[data-url]').innerText();

    await test.step('the overview names the next step', async () => {
      await follow('Overview');
      await expect(page.getByText('Pass on the events of shopify')).toBeVisible();
      const create = page.locator('.first-steps').getByRole('link', {name: 'Create Webhook'});
      await expect(create).toHaveAttribute('href', /events=shopify\.orders\.create$/);
      await look('steps');
    });

    await test.step('the form starts with the types of the shop, before its first event', async () => {
      await follow('Webhooks');
      await follow('Create Webhook');
      const firstType = page.locator('.types').getByRole('checkbox').first();
      await expect(firstType).toHaveAccessibleName('shopify.orders.create');
      await firstType.check();
      await page.getByLabel('Name', {exact: true}).fill('ERP');
      await page.getByLabel('URL').fill(receiver.url);
      await page.getByLabel('Filter').fill('data.currency == "EUR"');
      await look('form');
    });

    await test.step('the login and the script are added while the shop sells', async () => {
      await placeOrder(url, 1000, 'EUR');
      await unfold(page, 'Request');
      await page.getByLabel('Authenticate with').selectOption('basic');
      await page.getByLabel('User name').fill('shop');
      await page.getByLabel('Password', {exact: true}).fill('s3cret');
      await unfold(page, 'Plugins');
      await press('Add from a template');
      await press('XML for an ERP system');
      await expectNoDialog(page);
      await expect(page.locator('.note.warn')).toHaveCount(0);
      await look('request');

      await follow('Edit and test the script');
      await expect(page.getByRole('heading', {name: 'Edit xml'})).toBeVisible();
      await page.goBack();
      await press('Create Webhook');
      await expect(page.locator('[data-secret]')).toBeVisible();
      await expect(page.locator('.note.warn')).toHaveCount(0);
      await follow('I have saved the secret');
    });

    await test.step('the first request has passed the filter and the script, and has the login', async () => {
      await follow('Attempts');
      await placeOrder(url, 1001, 'USD');
      await placeOrder(url, 1002, 'EUR');
      await expect(page.getByRole('row', {name: /Delivered.*name #1002/})).toBeVisible();
      await look('attempts');

      expect(requests).toHaveLength(1);
      expect(requests[0].headers.authorization).toBe('Basic ' + btoa('shop:s3cret'));
      expect(requests[0].headers['content-type']).toContain('xml');
      expect(requests[0].body).toMatch(/<Order.*1002.*TEA-1/s);
    });

    await test.step('outages are covered, events have their numbers, and there is no alarm', async () => {
      await follow('Settings');
      await openSection(page, 'Delivery');
      await expect(page.getByLabel('Preset')).toHaveValue('guide');
      await expect(page.getByLabel('Resend failed deliveries after an outage')).toBeChecked();
      await look('settings');

      await follow('Events');
      await expect(page.locator('.excerpt')).toHaveText([/^name #1002/, /^name #1001/, /^name #1000/]);
      await look('events');

      await follow('Overview');
      await expect(page.getByText('Everything is all right')).toBeVisible();
    });
  });
}

test('own code leads to the form, where an error unfolds its section', async ({page, receiver, guard}) => {
  guard.allowErrors('status of 400');
  await page.goto('/');
  await page.getByRole('link', {name: 'My own code'}).click();
  await expect(page.getByText('Publish the first event')).toBeVisible();
  await expectAccessible(page);

  await page.getByRole('link', {name: 'Create Webhook'}).click();
  await fillNewWebhook(page, 'Orders', receiver.url);
  await unfold(page, 'Delivery');
  await page.getByLabel('Timeout').fill('0');
  await page.locator('details[open] > summary').click();
  await page.getByRole('button', {name: 'Create Webhook'}).click();
  await expect(page.getByLabel('Timeout')).toBeFocused();
});

test('a template does not replace a plugin of the same name', async ({page, node}) => {
  await node.must(201, 'POST', '/api/plugins?name=xml', 'export default e => e', {
    'Content-Type': 'text/javascript',
  });
  await page.goto('/webhooks/create');
  await unfold(page, 'Plugins');
  await page.getByRole('button', {name: 'Add from a template'}).click();
  await page.getByRole('button', {name: 'XML for an ERP system'}).click();

  await expect(page.getByLabel('Plugin 1', {exact: true})).toHaveValue('xml-2');
  expect(await node.get('/api/plugins/xml')).toMatchObject({version: 1});
});
