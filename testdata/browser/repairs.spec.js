// Failures are dismissed, waiting deliveries are tried now, and a time range is resent.
import {expectAccessible} from './fixtures/axe.js';
import {closeDialog, confirmResend, phone, screenshots} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

test.use({nodeFlags: {'allow-destinations': '127.0.0.0/8', 'allow-customer-destinations': '127.0.0.0/8'}});

async function expectToFit(page, name) {
  for (const size of [phone, {width: 1440, height: 900}]) {
    await page.setViewportSize(size);
    await screenshots(page, `${name}-${size.width}`);
    await expect
      .poll(() => page.evaluate('document.documentElement.scrollWidth'))
      .toBeLessThanOrEqual(size.width);
  }
}

test('failures are dismissed, and can still be resent', async ({page, node, receiver}) => {
  const hook = await node.addWebhook({name: 'Warehouse Rotterdam', url: receiver.url, max_retries: 1});
  receiver.respond = ({event}) => ({status: event === 'order.created' ? 422 : 500, body: 'unknown SKU'});
  await node.publishMany(3, 'order.created');
  await node.publishMany(2, 'order.shipped');
  await node.waitForFailures(hook, 5);
  const button = name => page.getByRole('button', {name, exact: true});

  await page.goto('/webhooks/failures');
  const cause = page.getByRole('listitem').filter({hasText: '422'});
  await expect(cause).toContainText('Warehouse Rotterdam');
  await page.getByRole('checkbox', {name: 'Select all'}).check();
  await expectToFit(page, 'repairs-list');
  await cause.getByRole('button', {name: 'Dismiss'}).click();
  await expect(button('Dismiss 3 deliveries')).toBeEnabled();
  await expectToFit(page, 'repairs-dismiss');
  await button('Dismiss 3 deliveries').click();
  await expect(page.getByRole('heading', {name: '2 failed deliveries'})).toBeVisible();

  await button('order.shipped').first().click();
  await button('Dismiss').click();
  await expect(page.getByRole('dialog')).toContainText(/Failed\s*Dismissed/);
  await closeDialog(page);
  await expect(page.getByRole('heading', {name: '1 failed delivery'})).toBeVisible();

  await test.step('the number of failures in the statistics leads to as many events', async () => {
    await node.addWebhook({name: 'Other', url: receiver.url, max_retries: 1, events: ['product.*']});
    await node.publish('product.updated', {});
    await page.goto('/webhooks/' + hook);
    await page.getByRole('link', {name: 'failed', exact: true}).click();
    await expect(page.locator('tbody tr')).toHaveCount(5);
    await expect(page.getByRole('row', {name: /Failed, dismissed/})).toHaveCount(4);
    await expect(page.getByLabel('Webhook', {exact: true})).toContainText('Warehouse Rotterdam');
    await expectToFit(page, 'repairs-counted');
    await page.goto('/webhooks/failures');
  });

  receiver.respond = () => {};
  await page.getByRole('combobox', {name: 'Status'}).selectOption('dismissed');
  await button('Resend these 3 …').click();
  await button('Resend 3 deliveries').click();
  await expect(page.getByRole('dialog').getByText('3 delivered')).toBeVisible();
});

test('a customer resends a waiting event, a day and one event', async ({page, node, receiver}) => {
  await node.addKey({name: 'Me', role: 'admin'});
  const hook = await node.addWebhook({url: receiver.url, customer: 'green'});
  receiver.respond = () => ({status: 503, headers: {'Retry-After': '1800'}});
  await node.must(202, 'POST', '/api/events', {event: 'order.created', customer: 'green', data: {}});
  await node.waitForAttempts(hook, 1);
  receiver.respond = () => {};
  const button = name => page.getByRole('button', {name, exact: true});

  await page.goto((await node.must(201, 'POST', '/api/portal-links', {customer: 'green'})).data.url);
  await page.getByRole('link', {name: 'Orders'}).click();
  await expect(page.locator('tbody .badge')).toHaveText(['Unsuccessful']);
  await expectToFit(page, 'repairs-try');
  await button('Resend now …').click();
  await confirmResend(page, '1 event');
  await node.waitForAttempts(hook, 2);

  await button('Resend …').click();
  await expect(button('Resend 0 events')).toBeDisabled();
  await page.getByLabel('Also send events that were delivered').check();
  await expect(button('Resend 1 event')).toBeEnabled();
  await expectToFit(page, 'repairs-resend');
  await expectAccessible(page);
  await confirmResend(page, '1 event');
  await node.waitForAttempts(hook, 3);

  await page
    .getByRole('row', {name: /order.created/})
    .first()
    .click();
  await button('Resend').click();
  await node.waitForAttempts(hook, 4);
});

test('old events and moved credentials need consent', async ({
  page,
  node,
  receiver,
  guard,
  expectMessage,
}) => {
  guard.allowErrors('status of 428');
  const headers = {'X-Token': 's3cret'};
  const hook = await node.addWebhook({url: receiver.url, ordered: true, max_retries: 1, headers});
  receiver.respond = () => ({status: 422});
  await node.must(202, 'POST', '/api/events', {event: 'order.created', ordering_key: '1', data: {}});
  await node.waitForFailures(hook, 1);
  const button = name => page.getByRole('button', {name, exact: true});
  const question = page.getByRole('dialog', {name: 'Before you continue'});

  await page.goto('/webhooks/failures');
  await button('Resend').click();
  await expect(question).toContainText(/Deliveries to .* old values or deleted records/);
  await expectAccessible(page);
  await button('Continue').click();
  await node.waitForAttempts(hook, 2);

  await page.goto(`/webhooks/${hook}/settings`);
  await page.getByLabel('URL', {exact: true}).fill('http://127.0.0.1:1/');
  await button('Save changes').click();
  await expect(question).toContainText('headers will be used at http://127.0.0.1:1');
  await expectToFit(page, 'repairs-ask');
  await button('Cancel').click();
  await expect(page.getByText('Nothing was changed.', {exact: true})).toBeVisible();

  await button('Save changes').click();
  await button('Continue').click();
  await expectMessage(/^Saved$/);
});
