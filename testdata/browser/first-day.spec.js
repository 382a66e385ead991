// A new node's charts begin with its first events, and a plugin is added without the settings of requests.
import {expectUsableAtBothSizes, unfold} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

const periodsOf = async page =>
  1 + Number(await page.getByRole('slider').first().getAttribute('aria-valuemax'));

test('charts and rates begin with the first event', {tag: '@screenshots'}, async ({page, node, receiver}) => {
  const hook = await node.addWebhook({url: receiver.url});
  await node.publishMany(50);
  await node.waitForAttempts(hook, 50);
  const range = page.getByLabel('Time range');

  for (const [name, path] of Object.entries({overview: 'overview', webhook: hook})) {
    await page.goto('/webhooks/' + path);
    await expect(range.locator(':checked')).toHaveText('Since the first event');
    await expect(page.locator('.u-over').first()).toBeVisible();
    expect(await periodsOf(page)).toBeLessThan(5);
    if (name === 'overview') await expect(page.locator('.card').first()).toHaveText(/^50events, [\d.]+\/min/);
    await expectUsableAtBothSizes(page, 'first-day-' + name);

    await range.selectOption('Last 24 hours');
    await expect.poll(() => periodsOf(page)).toBeGreaterThanOrEqual(24);
    await range.selectOption('Since the first event');
    await expect.poll(() => periodsOf(page)).toBeLessThan(5);
  }

  await page.goto('/webhooks');
  await expect(page.getByRole('img', {name: '50 succeeded and 0 failed since the webhook'})).toBeVisible();
  await expectUsableAtBothSizes(page, 'first-day-list');
});

test('plugins have a section of their own', {tag: '@screenshots'}, async ({page, node}) => {
  await node.addPlugin('redact');
  await page.goto('/webhooks/create');
  await unfold(page, 'Plugins');
  await page.getByRole('button', {name: 'Add plugin'}).press('Enter');
  await expect(page.locator('summary', {hasText: 'Plugins'})).toContainText('redact');
  await expect(page.getByLabel('Authenticate with')).toBeHidden();
  await expect(page.getByLabel('CA certificates')).toBeHidden();
  await expectUsableAtBothSizes(page, 'first-day-create');

  await page.getByRole('link', {name: 'Cancel'}).click();
  await page.goto(`/webhooks/${await node.addWebhook({plugins: [{name: 'redact'}]})}/settings#plugins`);
  await expect(page.getByLabel('Plugin 1', {exact: true})).toBeVisible();
  await expect(page.getByLabel('CA certificates')).toBeHidden();
  await expectUsableAtBothSizes(page, 'first-day-settings');
});
