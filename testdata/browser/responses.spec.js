// A webhook whose responses become events: its form, and the links between the events.
import {expectAccessible} from './fixtures/axe.js';
import {openSection, saveSettings, screenshots} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

test.use({nodeFlags: {'allow-destinations': '127.0.0.0/8'}});

test('a response and its request lead to each other', async ({page, node, receiver, guard}) => {
  guard.allowErrors('status of 400');
  const hook = await node.addWebhook({url: receiver.url, events: ['order.created']});
  const type = page.getByLabel('Publish responses as');
  await page.goto(`/webhooks/${hook}/settings`);
  await openSection(page, 'Delivery');
  await type.fill('order.created');
  await page.getByRole('button', {name: 'Save changes'}).click();
  await expect(type).toBeFocused();
  await expect(page.getByText('would get its own responses')).toBeVisible();

  await type.fill('order.updated');
  await saveSettings(page);
  await node.must(202, 'POST', '/api/events', {
    id: 'notice',
    event: 'order.created',
    ordering_key: 'k',
    data: {},
  });
  await node.waitForAttempts(hook, 1);

  await page.goto('/webhooks/events/notice');
  const link = page.locator('p', {hasText: 'The response became'}).getByRole('link');
  await expect(link).toBeVisible();
  await expectAccessible(page);
  await screenshots(page, 'response-request', {fullPage: true});

  await link.click();
  await expect(page.getByText('Response to')).toBeVisible();
  await screenshots(page, 'response-event', {fullPage: true});
  await page.getByRole('link', {name: 'notice'}).click();
  await expect(link).toBeVisible();

  await node.must(200, 'PUT', '/api/event-types/order.fetched', {
    schema: {type: 'object', required: ['absent']},
  });
  await node.must(200, 'PATCH', '/api/webhooks/' + hook, {response_event: 'order.fetched'});
  await page.goto('/webhooks/events/' + (await node.publish()));
  await expect(page.locator('.delivery')).toContainText(/Response not stored.*A resend repeats it/s);
  await screenshots(page, 'response-lost');
});
