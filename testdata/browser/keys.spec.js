// API keys, sessions and the audit log.
import {expectAccessible} from './fixtures/axe.js';
import {
  expectNoDialog,
  expectOnlyConfirmationCloses,
  fillNewWebhook,
  openSection,
  screenshots,
  signIn,
} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

const admin = {name: 'Me', role: 'admin'};
const manager = {name: 'Blue', role: 'manage', tenant: 'blue'};

test.beforeEach(({guard}) => guard.allowErrors('status of 401'));

test('the first key closes the API, and signs in the user who created it', async ({page, guard}) => {
  guard.allowErrors('status of 400');
  await page.goto('/webhooks/keys');
  await expect(page.getByText('No keys yet')).toBeVisible();
  await page.getByRole('button', {name: 'Create key'}).click();
  const create = page.getByRole('dialog').getByRole('button', {name: 'Create key'});
  await create.click();
  await expect(page.getByRole('alert')).toBeVisible();
  await page.getByLabel('Name').fill('Me');
  await expectAccessible(page);
  await create.dblclick();
  await expect(page.locator('[data-key]')).toBeVisible();
  await expect(page.getByText('From now on, everyone needs a key')).toBeVisible();
  await expect(page.getByText('You are signed in with this one')).toBeVisible();
  const key = await page.locator('[data-key]').innerText();
  await expectOnlyConfirmationCloses(page);
  await expect(page.getByRole('button', {name: 'Revoke'})).toHaveCount(1);

  await test.step('a second key is created and revoked', async () => {
    await page.getByRole('button', {name: 'Create key'}).click();
    await page.getByLabel('Name').fill('Shop');
    await create.click();
    await page.getByRole('button', {name: 'I have saved it'}).click();
    await expectNoDialog(page);
    const row = page.getByRole('row', {name: /Shop/});
    await row.getByRole('button', {name: 'Revoke'}).click();
    await page.getByRole('button', {name: 'Revoke key'}).click();
    await expectNoDialog(page);
    await expect(row).toHaveCount(0);
  });

  await test.step('the key that was shown is valid', async () => {
    await page.getByRole('button', {name: 'Sign out'}).click();
    await signIn(page, key);
  });
});

test("the key of a tenant signs in, and sees only that tenant's webhooks", async ({page, context, node}) => {
  await node.addKey(admin);
  await node.must(201, 'POST', '/api/tenants', {name: 'blue'});
  for (const tenant of ['default', 'blue']) {
    const webhook = {name: tenant + "'s", url: 'https://a.example/', events: ['*']};
    await node.must(201, 'POST', '/api/webhooks?tenant=' + tenant, webhook);
  }
  await page.goto('/webhooks');
  await expect(page.getByRole('heading', {name: 'Sign in'})).toBeVisible();
  await expectAccessible(page);
  await page.getByLabel('API key', {exact: true}).fill('erk_wrong');
  await page.getByRole('button', {name: 'Sign in'}).click();
  await expect(page.getByText('This key isn’t valid')).toBeVisible();
  await signIn(page, await node.addKey(manager));
  await expect(page.getByRole('link', {name: "blue's"})).toBeVisible();
  expect(await page.content()).not.toContain("default's");
  expect(await context.cookies()).toMatchObject([{httpOnly: true, sameSite: 'Strict'}]);
  expect(await page.evaluate(() => document.cookie)).toBe('');

  await page.getByRole('link', {name: "blue's"}).click();
  await page.getByRole('button', {name: 'Pause'}).click();
  await expect(page.getByRole('button', {name: 'Resume'})).toBeVisible();
  await page.goto('/webhooks/events');
  await expect(page.getByText('No events yet')).toBeVisible();
  await expect(page.locator('pre')).toContainText('Authorization: Bearer $EDGERELAY_API_KEY');
  await page.getByRole('button', {name: 'Sign out'}).click();
  await expect(page.getByRole('heading', {name: 'Sign in'})).toBeVisible();
});

test('unsaved input survives the end of a session', async ({page, context, node}) => {
  await node.addKey(admin);
  await node.must(201, 'POST', '/api/tenants', {name: 'blue'});
  const key = await node.addKey(manager);
  await page.goto('/webhooks/create');
  await signIn(page, key);
  await fillNewWebhook(page, 'Kept', 'https://b.example/');
  // The session ends with this request. If it ended earlier, a poll could notice that first and cover the button.
  const withoutSession = async route => {
    await context.clearCookies();
    await route.fulfill({response: await route.fetch({headers: {'Content-Type': 'application/json'}})});
  };
  await page.route('/api/webhooks', withoutSession, {times: 1});
  await page.getByRole('button', {name: 'Create Webhook'}).click();
  await signIn(page, key);
  await page.getByRole('button', {name: 'Create Webhook'}).click();
  await expect(page.getByRole('heading', {name: 'Kept is ready'})).toBeVisible();
});

test('a read-only key can change nothing, and sees no input of the previous user', async ({
  page,
  node,
  guard,
}) => {
  guard.allowErrors('status of 403');
  const settings = `/webhooks/${await node.addWebhook()}/settings`;
  await node.addKey(admin);
  await page.goto(settings);
  await signIn(page, node.key);
  await openSection(page, 'Request');
  await page.getByLabel('Custom headers').fill('X-Token: s3cret');
  await page.getByRole('button', {name: 'Sign out'}).click();
  await signIn(page, await node.addKey({name: 'Reader', role: 'read', tenant: 'default'}));
  await expect(page.getByText('Your key can read these settings')).toBeVisible();
  await expect(page.getByLabel('Custom headers')).not.toHaveValue(/s3cret/);

  await page.goto('/webhooks/create');
  await expect(page.getByText('Your key can only read')).toBeVisible();
  await page.goto('/webhooks');
  await page.getByRole('link', {name: 'Orders'}).click();
  await page.getByRole('link', {name: 'Settings', exact: true}).click();
  await openSection(page, 'Delivery');
  await expect(page.getByText('Concurrent requests')).toBeVisible();
  const controls = page.locator('main').locator('input, select, textarea, button:visible:not(#verify *)');
  expect(await controls.count()).toBeGreaterThan(10);
  await expect(controls.and(page.locator(':enabled'))).toHaveCount(0);
  await expectAccessible(page);
});

test('the audit log shows a change', async ({page, node}) => {
  const id = await node.addWebhook({url: 'https://erp.example/?token=first'});
  await node.must(200, 'PATCH', '/api/webhooks/' + id, {url: 'https://erp.example/?token=second'});
  await page.goto('/webhooks/audit');
  await expect(page.getByText('Created webhook')).toBeVisible();
  await expect(page.getByRole('row', {name: 'Changed webhook'})).toContainText('?*** (hidden part replaced)');
  await expect(page.getByRole('main')).not.toContainText('second');
  await expectAccessible(page);
  await page.setViewportSize({width: 390, height: 844});
  await screenshots(page, 'phone-audit-change');
  const time = page.locator('tbody time:visible').first();
  const lines = element => {
    const range = document.createRange();
    range.selectNodeContents(element);
    return range.getClientRects().length;
  };
  expect(await time.evaluate(lines), 'lines of the time on a phone').toBe(1);
});

test('the audit log names who resent which event, and filters by actor and time', async ({page, node}) => {
  const id = await node.addWebhook({paused: true});
  await node.must(202, 'POST', '/api/events', {id: 'order-789', event: 'order.created', data: {}});
  await node.addKey({name: 'Anna Berger', role: 'admin'});
  await node.must(200, 'POST', `/api/webhooks/${id}/resend`, {event_id: 'order-789'});
  await page.goto('/webhooks/audit');
  await signIn(page, node.key);
  const resent = page.getByRole('row', {name: /Resent events/});
  const created = page.getByRole('row', {name: /Created webhook/});
  await expect(resent.getByText('order-789')).toBeVisible();
  await expect(resent.getByRole('link', {name: 'Anna Berger'})).toBeVisible();

  await page.getByLabel('Who').fill('anna');
  await expect(created).toHaveCount(0);
  await expect(resent).toBeVisible();

  await page.goto('/webhooks/audit?until=2020-01-01T00:00:00Z');
  await page.getByRole('button', {name: 'Clear filters'}).click();
  await created.getByRole('link', {name: 'No key'}).click();
  await expect(resent).toHaveCount(0);
  await expect(created).toBeVisible();
});
