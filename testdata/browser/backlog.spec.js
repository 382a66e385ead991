// A webhook whose receiver limits the rate: one count of the waiting deliveries, and an estimate of their end.
import {expectUsableAtBothSizes} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

test.use({nodeFlags: {'allow-destinations': '127.0.0.0/8'}});

test('a backlog behind 429 has one count and an estimate', async ({page, node, receiver}) => {
  let acceptedAt = 0;
  receiver.respond = () => {
    if (Date.now() - acceptedAt < 100) return {status: 429};
    acceptedAt = Date.now();
  };
  const hook = await node.addWebhook({url: receiver.url});
  await node.publishMany(3000);

  await page.goto('/webhooks/' + hook);
  await expect(page.getByRole('region', {name: 'Status'})).toContainText(
    /At the present pace, the waiting deliveries need about \d/,
  );

  await expect(page.locator('.card', {hasText: 'waiting'})).toBeVisible();
  const text = await page.locator('main').innerText();
  const counts = [/([\d,]+) deliveries wait/, /([\d,]+)\s+waiting/].map(pattern => pattern.exec(text)[1]);
  expect(counts[0]).toBe(counts[1]);
  await expectUsableAtBothSizes(page, 'backlog');
});
