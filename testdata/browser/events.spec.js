// The search, the list of events, the page of one event, and the event types.
import {expectAccessible, expectAccessibleInBothThemes} from './fixtures/axe.js';
import {
  countClicks,
  desktop,
  expectLive,
  expectLoaded,
  expectNoSidewaysScrolling,
  expectUsableAtBothSizes,
  phone,
  screenshots,
} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

/** @typedef {import('@playwright/test').Page} Page */

const longName = 'CRM-' + 'without-a-space'.repeat(8);
const searchField = (/** @type {Page} */ page) => page.getByRole('searchbox', {name: 'Search', exact: true});
const results = (/** @type {Page} */ page) => page.locator('[data-result]');

/** Publishes the orders 4709 to 4713, and returns the ID of the last event. Two of four webhooks fail. */
async function addOrders(node, receiver) {
  receiver.respond = ({path}) => {
    if (path === '/erp') return {status: 500, body: '{"error":"database is locked"}'};
    if (path === '/crm') return {status: 401, body: 'Invalid signature'};
  };
  const add = (name, path, more) =>
    node.addWebhook({name, url: receiver.url + path, max_retries: 1, auto_replay: false, ...more});
  const failing = [await add('ERP', '/erp'), await add(longName, '/crm')];
  const shop = await add('Shop', '/shop', {events: ['order.*', 'customer.*']});
  await add('Analytics', '/all', {paused: true});
  let event;
  for (let i = 4709; i <= 4713; i++) {
    event = await node.publish('order.created', {order_id: 'ord_' + i, email: 'ada@shop.example'});
  }
  for (const hook of failing) await node.waitForFailures(hook, 5);
  await node.waitForAttempts(shop, 5);
  return event;
}

// The search first tries its text as the ID of an event.
test.beforeEach(({guard}) => guard.allowErrors('status of 404'));

test('a missing order is found, explained and resent in four clicks', async ({page, node, receiver}) => {
  await addOrders(node, receiver);
  const clicks = await countClicks(page);
  await page.goto('/webhooks');
  await expect(page.getByRole('heading', {name: 'Webhooks', exact: true})).toBeVisible();
  await searchField(page).click();
  await page.keyboard.type('4711');
  await page.keyboard.press('Enter');
  await expect(results(page).locator('mark')).toHaveText(['4711']);
  await results(page).filter({hasText: '2 failed'}).click();
  const erp = page.locator('.delivery', {hasText: 'ERP'});
  await expect(erp.getByText(/HTTP 500.*database is locked/)).toBeVisible();
  receiver.respond = ({body}) => ({status: body.includes('4711') ? 200 : 500});
  await erp.getByRole('button', {name: 'Resend'}).click();
  await expect(erp.getByText(/^200 in .+s$/)).toBeVisible();
  await expect(erp.getByText('Delivered')).toBeVisible();
  await expect(erp.getByRole('button', {name: 'Resend'})).toBeVisible();
  expect(clicks.count).toBeLessThanOrEqual(4);
});

test('the search works with the keyboard, and Back returns to its results', async ({
  page,
  node,
  receiver,
}) => {
  await addOrders(node, receiver);
  const startPage = page.getByRole('heading', {name: 'Event types', exact: true});
  await page.goto('/webhooks/event-types');
  await expect(startPage).toBeVisible();
  await page.keyboard.press('/');
  await page.keyboard.type('ada@shop.example');
  await page.keyboard.press('Enter');
  await expect(page).toHaveURL('/webhooks/search?text=ada%40shop.example');
  await expect(results(page).locator('mark')).toHaveText(Array(5).fill('ada@shop.example'));
  await page.keyboard.press('ArrowDown');
  await page.keyboard.press('ArrowDown');
  await expect(results(page).nth(1)).toBeFocused();
  await page.keyboard.press('ArrowUp');
  await page.keyboard.press('Enter');
  await expect(page.getByRole('heading', {name: 'Payload'})).toBeVisible();

  await page.goBack();
  await expect(results(page)).toHaveCount(5);
  await expect(searchField(page)).toHaveValue('ada@shop.example');
  await page.keyboard.press('/');
  await page.keyboard.press('Escape');
  expect(await page.evaluate(() => document.activeElement.tagName)).toBe('BODY');
  await page.goBack();
  await expect(startPage).toBeVisible();
  await expect(searchField(page)).toHaveValue('');
});

test('the search opens an event by its ID, and finds a webhook by its name', async ({
  page,
  node,
  receiver,
}) => {
  const event = await addOrders(node, receiver);
  await page.goto('/webhooks/events');
  await searchField(page).fill(event);
  await page.keyboard.press('Enter');
  await expect(page.getByRole('heading', {name: 'Payload'})).toBeVisible();
  await expect(page).toHaveURL('/webhooks/events/' + event);
  await expect(page).toHaveTitle('order.created · edgerelay');
  await expect(page.locator('.delivery').getByText('Shop', {exact: true})).toBeVisible();
  await expectAccessible(page);
  await searchField(page).fill('erp');
  await page.keyboard.press('Enter');
  await results(page).filter({hasText: '/erp'}).click();
  await expect(page.getByRole('heading', {name: 'ERP', exact: true})).toBeVisible();
});

test(
  'the search says how far it has come, and finds and erases by a reference',
  {tag: '@screenshots'},
  async ({page, node}) => {
    await node.publishMany(60);
    await page.goto('/webhooks/search?text=ada');
    await expect(page.getByText(/^Searched back to/)).toBeVisible();
    expect(await results(page).count()).toBeGreaterThanOrEqual(25);
    expect(await results(page).count()).toBeLessThan(60);
    const further = page.getByRole('button', {name: 'Search further'});
    for (let clicks = 0; clicks < 3 && (await further.isVisible()); clicks++) {
      await further.click();
      await expect(page.getByText(/^Searched (back to|all)/)).toBeVisible();
    }
    await expect(page.getByText('Searched all stored events')).toBeVisible();
    await expect(results(page)).toHaveCount(60);

    await searchField(page).fill('no such order'); // it searches without Enter
    await expect(page.getByText('No stored event contains this')).toBeVisible();
    await page.goto('/webhooks/search?text=ada&since=2020-01-01T00:00&until=2020-01-02T00:00');
    await expect(page.getByText('Nothing found in this time')).toBeVisible();
    await expect(page.locator('main')).not.toContainText('accepted');

    await findByReference(page, node);
    await eraseByReference(page);
    await eraseAddressAnywhere(page, node);
  },
);

/** Publishes four events that contain 770077, and finds the two that had it as a reference from the start. */
async function findByReference(page, node) {
  for (const type of ['invoice.paid', 'note.added']) {
    await node.must(200, 'PUT', '/api/event-types/' + type, {});
    await node.publish(type, {customer_id: 770077});
  }
  await node.must(200, 'PUT', '/api/event-types/invoice.paid', {references: ['customer_id']});
  await node.publish('order.created', {order_id: 5, customer_id: 770077});
  await node.publish('order.created', {order_id: 770077, customer_id: 6});

  await page.goto('/webhooks/events?ref=770077');
  await expect(page.locator('mark')).toHaveCount(2);
  await screenshots(page, 'events-by-reference');

  await page.goto('/webhooks/search?text=770077');
  await expect(results(page)).toHaveCount(2);
  await screenshots(page, 'search-by-reference');
  await page.getByRole('button', {name: 'Search their payloads'}).click();
  await expect(results(page)).toHaveCount(4);
  await page.goBack();
  await expect(results(page)).toHaveCount(2);
}

/** Erases the customer of findByReference, and keeps the order with the same number. */
async function eraseByReference(page) {
  const dialog = page.getByRole('dialog');
  await page.getByRole('button', {name: 'Erase …'}).click();
  await dialog.getByRole('button', {name: 'Count events'}).click();
  await dialog.getByRole('button', {name: 'Back'}).click();
  await dialog.getByRole('button', {name: 'Count events'}).click();
  await expect(dialog).toContainText(/3 events have.*Not searched: note.added.*1 other event has/s);
  await dialog.getByLabel('Field').selectOption('customer_id');
  await dialog.getByRole('button', {name: 'Count events'}).click();
  await expect(dialog).toContainText('2 other events have');
  await screenshots(page, 'erase');

  await dialog.getByRole('button', {name: 'Erase 2 events'}).click();
  await expect(dialog).toContainText('Erased 2 events.');
  await expect(results(page)).toHaveCount(1);
}

/** Erases an address that one event has outside its references, and whose order waits for a webhook. */
async function eraseAddressAnywhere(page, node) {
  const webhook = {name: 'ERP', url: 'https://erp.example/', events: ['order.created'], paused: true};
  await node.must(201, 'POST', '/api/webhooks', webhook);
  await node.publish('order.created', {email: 'ann@example.com'});
  await node.publish('note.added', {author: 'ann@example.com'});

  const dialog = page.getByRole('dialog');
  await page.goto('/webhooks/search?text=ann@example.com');
  await page.getByRole('button', {name: 'Erase …'}).click();
  await expect(dialog).toContainText('is searched for in all fields');
  await dialog.getByRole('button', {name: 'Count events'}).click();
  await expect(dialog).toContainText(/note.added \(1\).*order.created to ERP: 1 waiting/s);
  await screenshots(page, 'erase-anywhere');

  await dialog.getByRole('button', {name: 'Erase 2 events'}).click();
  await expect(dialog).toContainText('Erased 2 events.');
}

test(
  'results name their field, and follow their events until these are erased',
  {tag: '@screenshots'},
  async ({page, node, receiver}) => {
    receiver.respond = () => ({status: 422});
    const hook = await node.addWebhook({url: receiver.url, max_retries: 1});
    const order = await node.publish('order.created', {total_cents: 10010, order_id: 1001});
    await node.publish('order.created', {order_id: 1002, total_cents: 1001});
    await node.publish('order.created', {order_id: 1003, customer_id: 1001});
    await node.waitForFailures(hook, 3);

    await page.clock.install();
    await page.goto('/webhooks/search?text=1001&in=payloads');
    await expect(results(page)).toHaveText([/order_id 1001/, /customer_id 1001/, /total_cents 1001/]);
    receiver.respond = () => {};
    await node.must(200, 'POST', `/api/webhooks/${hook}/resend`, {event_id: order});
    await node.waitForAttempts(hook, 4);
    await page.clock.fastForward(5000);
    await expect(results(page)).toHaveText([/Delivered/, /Failed/, /Failed/]);
    await expectUsableAtBothSizes(page, 'search-fields');

    await results(page).first().click();
    await expect(page.getByRole('button', {name: 'Resend'})).toBeVisible();
    await node.must(200, 'DELETE', `/api/events/${order}/data`);
    await page.clock.fastForward(5000);
    await expect(page.getByText('Erased', {exact: true})).toBeVisible();
    await expect(page.getByRole('button', {name: 'Resend'})).toHaveCount(0);
    await expectUsableAtBothSizes(page, 'event-erased');
    await page.getByRole('main').getByRole('link', {name: 'Events'}).click();
    await expect(page.getByRole('row', {name: order})).toContainText('Erased');
  },
);

test('an event shows what happened at each webhook', async ({page, node, receiver}) => {
  const event = await addOrders(node, receiver);
  const delivery = hasText => page.locator('.delivery', {hasText});
  await page.goto('/webhooks/events/' + event);
  await expect(delivery('Analytics').getByText(/webhook is paused/)).toBeVisible();
  await expect(delivery('Analytics').getByRole('button', {name: /send/i})).toHaveCount(0);
  await delivery('Shop').getByRole('button', {name: 'Resend'}).click();
  await expect(delivery('Shop').getByText(/^200 in/)).toBeVisible();
  await expect(delivery(longName).getByText(/HTTP 401.*Invalid signature/)).toBeVisible();
  await delivery(longName).getByRole('button', {name: longName}).click();
  await expect(delivery(longName).getByRole('heading', {name: 'Response'})).toBeVisible();
  expect(page.url()).toContain(event);
  await page.setViewportSize(phone);
  await expectNoSidewaysScrolling(page);
});

test('the list shows the outcome of new events, and filters them', async ({page, node, receiver}) => {
  await addOrders(node, receiver);
  await node.publish('customer.updated', {});
  const rows = page.locator('tbody tr');
  await page.goto('/webhooks/events');
  await expectLive(page);
  await node.publish('order.created', {order_id: 'ord_live'});
  await expect(page.getByRole('row', {name: /ord_live/}).getByText('failed')).toBeVisible();
  await page.getByLabel('Search payloads').fill('ORD_LIVE');
  await expect(rows).toHaveText([/ord_live/]);
  await expect(rows.locator('mark')).toBeVisible();
  await node.publish('order.created', {order_id: 'ord_other'});
  await node.publish('order.created', {order_id: 'ord_live_2'});
  await expect(rows).toHaveText([/ord_live_2/, /ord_live/]);
  await page.getByLabel('Search payloads').fill('');
  await page.getByLabel('Delivery status').selectOption('Failed');
  await expect(page).toHaveURL('/webhooks/events?status=failed');
  await expect(rows).toHaveText(Array(8).fill(/failed/i));
});

test('the list is filtered by event type and time', async ({page, node, guard}) => {
  await node.publish('order.created');
  await node.publish('order.shipped');
  await page.goto('/webhooks/events?event=order.shipped');
  await expect(page.getByRole('link', {name: 'order.shipped'})).toBeVisible();
  await expect(page.getByRole('link', {name: 'order.created'})).toHaveCount(0);
  await page.getByLabel('Time range').selectOption('Custom …');
  guard.allowErrors('status of 400');
  await page.getByLabel('To', {exact: true}).fill('2020-01-01T00:00:00');
  await expect(page.getByText('must not be before')).toBeVisible();
  await page.getByLabel('From', {exact: true}).fill('2019-01-01T00:00:00');
  await expect(page.getByText('No events match')).toBeVisible();
});

test('an event type is found, and shows its fields', async ({page}) => {
  await page.goto('/webhooks/event-types');
  await page.getByLabel('Search event types').fill('inventory');
  await page.getByRole('button', {name: 'product.inventory_low'}).click();
  await expect(page.getByRole('dialog').getByText('low_stock_threshold').first()).toBeVisible();
  await expectAccessible(page);
});

for (const [device, size] of Object.entries({phone, desktop})) {
  test(`the search and the events are accessible on a ${device}`, async ({page, node, receiver}) => {
    const event = await addOrders(node, receiver);
    await page.setViewportSize(size);
    for (const path of ['search?text=4711', 'search', 'events', 'events/' + event]) {
      await page.goto('/webhooks/' + path);
      await expectLoaded(page);
      if (path.endsWith(event)) await page.locator('.delivery button').first().click();
      await expectAccessibleInBothThemes(page);
    }
  });
}
