// Events that a webhook did not get: the reason on the event's page, and the offer after switching a webhook on.
import {expectAccessibleInBothThemes} from './fixtures/axe.js';
import {
  confirmResend,
  desktop,
  expectNoSidewaysScrolling,
  phone,
  saveSettings,
  screenshots,
} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

test.use({nodeFlags: {'allow-destinations': '127.0.0.0/8', 'allow-customer-destinations': '127.0.0.0/8'}});

async function look(page, name) {
  await expectAccessibleInBothThemes(page);
  await screenshots(page, name, {fullPage: true});
  await page.setViewportSize(phone);
  await expectNoSidewaysScrolling(page);
  await screenshots(page, 'phone-' + name, {fullPage: true});
  await page.setViewportSize(desktop);
}

test('an event says why it was not sent, and switching on offers it', async ({page, node, receiver}) => {
  const crm = await node.addWebhook({name: 'Old CRM', url: receiver.url, is_active: false});
  await node.addWebhook({name: 'Slack big orders', url: receiver.url, filter: 'data.total > 100'});
  for (let i = 0; i < 21; i++) await node.addWebhook({name: 'Shop ' + i, channels: ['shop-' + i]});
  await node.publish('order.created', {total: 5});
  const event = await node.publish('order.created', {total: 7});

  await page.goto('/webhooks/events/' + event);
  const row = name => page.locator('.delivery').filter({hasText: name});
  await expect(row('Old CRM')).toContainText(/Skipped.*off when the event arrived/);
  await expect(row('Slack big orders')).toContainText('data.total > 100');
  await expect(page.getByText('Not listed: 1 webhook on other channels.')).toBeVisible();
  await page.getByLabel('Ask about a webhook').fill('Shop 0');
  await expect(row('Shop 0')).toContainText('shop-0');
  await look(page, 'not-sent');
  await row('Slack big orders').getByRole('button', {name: 'Resend'}).click();
  await expect(row('Slack big orders')).toContainText('Delivered');

  await page.getByRole('link', {name: 'Old CRM'}).click();
  await page.getByRole('button', {name: 'Switch on'}).first().click();
  const offer = page.getByRole('region', {name: 'Events to resend'});
  await expect(offer).toContainText('2 events');
  await page.reload();
  await expect(offer).toContainText('2 events');
  await look(page, 'missed');
  await offer.getByRole('button', {name: 'Resend …'}).click();
  await confirmResend(page, '2 events');
  await node.waitForAttempts(crm, 2);
  await expect(offer).toBeHidden();
});

test('the portal offers a customer its skipped events', async ({page, node, receiver}) => {
  await node.addKey({name: 'Me', role: 'admin'});
  const hook = await node.addWebhook({url: receiver.url, customer: 'green', is_active: false});
  for (const customer of ['green', 'blue', null])
    await node.must(202, 'POST', '/api/events', {event: 'order.created', customer, data: {}});
  await node.must(200, 'PATCH', '/api/webhooks/' + hook, {is_active: true});

  await page.goto((await node.must(201, 'POST', '/api/portal-links', {customer: 'green'})).data.url);
  await page.getByRole('link', {name: 'Orders'}).click();
  const offer = page.getByRole('region', {name: 'Events to resend'});
  await expect(offer).toContainText('1 event');
  await offer.getByRole('button', {name: 'Dismiss'}).click();
  await expect(offer).toBeHidden();
  await page.getByRole('link', {name: 'Failed deliveries'}).click();
  await page.getByRole('button', {name: 'Resend …'}).click();
  await page.getByRole('button', {name: 'Resend 1 event'}).click();
  await node.waitForAttempts(hook, 1);
});

test('resending the failures of a customer leaves out what an earlier filter withheld', async ({
  page,
  node,
  receiver,
}) => {
  const hook = await node.addWebhook({url: receiver.url, customer: 'green', filter: 'data.total > 100'});
  for (const total of ['150.00', 5])
    await node.must(202, 'POST', '/api/events', {event: 'order.created', customer: 'green', data: {total}});
  await node.waitForFailures(hook, 1);
  await node.must(200, 'PATCH', '/api/webhooks/' + hook, {filter: null});

  await page.goto(`/webhooks/${hook}/failures`);
  await page.getByRole('button', {name: 'Resend all 1'}).click();
  await confirmResend(page, '1 event');
  await node.waitForAttempts(hook, 2);
});

test('the overview is green only when refused and failed events are settled', async ({
  page,
  node,
  receiver,
}) => {
  const hook = await node.addWebhook({name: 'Big orders', url: receiver.url, filter: 'data.total > 100'});
  const paused = await node.addWebhook({name: 'Warehouse', url: receiver.url, paused: true});
  for (const total of ['150.00', 150]) await node.publish('order.created', {total});
  await expect(node.publish('order.craeted', {})).rejects.toThrow('unknown event type');

  await page.goto('/webhooks/overview');
  const refused = page.getByRole('region', {name: 'Needs attention'});
  await expect(refused).toContainText('the event type is missing or unknown.');
  await expect(page.getByRole('region', {name: 'Problems'})).toContainText(
    /1 failed.*resend or dismiss.*2 waiting.*resumed/s,
  );
  await look(page, 'attention');

  await refused.getByRole('button', {name: 'Dismiss'}).click();
  await node.must(200, 'PATCH', '/api/webhooks/' + paused, {paused: false});
  await node.must(200, 'PATCH', '/api/webhooks/' + hook, {filter: 'double(data.total) > 100.0'});
  await page.getByRole('link', {name: 'Big orders'}).click();
  await page.getByRole('button', {name: 'Resend …'}).click();
  await page.getByRole('button', {name: 'Resend 1 event'}).click();
  await node.waitForAttempts(hook, 3);

  await page.goto('/webhooks/overview');
  await expect(page.getByText('Everything is all right.')).toBeVisible();
});

test('the overview lists strangers and customers, and alarms about a shop without a webhook', async ({
  page,
  node,
}) => {
  await node.addWebhook({customer: 'green', paused: true});
  await node.must(202, 'POST', '/api/events', {event: 'order.created', customer: 'green', data: {}});
  const secret = 'the-token-of-the-shop-0123456789';
  const shop = (await node.must(201, 'POST', '/api/inbound', {name: 'shop', provider: 'custom', secret}))
    .data;
  await page.request.post('/in/' + shop.id, {data: {}});

  await page.goto('/webhooks/overview');
  await expect(page.getByText('1 webhook of a customer has a problem')).toBeVisible();
  await expect(page.getByText('1 event was refused')).toBeVisible();
  await expect(page.getByText('Everything is all right.')).toBeVisible();

  for (let order = 0; order < 25; order++)
    await page.request.post(`/in/${shop.id}?token=${secret}`, {data: {order}});
  const alarm = page.getByRole('region', {name: 'Needs attention'});
  await expect(alarm).toContainText('Events of shop.* reach no webhook', {timeout: 40000});
  await look(page, 'no-webhook');

  await alarm.getByRole('button', {name: 'Dismiss'}).click();
  await expect(page.getByText('Everything is all right.')).toBeVisible();
});

test('a corrected filter offers the skipped events, and repeats the newer one', async ({
  page,
  node,
  receiver,
}) => {
  const hook = await node.addWebhook({url: receiver.url, filter: 'data.total > 100', ordered: true});
  for (const total of [5, 50, 60, 150]) {
    await node.must(202, 'POST', '/api/events', {event: 'order.created', ordering_key: '1', data: {total}});
  }
  await node.waitForAttempts(hook, 1);

  await page.goto(`/webhooks/${hook}/settings#events`);
  await page.getByLabel('Filter').fill('data.total > 10');
  await saveSettings(page);
  await look(page, 'corrected');
  await page
    .getByRole('region', {name: 'Earlier events'})
    .getByRole('button', {name: 'Choose events'})
    .click();

  const dialog = page.getByRole('dialog');
  await expect(dialog).toContainText('3 events will be sent: 2 skipped, 1 repeated to keep the order');
  await expect(dialog).toContainText('Deliveries to "Orders" are ordered');
  await look(page, 'resend');
  await dialog.getByRole('button', {name: 'Resend 3 events'}).click();
  await expect(dialog).toContainText('3 delivered, 0 failed, 0 waiting');
  await look(page, 'resent');
});

test('the reason of an active webhook is shown, and hides no problem', async ({page, node, receiver}) => {
  const hook = await node.addWebhook({url: receiver.url, is_active: false});
  await node.publish();
  await node.must(200, 'PATCH', '/api/webhooks/' + hook, {is_active: true});
  await expect.poll(() => node.get('/api/problems')).toHaveLength(1);

  const [w] = await node.get('/api/webhooks');
  w.state.reason = 'The events have no ordering key.';
  await page.route(/\/api\/webhooks\?/, route => route.fulfill({json: {success: true, data: [w]}}));
  await page.route('/api/webhooks/' + w.id, route => route.fulfill({json: {success: true, data: w}}));

  await page.goto('/webhooks');
  await expect(page.getByRole('row', {name: /Orders/})).toContainText(/no ordering key.*1 event was skipped/);
  await page.getByRole('link', {name: 'Orders'}).click();
  await expect(page.getByRole('region', {name: 'Status'})).toContainText(w.state.reason);
});
