// The plugins and the filter that a tenant sets for all its customers.
import {expectAccessible} from './fixtures/axe.js';
import {screenshots} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

test('plugins for all customers apply to waiting events, and removing one needs consent', async ({
  page,
  node,
  receiver,
  guard,
  expectMessage,
}) => {
  guard.allowErrors('status of 428');
  await node.addPlugin('redact');
  const id = await node.addWebhook({url: receiver.url, customer: 'green', paused: true});
  const data = {email: 'ada@shop.example'};
  await node.must(202, 'POST', '/api/events', {event: 'order.created', customer: 'green', data});
  const button = name => page.getByRole('button', {name, exact: true});

  await page.goto('/webhooks');
  await page.getByRole('link', {name: 'Tenant settings'}).click();
  await button('Add plugin').click();
  await page.getByLabel('Config of plugin 1').fill('{"fields": ["email"]}');
  await page.getByLabel('Filter', {exact: true}).fill('!has(data.internal)');
  await button('Save changes').click();
  await expectMessage(/^Saved$/);
  await expectAccessible(page);
  await screenshots(page, 'customer-rules');

  await button('Remove').click();
  await button('Save changes').click();
  await expect(page.getByRole('dialog', {name: 'Before you continue'})).toContainText(
    'without the plugin redact',
  );
  await button('Cancel').click();
  await button('Discard').click();

  await page.goto(`/webhooks/${id}/settings#plugins`);
  await button('Resume').click();
  await page.getByRole('link', {name: 'plugins for all customers'}).click();
  await expect(page.getByLabel('Filter', {exact: true})).toHaveValue('!has(data.internal)');

  await node.waitForAttempts(id, 1);
  const [attempt] = await node.list(`/api/webhooks/${id}/logs`);
  expect(JSON.stringify(attempt.request)).toContain('order.created');
  expect(JSON.stringify(attempt.request)).not.toContain(data.email);
});
