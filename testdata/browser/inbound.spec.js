// Inbound endpoints.
import {expectAccessible} from './fixtures/axe.js';
import {addEndpoints, sendOrder} from './fixtures/inbound.js';
import {expectNoDialog, saveSettings, signIn} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

test('a wrong secret is found and corrected, and the order arrives', async ({page, node, receiver}) => {
  const button = name => page.getByRole('button', {name}).last();
  await page.goto('/webhooks/inbound');
  await expect(page.getByText('No inbound endpoints yet')).toBeVisible();
  await button('Create Endpoint').click();
  await page.getByLabel('Secret').fill('mistyped');
  await button('Create Endpoint').click();
  const url = await page.locator('[data-url]').innerText();
  await expect(page.getByText('Next, choose Create Webhook')).toBeVisible();

  await test.step('a webhook subscribes before any type has appeared', async () => {
    await page.getByRole('link', {name: 'Create Webhook'}).click();
    const pattern = page.getByLabel('All shopify events');
    await expect(page.getByRole('checkbox', {name: 'shopify.orders.create'})).toBeChecked();
    await expect(pattern).not.toBeChecked();
    await pattern.check();
    await page.getByLabel('Name').fill('ERP');
    await page.getByLabel('URL').fill(receiver.url);
    await button('Create Webhook').click();
    await page.getByRole('link', {name: 'I have saved the secret'}).click();
  });

  await test.step('the list shows the refusal', async () => {
    expect(await sendOrder(url, 'right')).toBe(401);
    await page.getByRole('link', {name: 'Inbound'}).click();
    await page.getByRole('row', {name: /Wrong signature.*secret/}).click();
  });

  await test.step('the secret is changed, and the old one retired', async () => {
    await button('Change secret').click();
    await page.getByLabel('New secret').fill('right');
    await button('Save secret').click();
    await button('Retire the old secret now').click();
    await expect(page.getByText('Both secrets are valid')).toHaveCount(0);
    expect(await sendOrder(url, 'mistyped')).toBe(401);
  });

  await test.step('the next request appears, with a link to its event', async () => {
    expect(await sendOrder(url, 'right')).toBe(200);
    await expectAccessible(page);
    await page.getByRole('link', {name: 'shopify.orders.create'}).click();
    await expect(page.getByText('ada@shop.example').first()).toBeVisible();
    const [webhook] = await node.get('/api/webhooks');
    expect(webhook).toMatchObject({auto_replay: true, ordered: true});
    await node.waitForAttempts(webhook.id, 1);
  });
});

test('an endpoint is changed and deleted, but not with the role read', async ({page, node, guard}) => {
  guard.allowErrors('status of 400', 'status of 401', 'status of 404');
  await addEndpoints(node);
  await page.goto('/webhooks/inbound/till');
  await page.getByLabel('The sender').selectOption('token');
  await page.getByLabel('Header with the token').fill('X-Token');
  await page.getByLabel('Topic').fill('body.');
  await page.getByRole('button', {name: 'Save changes'}).click();
  await expect(page.getByLabel('Topic')).toHaveAttribute('aria-invalid', 'true');

  await page.getByLabel('Topic').fill('body.kind');
  await page.getByLabel('Event time').fill('body.sold_at');
  await saveSettings(page);
  const saved = {signature: null, token_header: 'X-Token', topic: 'body.kind', event_id: 'body.receipt'};
  expect(await node.get('/api/inbound/till')).toMatchObject({...saved, event_time: 'body.sold_at'});

  await page.getByRole('button', {name: 'Delete endpoint …'}).click();
  await page.getByLabel('Name').fill('till');
  await page.getByRole('button', {name: 'Delete endpoint', exact: true}).click();
  await expectNoDialog(page);
  await expect(page.locator('tbody tr')).toHaveText([/shopify/, /stripe.*Needs a secret/]);

  await test.step('a reader can only copy the URL', async () => {
    await node.addKey({name: 'Me', role: 'admin'});
    await page.reload();
    await signIn(page, await node.addKey({name: 'Reader', role: 'read', tenant: 'default'}));
    const controls = page.locator('main :enabled:not(option)');
    await expect(page.locator('tbody tr')).toHaveCount(2);
    await expect(controls).toHaveCount(0);

    await page.getByRole('link', {name: 'shopify'}).click();
    await expect(page.getByText('the sender uses the previous secret')).toBeVisible();
    await expect(controls).toHaveText(['Copy URL']);
    await expect(page.getByRole('link', {name: 'Create Webhook'})).toHaveCount(0);
  });
});
