// Failed deliveries are found by cause and time, and resent.
import {expectAccessible} from './fixtures/axe.js';
import {warehouseClosed} from './fixtures/data.js';
import {
  closeDialog,
  confirmResend,
  countClicks,
  desktop,
  expectNoDialog,
  expectUsableAtBothSizes,
  phone,
  screenshots,
} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

let hook, failures;

test.beforeEach(async ({node, receiver}) => {
  hook = await node.addWebhook({url: receiver.url, max_retries: 1});
  failures = `/webhooks/${hook}/failures`;
});

test.describe(() => {
  // In this time zone it is 3 a.m. now. The names of these zones have the opposite sign of their offset.
  const hoursAhead = ((3 - new Date().getUTCHours() + 24 + 11) % 24) - 11;
  test.use({timezoneId: `Etc/GMT${hoursAhead > 0 ? '-' : '+'}${Math.abs(hoursAhead)}`});

  test("last night's failures are resent in five clicks", async ({page, node, receiver}) => {
    receiver.respond = ({event}) =>
      event === 'order.created'
        ? {status: 500, body: 'duplicate key value violates unique constraint "orders_pkey"'}
        : {status: 401, body: '{"error":"Invalid signature"}'};
    await node.publishMany(12, 'order.created');
    await node.publishMany(5, 'order.shipped');
    await node.waitForFailures(hook, 17);
    receiver.respond = () => {};
    await page.clock.setSystemTime(Date.now() + 6 * 3600_000); // 9 a.m.

    const clicks = await countClicks(page);
    await page.goto('/webhooks');
    await page.locator(`a[href="${failures}"]`).first().click();
    await page.getByLabel('Time range').selectOption('night');
    clicks.count += 2; // a user opens the list and chooses a line
    const cause = hasText => page.getByRole('listitem').filter({hasText});
    await expect(cause('duplicate key').getByText('Resend these 12')).toBeVisible();
    await expect(cause('Invalid signature').getByText('Resend these 5')).toBeVisible();
    await page.getByRole('button', {name: 'Resend all 17'}).click();
    await confirmResend(page, '17 events');
    expect(clicks.count).toBeLessThanOrEqual(5);

    await expect(page.getByText('No failed deliveries match')).toBeVisible();
    const statuses = async () => (await node.get(`/api/webhooks/${hook}/replay`)).map(f => f.status);
    await expect.poll(statuses).toEqual(Array(17).fill('replayed'));
    await page.getByRole('combobox', {name: 'Status'}).selectOption('any');
    await expect(page.getByRole('row', {name: /Delivered/})).toHaveCount(17);
    await page.getByLabel('Time range').selectOption('15m');
    await expect(page.getByText('No failed deliveries match')).toBeVisible();
  });

  test("last night's failures of all webhooks are resent in three clicks", async ({page, node, receiver}) => {
    receiver.respond = () => warehouseClosed;
    const add = name => node.addWebhook({name, url: `${receiver.url}/${name}`, max_retries: 1});
    const hooks = [hook, await add('Warehouse'), await add('CRM')];
    for (const order of [4711, 4712]) await node.publish('order.created', {order});
    for (const id of hooks) await node.waitForFailures(id, 2);
    await node.must(200, 'PATCH', '/api/webhooks/' + hooks[2], {is_active: false});
    receiver.respond = ({path}) => (path === '/Warehouse' ? warehouseClosed : undefined);
    await page.clock.setSystemTime(Date.now() + 6 * 3600_000); // 9 a.m.

    const clicks = await countClicks(page);
    await page.goto('/webhooks');
    await page.getByRole('navigation', {name: 'Main'}).getByRole('link', {name: 'Failed deliveries'}).click();
    await expect(page.getByRole('listitem').filter({hasText: 'HTTP'})).toContainText('3 webhooks');
    await expect(page.getByRole('row', {name: /\{"order":4711\}.*Warehouse/})).toBeVisible();
    await page.getByRole('button', {name: 'Resend last night'}).click();
    const dialog = page.getByRole('dialog');
    await expect(dialog).toContainText('Left out: 2 deliveries to 1 webhook that is off: CRM');
    await screenshots(page, 'replay-all');
    await confirmResend(page, '4 deliveries');
    expect(clicks.count).toBe(3);
    const [job] = await node.get('/api/jobs');
    expect(Date.parse(job.until) - Date.parse(job.since)).toBe(14 * 3600_000);

    await page.clock.setSystemTime(Date.now()); // the node's time, at which the job is recent
    await page.reload();
    await expect(page.locator('[data-results]')).toHaveText('2 delivered, 2 failed, 0 waiting');
    await expect(page.locator('[data-job] [data-left-out]')).toContainText('CRM');
    await screenshots(page, 'replayed-all', {fullPage: true});

    await page.clock.setSystemTime(Date.now() + 30 * 3600_000); // a night later, in which nothing failed
    await page.reload();
    await expect(page.getByRole('button', {name: 'Resend all'})).toBeVisible();
    await expect(page.getByRole('button', {name: 'Resend last night'})).toHaveCount(0);
  });
});

test('deliveries of several webhooks are selected, and a resend for all is stopped', async ({
  page,
  node,
  receiver,
  expectMessage,
}) => {
  receiver.respond = () => warehouseClosed;
  const other = await node.addWebhook({name: 'Warehouse', url: receiver.url, max_retries: 1});
  await node.publishMany(100); // at one per second, the job outlasts the longest wait
  await node.publish('order.refunded');
  for (const id of [hook, other]) await node.waitForFailures(id, 101);
  receiver.respond = () => {};
  await page.goto('/webhooks/failures?event=order.refunded');
  await page
    .getByRole('row', {name: /Warehouse/})
    .getByRole('button', {name: 'order.refunded'})
    .click();
  await expect(page).toHaveURL(/failure=/);
  await page.reload();
  await expect(page.getByRole('dialog').getByRole('link', {name: 'Warehouse'})).toBeVisible();
  await closeDialog(page);
  for (const i of [0, 1]) await page.getByLabel('Select fail_').nth(i).check();
  await page.getByRole('button', {name: 'Resend selected'}).click();
  await expectMessage(/Resending 2/);

  await page.goto('/webhooks/failures');
  await page.getByRole('button', {name: 'Resend these 200'}).click();
  await page.getByLabel('Rate limit, per second').fill('1');
  await confirmResend(page, '200 deliveries');
  await page.getByRole('button', {name: 'Stop'}).click();
  await expect(page.locator('[data-job]')).toHaveAttribute('data-job', 'cancelled');
});

test('rows show the type, the cause and the payload without being cut', async ({page, node, receiver}) => {
  const isWhole = element => {
    const cell = element.closest('td');
    const edge = cell.getBoundingClientRect().right - parseFloat(getComputedStyle(cell).paddingRight);
    return element.getBoundingClientRect().right <= edge;
  };
  await node.publish('order.created', {order: 4710});
  await node.waitForAttempts(hook, 1);
  receiver.respond = () => ({status: 422});
  const event = await node.publish('order.cancelled', {order: 4711});
  await node.waitForFailures(hook, 1);
  await page.setViewportSize(desktop);
  await page.goto(`/webhooks/${hook}/attempts`);
  const succeeded = page.getByRole('row', {name: '{"order":4710}'}).getByText('Delivered');
  await screenshots(page, 'attempt-rows');
  expect(await succeeded.evaluate(isWhole)).toBe(true);
  await page.goto(`/webhooks/${hook}`);
  await expect(page.getByRole('row', {name: event})).toContainText('HTTP 422');

  await page.setViewportSize(phone);
  await page.goto('/webhooks/failures');
  const row = page.getByRole('row', {name: /HTTP 422.*\{"order":4711\}/});
  expect(await row.getByText('order.cancelled').evaluate(isWhole)).toBe(true);
  await expect(page.getByRole('button', {name: 'Resend this one'})).toBeVisible();
  await screenshots(page, 'phone-failure-rows', {fullPage: true});
  await node.must(200, 'DELETE', `/api/events/${event}/data`);
  await page.goto(`/webhooks/${hook}/attempts`);
  await expect(succeeded).toBeVisible();
  await expect(page.getByRole('row', {name: 'order.cancelled'})).not.toContainText('4711');
});

test('new failures appear, and those of one cause are resent', async ({page, node, receiver}) => {
  receiver.respond = ({event}) =>
    event === 'order.cancelled' ? {status: 503, body: 'busy'} : {status: 422, body: 'Unknown order'};
  await page.goto(failures);
  await expect(page.getByText('No failed deliveries', {exact: true})).toBeVisible();
  await node.publishMany(130, 'order.cancelled');
  await node.publishMany(3, 'order.refunded');
  await expect(page.getByRole('heading', {name: '133 failed deliveries'})).toBeVisible();
  await page.getByRole('button', {name: /^HTTP 422/}).click();
  await expect(page.getByRole('heading', {name: '3 failed deliveries', exact: true})).toBeVisible();
  await expect(page).toHaveURL(/error=status_422/);
  await page.locator('tbody button', {hasText: 'order.refunded'}).first().click();
  await expect(page.getByRole('dialog').getByText('HTTP 422 – Unknown order')).toBeVisible();
  await page.goBack();
  await expectNoDialog(page);
  await page.getByRole('button', {name: 'Resend these 3'}).click();
  await confirmResend(page, '3 events');
});

test('"Select all" selects all matches, not only the loaded rows', async ({page, node, receiver}) => {
  receiver.respond = () => warehouseClosed;
  await node.publishMany(130, 'order.cancelled');
  await node.publishMany(3, 'order.refunded');
  await node.waitForFailures(hook, 133);
  await page.goto(failures + '?event=order.cancelled');
  await page.getByLabel('Select all').check();
  await expect(page.getByText('All 130 selected')).toBeVisible();
  await page.getByRole('button', {name: 'Resend selected'}).click();
  await confirmResend(page, '130 events');
});

test('a resend of a time range shows the count first, then the progress', async ({page, node, receiver}) => {
  receiver.respond = () => warehouseClosed;
  await node.publishMany(200, 'order.refunded'); // at one per second, the job outlasts the longest wait
  await node.waitForFailures(hook, 200);
  await page.goto(failures);
  await page.getByRole('button', {name: 'Resend all'}).click();
  const dialog = page.getByRole('dialog');
  const count = page.locator('[data-count]');
  await dialog.getByLabel('Time range').selectOption('custom');
  await dialog.getByLabel('From', {exact: true}).fill('2020-01-01T00:00:00');
  await expect(count).toHaveText('200');
  await dialog.getByLabel('To', {exact: true}).fill('2020-01-02T00:00:00');
  await expect(count).toHaveText('0');
  await expect(dialog.getByRole('button', {name: 'Resend 0 events'})).toBeDisabled();
  await dialog.getByLabel('To', {exact: true}).fill('');
  await dialog.getByLabel('Event type').fill('order.shipped');
  await expect(count).toHaveText('0');
  await dialog.getByLabel('Event type').fill('order.refunded');
  await expect(count).toHaveText('200');
  await expectAccessible(page);
  await dialog.getByLabel('from when the event was published').check();
  await expect(count).toHaveText('200');
  await dialog.getByLabel('Rate limit, per second').fill('1');
  await dialog.getByRole('button', {name: 'Resend 200 events'}).click();

  await expect(dialog.locator('[data-job=running]')).toContainText('order.refunded');
  expect(await node.get(`/api/webhooks/${hook}/jobs`)).toMatchObject([{as_accepted: true}]);
  await expect(dialog.getByText(/[1-9]\d* of 200 started/)).toBeVisible();
  await dialog.getByRole('button', {name: 'Stop'}).click();
  await expect(dialog.locator('[data-job=cancelled]')).toBeVisible();
  await expectAccessible(page);
});

test('a webhook without failed deliveries offers to send skipped events', async ({page, node}) => {
  await node.addWebhook({name: 'Old CRM', events: ['customer.*'], is_active: false});
  await node.publish();
  await page.goto('/webhooks');
  await page.getByRole('link', {name: 'Old CRM'}).click();
  await page.getByRole('main').getByRole('link', {name: 'Failed deliveries'}).click();
  await page.getByRole('button', {name: 'Resend …'}).click();
  await expect(page.locator('[data-count]')).toHaveText('0');
});

test('an address opens a failed delivery', async ({page, node, receiver, guard}) => {
  guard.allowErrors('status of 404');
  receiver.respond = () => warehouseClosed;
  await node.publish();
  await node.waitForFailures(hook, 1);
  const [{id}] = await node.get(`/api/webhooks/${hook}/replay`);
  await page.goto(failures + '?failure=' + id);
  await expect(page.getByRole('dialog').getByText('Payload')).toBeVisible();
  await page.goto(failures + '?failure=fail_none');
  await expect(page.getByRole('dialog').getByText('No longer in this list')).toBeVisible();
});

test('after an outage, the list offers automatic resends and a resend', async ({
  page,
  node,
  receiver,
  expectMessage,
}) => {
  await node.must(200, 'PATCH', '/api/webhooks/' + hook, {auto_replay: false});
  receiver.respond = () => ({status: 503});
  await node.publishMany(3);
  await expect.poll(() => node.get('/api/outages')).toMatchObject([{deliveries: 3}]);
  let delivered = 0;
  receiver.respond = () => void delivered++;

  await page.goto('/webhooks?status=problem');
  await expect(page.getByRole('link', {name: '3 failed'})).toBeVisible();
  await expectAccessible(page);
  await page.getByRole('link', {name: 'Change retries'}).click();
  await page.getByLabel('Resend failed deliveries after an outage').check();
  await page.getByRole('button', {name: 'Save changes'}).click();
  await expectMessage(/^Saved$/);
  const webhook = await node.get('/api/webhooks/' + hook);
  expect(webhook).toMatchObject({auto_replay: true});
  await page.locator('[data-outage]').getByRole('button', {name: 'Resend'}).click();

  // The outage starts at the first failure, which is too late as the time of an event.
  await page
    .getByRole('dialog')
    .getByLabel('Events', {exact: true})
    .selectOption('Failed, waiting and skipped');
  await expect(page.getByText('Choose a start date.')).toBeVisible();
  await expect(page.getByRole('dialog').getByLabel('From', {exact: true})).toHaveValue('');
  await page.keyboard.press('Escape');

  await page.locator('[data-outage]').getByRole('button', {name: 'Resend'}).click();
  await confirmResend(page, '3 events');
  await expect(page.locator('[data-outage]')).toHaveCount(0);
  await expect.poll(() => delivered).toBe(3);
});

test('the focus stays in the list when a resent row leaves it', async ({page, node, receiver}) => {
  receiver.respond = () => warehouseClosed;
  await node.publishMany(2);
  await node.waitForFailures(hook, 2);
  receiver.respond = () => {};

  await page.goto(failures);
  const buttons = page.getByRole('button', {name: 'Resend', exact: true});
  await buttons.first().press('Enter');
  await expect(page.locator('tr[data-row]')).toHaveCount(1);
  await expect(page.getByRole('button', {name: 'order.created'})).toBeFocused();
});

test(
  'a resend that is skipped says so, with the reason',
  {tag: '@screenshots'},
  async ({page, node, receiver}) => {
    receiver.respond = () => ({status: 422});
    const publish = (id, ordering_key, data = {}) =>
      node.must(202, 'POST', '/api/events', {id, event: 'order.created', ordering_key, data});
    await publish('older', 'a');
    await publish('newer', 'a');
    await publish('internal', 'b', {internal: true});
    await node.waitForFailures(hook, 3);

    const script = 'export default ({data}, ctx) => data.internal ? ctx.drop("internal") : undefined';
    await node.must(201, 'POST', '/api/plugins?name=public', script, {'Content-Type': 'text/javascript'});
    const changes = {plugins: [{name: 'public'}], ordered: true, latest_only: {events: ['order.*']}};
    await node.must(200, 'PATCH', '/api/webhooks/' + hook, changes);
    receiver.respond = () => {};

    await page.goto(failures + '?status=any');
    await page.getByRole('button', {name: 'Resend all 3'}).click();
    await confirmResend(page, '3 events');
    const row = id => page.getByRole('row').filter({has: page.getByText(id, {exact: true})});
    await expect(row('newer')).toContainText('Delivered');
    await expect(row('older')).toContainText(/A newer event replaced it.*Skipped/s);
    await expect(row('internal')).toContainText(/left the event out.*Skipped/s);
    await expectUsableAtBothSizes(page, 'failures-skipped');

    await row('older').getByRole('button').click();
    await expect(page.getByRole('dialog')).toContainText(/Skipped.*A newer event replaced it/s);
    await screenshots(page, 'failure-skipped');
  },
);
