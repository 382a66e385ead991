// What the admin UI shows of a deleted webhook, and of a search without a result.
import {expectAccessible} from './fixtures/axe.js';
import {expect, test} from './fixtures/test.js';

test('a deleted webhook keeps its name and its attempts', async ({page, node, receiver, guard}) => {
  guard.allowErrors('status of 404'); // the pages first ask for the webhook itself
  const url = receiver.url + '/former';
  const hook = await node.addWebhook({name: 'Former partner', url});
  await node.publish('order.created', {order_id: 'ord_4711'});
  await node.waitForAttempts(hook, 1);
  await node.must(200, 'DELETE', '/api/webhooks/' + hook);

  await page.goto('/webhooks/search?text=former');
  await expect(page.getByText('Events are stored back to')).toBeVisible();
  await page.getByRole('link', {name: /Former partner/}).click();
  await expect(page.getByText('This webhook was deleted on')).toBeVisible();
  await expectAccessible(page);

  await page.getByRole('button', {name: 'order.created'}).click();
  await expect(page.getByRole('dialog')).toContainText('POST ' + url);
  await expect(page.getByRole('dialog').getByRole('button', {name: 'Resend'})).toHaveCount(0);
  await page.getByRole('link', {name: 'View event'}).click();
  await expect(page.locator('.delivery')).toContainText(/Former partner\s*Webhook deleted.*\/former/s);

  await page.goto('/webhooks/events/none');
  await expect(page.getByText('it was not published to this tenant after')).toBeVisible();
});
