// A webhook with a delay: its form, and an event that waits.
import {expectAccessible} from './fixtures/axe.js';
import {openSection, saveSettings, screenshots} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

test.use({nodeFlags: {'allow-destinations': '127.0.0.0/8'}});

test('a delay is set, and a waiting event is sent now or skipped', async ({page, node, receiver}) => {
  const hook = await node.addWebhook({url: receiver.url});
  await page.goto(`/webhooks/${hook}/settings`);
  await openSection(page, 'Delivery');
  await page.getByLabel('Delay: unit', {exact: true}).selectOption('hours');
  await page.getByRole('spinbutton', {name: /^Delay/}).fill('2');
  await saveSettings(page);
  expect(await node.get('/api/webhooks/' + hook)).toMatchObject({delay_ms: 7_200_000});
  await expect(page.getByText('Gets each event after a delay of 2 h')).toBeVisible();
  await screenshots(page, 'delay-form', {fullPage: true});

  await node.must(202, 'POST', '/api/events', {id: 'unpaid', event: 'order.created', data: {}});
  await page.goto('/webhooks/events/unpaid');
  await expect(page.locator('.delivery')).toContainText('The event is due at');
  await expectAccessible(page);
  await screenshots(page, 'delay-event', {fullPage: true});

  await page.getByRole('button', {name: 'Send now'}).click();
  await expect(page.locator('.delivery')).toContainText('Delivered');

  await node.must(202, 'POST', '/api/events', {id: 'paid', event: 'order.created', data: {}});
  await page.goto('/webhooks/events');
  await page.getByRole('row', {name: 'Waiting: not due yet'}).click();
  await page.getByRole('button', {name: 'Skip', exact: true}).click();
  await expect(page.locator('.delivery')).toContainText(/Skipped by \w/);
});
