// The admin UI shows problems first, explains them, and offers actions. Charts lead to the attempts of a period.
import {expectAccessibleInBothThemes} from './fixtures/axe.js';
import {desktop, expectNoSidewaysScrolling, phone} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

const invalidSignature = {status: 401, body: 'Invalid signature'};
const steadyRetries = {max_retries: 50, retry: {initial_delay_ms: 4000, max_delay_ms: 4000}};

test.use({viewport: desktop});

/** @param {import('@playwright/test').Page} page */
async function expectUsableEverywhere(page) {
  for (const size of [phone, desktop]) {
    await page.setViewportSize(size);
    await expectAccessibleInBothThemes(page);
    await expectNoSidewaysScrolling(page);
  }
}

// This is one test, because a circuit breaker opens only after 20 failed attempts over at least 30 seconds.
test('a webhook on hold is listed first, explained and released', async ({
  page,
  node,
  receiver,
  expectMessage,
}) => {
  const responses = {'/erp': invalidSignature, '/inventory': {status: 500, body: 'duplicate key'}};
  receiver.respond = ({path}) => responses[path];
  const add = (name, path, event, more) =>
    node.addWebhook({name, url: receiver.url + path, events: [event], ...more});
  const erp = await add('ERP orders', '/erp', 'order.created', steadyRetries);
  const inventory = await add('Inventory', '/inventory', 'order.refunded', {max_retries: 1});
  for (const name of ['Analytics', 'Shop 10', 'Shop 9']) await add(name, '/works', 'order.shipped');
  await node.publishMany(30, 'order.created');
  await node.publishMany(3, 'order.refunded');
  await node.waitForFailures(inventory, 3);
  await expect.poll(async () => (await node.get('/api/webhooks/' + erp)).status).toBe('breaker_open');
  const problems = page.getByRole('region', {name: 'Problems'});

  await test.step('the page of the webhook explains the hold', async () => {
    await page.goto('/webhooks/' + erp);
    const status = page.getByRole('region', {name: 'Status'});
    await expect(status.getByText('After the first success')).toBeVisible();
    await expectUsableEverywhere(page);
  });

  await test.step('the list leads to the problems', async () => {
    await page.goto('/webhooks');
    await expect(page.getByRole('row', {name: /ERP orders.*The receiver has failed since/})).toBeVisible();
    await expect(problems).toHaveCount(0);
    await page.getByRole('link', {name: '2 webhooks need attention'}).click();
    await expect(problems.getByRole('heading')).toHaveText('2 webhooks need attention');
    await expect(problems.locator('li')).toHaveText([
      /ERP orders.*HTTP 401.*Invalid signature.*30 waiting.*next try/s,
      /Inventory.*HTTP 500.*3 failed/s,
    ]);
    await expectUsableEverywhere(page);
    await problems.getByRole('button', {name: 'Test'}).click();
    await expectMessage(/The test failed\. HTTP 401/);
  });

  await test.step('the list can be sorted, and filtered by problems', async () => {
    await page.goto('/webhooks');
    const expectOrder = names => expect(page.locator('tbody .name')).toHaveText(names.split(', '));
    const sortBy = name => page.getByRole('columnheader', {name}).getByRole('button').click();
    await expectOrder('ERP orders, Inventory, Analytics, Shop 9, Shop 10');
    await sortBy('Webhook');
    await expectOrder('Analytics, ERP orders, Inventory, Shop 9, Shop 10');
    await sortBy('Webhook');
    await expectOrder('Shop 10, Shop 9, Inventory, ERP orders, Analytics');
    await sortBy('Failed');
    await expectOrder('Inventory, Analytics, ERP orders, Shop 9, Shop 10');
    await sortBy('Waiting');
    await expectOrder('ERP orders, Analytics, Inventory, Shop 9, Shop 10');
    await page.reload();
    await expect(page.locator('th[aria-sort=descending]')).toContainText('Waiting');
    await page.getByLabel('Status', {exact: true}).selectOption('problem');
    await expectOrder('ERP orders, Inventory');
  });

  await test.step('after a repair, the next attempt ends the hold', async () => {
    await page.goto('/webhooks?status=problem');
    // The receiver works again from the test event on. Otherwise the button might disappear before the click.
    receiver.respond = ({headers}) => {
      if (!headers['x-webhook-test']) return invalidSignature;
      receiver.respond = () => {};
    };
    await problems.getByRole('button', {name: 'Test'}).click();
    await expectMessage(/200 in/);
    await expect(problems.getByRole('heading')).toHaveText('1 webhook needs attention');
    await page.goto('/webhooks');
    await expect(page.getByRole('row', {name: /ERP orders.*Active/})).toBeVisible();
  });
});

test('a webhook is not green while nothing arrives', async ({page, node, receiver}) => {
  const responses = {
    '/wait': {status: 429, headers: {'Retry-After': '1800'}},
    '/rejects': invalidSignature,
  };
  receiver.respond = ({path}) => responses[path];
  await node.addPlugin('probe');
  const add = (name, path, more) => node.addWebhook({name, url: receiver.url + path, ...more});
  const probe = on_error => ({plugins: [{name: 'probe', config: {do: 'return', code: 3}, on_error}]});
  await add('Analytics', '/');
  const waits = await add('Warehouse', '/wait');
  await add('Big orders', '/', {filter: 'data.missing > 1'});
  await add('Dropped', '/', probe('drop'));
  const broken = await add('Fraud check', '/', {...probe('retry'), max_retries: 1});
  for (const name of ['Shop 1', 'Shop 2']) await add(name, '/rejects', {max_retries: 1});
  const event = await node.publish();
  await expect.poll(async () => (await node.get('/api/problems')).length).toBe(6);

  await test.step('the list has the problems first, and all of them have their cause', async () => {
    await page.goto('/webhooks');
    await expect(page.locator('tbody .badge')).toHaveText([
      'Failing',
      'Failing',
      'Failing',
      'Failing',
      'Failing',
      'Delayed',
      'Active',
    ]);
    const problems = page.getByRole('region', {name: 'Problems'});
    await page.getByRole('link', {name: '6 webhooks need attention'}).click();
    await expect(problems.locator('li')).toHaveCount(6);
    await expect(problems.getByText('HTTP 401: Invalid signature')).toHaveCount(2);
  });

  await test.step('the webhook and the event say until when the receiver asked to wait', async () => {
    for (const path of [waits, 'events/' + event]) {
      await page.goto('/webhooks/' + path);
      await expect(page.getByText(/wait until .*\d, as the receiver asked/)).toBeVisible();
    }
  });

  await test.step('a failing plugin is named, without the promise of a hold', async () => {
    await page.goto('/webhooks/' + broken);
    const status = page.getByRole('region', {name: 'Status'});
    await expect(status).toContainText('Plugin probe@1 has failed on every call');
    await expect(status).not.toContainText('hold');
    await page.goto('/webhooks/plugins');
    await expect(page.getByRole('row', {name: /probe.*Failing/})).toBeVisible();
  });
});

test('the sidebar counts the webhooks with problems', async ({page, node, receiver}) => {
  receiver.respond = () => invalidSignature;
  const hook = await node.addWebhook({url: receiver.url, max_retries: 1});
  await node.publish();
  await node.waitForFailures(hook, 1);
  await page.goto('/webhooks/events');
  await expect(page.getByRole('link', {name: /^Webhooks 1 with problems$/})).toBeVisible();
});

test('a chart shows the numbers of a period, and leads to its attempts', async ({page, node, receiver}) => {
  receiver.respond = () => invalidSignature;
  const hook = await node.addWebhook({url: receiver.url, max_retries: 1});
  await node.publishMany(15); // fewer than open the circuit breaker
  const series = async () => (await node.get(`/api/webhooks/${hook}/stats`)).series.map(p => p.deliveries);
  await expect.poll(series).toContain(15);
  await page.goto(`/webhooks/${hook}?range=24h`);
  const chart = page.getByRole('slider', {name: 'Deliveries'});
  const plot = chart.locator('.u-over');
  // The bar is the last one, or the one before it if the hour has changed.
  const hoverBar = async () => {
    const deliveries = await series();
    const {width, height} = await plot.boundingBox();
    const position = {x: (width * (deliveries.indexOf(15) + 0.5)) / deliveries.length, y: height - 3};
    await plot.hover({position});
    return position;
  };

  await test.step('both charts show the numbers under the pointer', async () => {
    await hoverBar();
    const tips = page.locator('.chart .tip');
    await expect(tips.filter({hasText: /Deliveries15/})).toBeVisible();
    await expect(tips).toHaveCount(2);
    await expectUsableEverywhere(page);
  });

  await test.step('dragging selects a time range, and Back undoes that', async () => {
    const {x, y} = await hoverBar();
    const box = await plot.boundingBox();
    await page.mouse.down();
    await page.mouse.move(box.x + x - 60, box.y + y, {steps: 4});
    await page.mouse.up();
    await expect(page).toHaveURL(/since=.*until=/);
    await expect(page.getByLabel('From', {exact: true})).toBeVisible();
    await page.goBack();
    await expect(page.getByLabel('From', {exact: true})).toHaveCount(0);
  });

  await test.step('a click or Enter opens the attempts of a period', async () => {
    await plot.click({position: await hoverBar()});
    await expect(page).toHaveURL(/attempts\?since=.*until=/);
    await expect(page.getByRole('row', {name: /order\.created/}).first()).toBeVisible();
    await page.goBack();
    await expect(plot).toBeVisible();
    await chart.focus();
    await page.keyboard.press('ArrowLeft');
    await page.keyboard.press('Enter');
    await expect(page).toHaveURL(/attempts\?since=.*until=/);
  });
});

test('the event that blocks an ordering key is attempted now, then given up', async ({
  page,
  node,
  receiver,
}) => {
  receiver.respond = ({headers}) => (headers['webhook-id'] === 'poison' ? {status: 500} : undefined);
  const retry = {initial_delay_ms: 3_600_000, max_delay_ms: 3_600_000};
  const settings = {name: 'ERP', url: receiver.url, events: ['order.created'], ordered: true};
  await node.addWebhook({...settings, max_retries: 5, retry});
  for (const id of ['poison', 'next'])
    await node.must(202, 'POST', '/api/events', {
      event: 'order.created',
      id,
      ordering_key: 'order-7',
      data: {},
    });
  const delivery = async id => (await node.get('/api/events/' + id)).deliveries[0];
  await expect.poll(async () => (await node.get('/api/problems')).length).toBe(1); // after 30 seconds

  await page.goto('/webhooks?status=problem');
  const problems = page.getByRole('region', {name: 'Problems'});
  await expect(problems).toContainText('Event poison keeps failing, and blocks the ordering key order-7.');
  await expect(problems.getByRole('link', {name: 'View event'})).toHaveAttribute('href', /events\/poison/);
  await problems.getByRole('link', {name: 'ERP'}).click();
  await page.getByRole('region', {name: 'Status'}).getByRole('link', {name: 'View the event'}).click();
  await page.getByRole('button', {name: 'Try now'}).click();
  await expect(page.getByRole('status').filter({hasText: /^\d{3} in /})).toBeVisible();
  expect((await delivery('poison')).attempts).toBe(1);
  await expectUsableEverywhere(page);
  await page.getByRole('button', {name: 'Give up'}).click();
  await expect(page.getByRole('button', {name: 'Resend'})).toBeVisible();
  await expect.poll(async () => (await delivery('next')).status).toBe('succeeded');
});
