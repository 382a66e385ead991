// Skipping waiting events, a new webhook's start in the past, and stopping a job whose deliveries wait.
import {expectAccessibleInBothThemes} from './fixtures/axe.js';
import {desktop, expectNoSidewaysScrolling, phone, screenshots} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

async function look(page, name) {
  await expectAccessibleInBothThemes(page);
  await screenshots(page, name, {fullPage: true});
  await page.setViewportSize(phone);
  await expectNoSidewaysScrolling(page);
  await page.setViewportSize(desktop);
}

test('a skip takes only the events that were counted, and says who skipped them', async ({
  page,
  node,
  receiver,
}) => {
  const hook = await node.addWebhook({url: receiver.url, events: ['*'], paused: true});
  const wrong = await node.publish('product.updated', {});
  await node.publish('product.updated', {});
  await node.publish('order.created', {});

  await page.goto('/webhooks/' + hook);
  await page.getByRole('button', {name: 'Skip …'}).click();
  const dialog = page.getByRole('dialog');
  await expect(dialog).toContainText('3 events will be skipped');
  await dialog.getByLabel('Action').selectOption('Resend');
  await expect(dialog).toContainText('3 events will be sent');
  await dialog.getByLabel('Action').selectOption('Skip waiting events');
  await dialog.getByLabel('Event type').fill('product.*');
  await expect(dialog).toContainText('2 events will be skipped');
  await look(page, 'skip');

  await node.publish('product.updated', {});
  await dialog.getByRole('button', {name: 'Skip 2 events'}).click();
  await expect(dialog.locator('[data-job=finished] [data-results]')).toHaveText('2 skipped');
  await look(page, 'skipped');

  await page.goto('/webhooks/events/' + wrong);
  await expect(page.locator('.delivery')).toContainText(/Skipped by \w/);
  await look(page, 'skipped-event');
});

test('a new webhook starts in the past', async ({page, node, receiver}) => {
  await node.publish('order.created', {});

  await page.goto('/webhooks/create?events=order.created');
  await page.getByLabel('Name', {exact: true}).fill('Partner');
  await page.getByLabel('URL', {exact: true}).fill(receiver.url);
  await page.getByLabel('Start with').selectOption('Events since …');
  await page.getByRole('button', {name: 'Create Webhook'}).click();
  await expect(page.getByRole('alert')).toHaveText('Enter a date and a time.');
  await look(page, 'start-custom');

  await page.getByLabel('Start with').selectOption('The last 7 days');
  await page.getByRole('button', {name: 'Create Webhook'}).click();
  await page.getByRole('link', {name: 'I have saved the secret'}).click();
  const [{id}] = await node.get('/api/webhooks');
  await node.waitForAttempts(id, 1);
});

test('a job can be stopped while its deliveries wait', async ({page, node, receiver}) => {
  await node.publish('order.created', {});
  const hook = await node.addWebhook({url: receiver.url, paused: true});
  await node.must(200, 'POST', `/api/webhooks/${hook}/resend`, {since: 0, missing: true});

  await page.goto(`/webhooks/${hook}/failures`);
  const job = page.locator('[data-job]');
  await expect(job).toHaveAttribute('data-job', 'finished');
  await expect(job).toContainText(/Running.*1 waiting/s);
  await look(page, 'job-waits');

  await job.getByRole('button', {name: 'Stop'}).click();
  await expect(job).toContainText('1 taken back or skipped, 0 waiting');
  await expect(job.getByRole('button', {name: 'Stop'})).toBeHidden();
});
