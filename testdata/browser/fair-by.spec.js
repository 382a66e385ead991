// The groups of a webhook: the setting, and the longest backlogs.
import {expectAccessible} from './fixtures/axe.js';
import {openSection, saveSettings, screenshots} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

test.use({nodeFlags: {'allow-destinations': '127.0.0.0/8'}});

test('groups are set, and the page names the longest backlogs', async ({page, node, receiver}) => {
  const hook = await node.addWebhook({url: receiver.url, paused: true});
  await page.goto(`/webhooks/${hook}/settings`);
  await openSection(page, 'Delivery');
  await page.getByLabel('Take turns by').fill('data.shop');
  await saveSettings(page);
  expect(await node.get('/api/webhooks/' + hook)).toMatchObject({fair_by: 'data.shop'});
  await screenshots(page, 'fair-by-form', {fullPage: true});

  const markup = '<b>' + 'long'.repeat(50);
  for (const shop of [...Array(12).fill('large.example'), markup, markup, undefined]) {
    await node.must(202, 'POST', '/api/events', {event: 'order.created', data: {shop}});
  }
  await expect.poll(async () => (await node.get(`/api/webhooks/${hook}/stats`)).groups.length).toBe(3);

  await page.goto(`/webhooks/${hook}`);
  const rows = page.getByRole('table').filter({hasText: 'Group'}).locator('tbody tr');
  await expect(rows).toHaveText([/large\.example\s*12/, /<b>(long)+\s*2/, /No group\s*1/]);
  await expectAccessible(page);
  await screenshots(page, 'fair-by-backlogs', {fullPage: true});
});
