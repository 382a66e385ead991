// The basic tasks with a webhook: create, test, replay, rotate the secret, and delete.
import {expectAccessible} from './fixtures/axe.js';
import {
  closeDialog,
  confirmResend,
  expectLive,
  expectNoDialog,
  openSection,
  saveSettings,
} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

test('the first webhook is created, and its secret is shown once', async ({page, node, receiver}) => {
  await page.goto('/webhooks');
  await expect(page.getByText('No webhooks yet')).toBeVisible();
  await expect(page.locator('pre')).toContainText(node.url + '/api/webhooks');
  await expectAccessible(page);

  await page.getByRole('link', {name: 'Create Webhook'}).click();
  await page.getByRole('button', {name: 'Create Webhook'}).click();
  for (const error of ['Enter a name', 'Enter the URL', 'Choose at least one event']) {
    await expect(page.getByText(error)).toBeVisible();
  }
  await expect(page.getByLabel('Name')).toBeFocused();
  await page.getByLabel('Name').fill('Order fulfilment');
  await page.getByLabel('URL').fill(receiver.url);
  await page.getByLabel('Search event types').fill('order');
  await page.getByLabel('All order events').check();
  await expectAccessible(page);
  await page.getByRole('button', {name: 'Create Webhook'}).click();

  const secret = await page.locator('[data-secret]').innerText();
  expect(secret).toMatch(/^whsec_\S{24,}$/);
  const samples = {'Node.js': 'webhook.verify', Python: 'json_parse', Go: 'webhook.Verify'};
  for (const [language, code] of Object.entries(samples)) {
    await page.getByRole('tab', {name: language}).click();
    await expect(page.locator('pre', {hasText: code})).toBeVisible();
  }
  await expectAccessible(page);
  await page.getByRole('link', {name: 'I have saved the secret'}).click();
  await expect(page.getByRole('heading', {name: 'Order fulfilment'})).toBeVisible();
  await page.goto('/webhooks');
  await expect(page.getByRole('link', {name: 'Order fulfilment'})).toBeVisible();
  expect(await page.content()).not.toContain(secret);
});

test('one click sends a test event, and another type can be chosen', async ({page, node, receiver}) => {
  receiver.respond = () => ({status: 500});
  await node.addWebhook({url: receiver.url});
  await page.goto('/webhooks');
  await page.getByRole('link', {name: 'Orders'}).click();
  await page.getByRole('button', {name: 'Send Test'}).click();
  await expect(page.locator('[data-result=failed]')).toContainText('HTTP 500');
  await page.getByLabel('Event', {exact: true}).selectOption('order.shipped');
  await page.getByRole('button', {name: 'Send now'}).click();
  await expect(page.locator('[data-attempt]')).toContainText('order.shipped');
  await expect(page.getByText('X-Webhook-Test').first()).toBeVisible();
});

test('deliveries that run out of retries are listed and resent', async ({
  page,
  node,
  receiver,
  guard,
  expectMessage,
}) => {
  receiver.respond = ({path}) => ({status: path === '/fails' ? 500 : 200});
  const hook = await node.addWebhook({url: receiver.url + '/fails'});
  await page.goto('/webhooks/' + hook);

  await test.step('the number of attempts is checked and saved', async () => {
    guard.allowErrors('status of 400');
    await page.getByRole('link', {name: 'Settings', exact: true}).click();
    await openSection(page, 'Delivery');
    await page.getByLabel('Maximum attempts').fill('0');
    await page.getByRole('button', {name: 'Save changes'}).click();
    await expect(page.getByText('from 1 to 50').first()).toBeVisible();
    await page.getByLabel('Maximum attempts').fill('2');
    await page.getByLabel('Initial delay: unit').selectOption('ms');
    await page.getByRole('button', {name: 'Save changes'}).click();
    await expectMessage(/^Saved$/);
    await expectAccessible(page);
  });

  await test.step('the attempts appear without a reload', async () => {
    await page.getByRole('link', {name: 'Attempts', exact: true}).click();
    await expectLive(page);
    await node.publishMany(3);
    const attempts = page.getByRole('button', {name: 'order.created'});
    await expect(attempts).toHaveCount(6);
    await attempts.first().click();
    const drawer = page.getByRole('dialog');
    await drawer.getByRole('button', {name: 'Show as cURL'}).click();
    await expect(drawer.locator('pre', {hasText: 'curl -i -X POST'})).toBeVisible();
    await expectAccessible(page);
    await closeDialog(page);
  });

  await test.step('one, the selected, or all failed deliveries are resent', async () => {
    await page.getByRole('link', {name: 'Settings', exact: true}).click();
    await page.getByLabel('URL').fill(receiver.url + '/works');
    await saveSettings(page);
    await page.getByRole('main').getByRole('link', {name: 'Failed deliveries'}).click();
    const replay = page.getByRole('button', {name: 'Resend', exact: true});
    await expect(replay).toHaveCount(3);
    await expectAccessible(page);
    await replay.first().click();
    await expect(page.getByRole('heading', {name: '2 failed deliveries'})).toBeVisible();
    const selectable = page.getByRole('checkbox', {name: /Select fail_/, disabled: false});
    await selectable.last().check();
    await page.getByRole('button', {name: 'Resend selected'}).click();
    await expect(page.getByRole('heading', {name: '1 failed delivery'})).toBeVisible();
    await page.getByRole('button', {name: 'Resend this one'}).click();
    await confirmResend(page, '1 event');
    await expect(page.getByText('No failed deliveries', {exact: true})).toBeVisible();
    await page.getByRole('combobox', {name: 'Status'}).selectOption('any');
    await expect(page.getByText('Delivered', {exact: true})).toHaveCount(3);
    await page.goto(`/webhooks/${hook}/attempts?status=succeeded`);
    await expect(page.locator('tbody tr')).toHaveCount(3);
  });
});

test('a secret is rotated, and the old one is retired', async ({page, node}) => {
  const fields = {name: 'Orders', url: 'https://a.example/', events: ['*']};
  const {id, secret} = (await node.must(201, 'POST', '/api/webhooks', fields)).data;
  await page.goto(`/webhooks/${id}/settings`);
  await openSection(page, 'Signing');
  await page.getByRole('button', {name: 'Rotate secret'}).click();
  await expect(page.locator('[data-secret]')).toHaveText(/^whsec_/);
  await expect(page.locator('[data-secret]')).not.toHaveText(secret);
  await page.getByRole('button', {name: 'I have saved it'}).click();
  await expectNoDialog(page);
  await expect(page.getByRole('img', {name: /Both secrets are valid now/})).toBeVisible();
  await expectAccessible(page);
  await page.getByRole('button', {name: 'Retire the old secret now'}).click();
  await expect(page.getByRole('button', {name: 'Rotate secret'})).toBeVisible();
});

test('deleting a webhook requires its name', async ({page, node, guard}) => {
  guard.allowErrors('status of 404'); // the page may request the deleted webhook once more
  await page.goto(`/webhooks/${await node.addWebhook()}/settings`);
  await openSection(page, 'General');
  await page.getByRole('button', {name: 'Delete webhook'}).click();
  const confirm = page.getByRole('dialog').getByRole('button', {name: 'Delete webhook'});
  await expect(confirm).toBeDisabled();
  await page.getByRole('dialog').getByLabel('Name').fill('Orders');
  await confirm.click();
  await expect(page.getByText('No webhooks yet')).toBeVisible();
});
