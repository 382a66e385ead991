// Deliveries that wait while a webhook's plugins change.
import {expectAccessible} from './fixtures/axe.js';
import {expectNoSidewaysScrolling, phone, screenshots} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

test('a button moves waiting deliveries to the current plugins', async ({page, node, receiver}) => {
  await node.addPlugin('redact');
  const plugins = [{name: 'redact', config: {fields: ['phone']}}];
  const id = await node.addWebhook({name: 'CRM', url: receiver.url, paused: true, plugins});
  await node.publish('order.created', {email: 'ada@shop.example'});

  await page.goto(`/webhooks/${id}/settings#plugins`);
  await page.getByLabel('Plugin 1', {exact: true}).selectOption('redact@1');
  await expect(page.getByLabel('Config of plugin 1')).toHaveValue(/phone/);
  await page.getByLabel('Config of plugin 1').fill('{"fields": ["email"]}');
  await page.getByRole('button', {name: 'Save'}).click();

  const offer = page.getByRole('region', {name: 'Older plugins'});
  await offer.scrollIntoViewIfNeeded();
  await expectAccessible(page);
  await screenshots(page, 'older-plugins');
  await page.setViewportSize(phone);
  await expectNoSidewaysScrolling(page);
  await offer.getByRole('button', {name: 'Use current plugins'}).click();
  await expect(offer).toBeHidden();

  await page.getByRole('button', {name: 'Resume'}).click();
  await node.waitForAttempts(id, 1);
  const [attempt] = await node.list(`/api/webhooks/${id}/logs`);
  expect(JSON.stringify(attempt.request)).toContain('order.created');
  expect(JSON.stringify(attempt.request)).not.toContain('ada@shop.example');
});
