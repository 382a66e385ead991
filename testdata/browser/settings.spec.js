// The settings of a webhook.
import {rootCertificates} from 'node:tls';
import {expectAccessible} from './fixtures/axe.js';
import {addRedactingWebhook} from './fixtures/data.js';
import {
  expectLive,
  expectOnlyConfirmationCloses,
  fillNewWebhook,
  openSection,
  recordChanges,
  saveSettings,
} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

test('a double click pauses, saves or rotates once', async ({page, node, expectMessage}) => {
  await page.goto(`/webhooks/${await node.addWebhook()}/settings`);
  const changes = recordChanges(page);
  await page.getByRole('button', {name: 'Pause'}).dblclick();
  await page.getByRole('button', {name: 'Resume'}).click();
  await expect(page.getByRole('button', {name: 'Pause'})).toBeVisible();
  expect(changes).toHaveLength(2);

  await page.getByLabel('Description').fill('saved once');
  await page.getByRole('button', {name: 'Save changes'}).dblclick();
  await expectMessage(/^Saved$/);
  expect(changes).toHaveLength(3);

  await page.getByRole('navigation', {name: 'Settings'}).getByRole('link', {name: 'Signing'}).click();
  await page.getByRole('button', {name: 'Rotate secret'}).dblclick();
  await expect(page.locator('[data-secret]')).toBeVisible();
  await expectOnlyConfirmationCloses(page);
  expect(changes).toHaveLength(4);
});

test('an invalid field gets the focus, and Enter saves the correction', async ({page, node, guard}) => {
  guard.allowErrors('status of 400');
  await page.goto(`/webhooks/${await node.addWebhook()}/settings`);
  await openSection(page, 'Delivery');
  await page.getByLabel('Maximum attempts').fill('1');
  await page.getByLabel('Timeout').fill('0');
  await openSection(page, 'Signing');
  await page.getByRole('button', {name: 'Save changes'}).click();
  await expect(page.getByLabel('Timeout')).toHaveAttribute('aria-invalid', 'true');
  await expect(page.getByLabel('Timeout')).toBeFocused();
  await page.getByLabel('Timeout').fill('10');
  await page.keyboard.press('Enter');
  await expect(page.getByText('Unsaved changes')).toHaveCount(0);
});

test('errors and warnings of a save are in sight', async ({page, node, guard}) => {
  guard.allowErrors('status of 400', 'status of 409');
  /** Checks that a message is in the window, and that nothing covers its last line. */
  const expectInSight = async message => {
    const isOnTop = e => {
      const {left, bottom} = e.getBoundingClientRect();
      return e.contains(document.elementFromPoint(left + 12, bottom - 4));
    };
    await expect.poll(() => message.evaluate(isOnTop)).toBe(true);
  };
  const hook = await node.addWebhook();
  await page.setViewportSize({width: 1280, height: 500});
  await page.goto(`/webhooks/${hook}/settings`);
  await openSection(page, 'Request');
  await page.getByLabel('Custom headers').fill('no colon');
  await page.getByLabel('Custom headers').evaluate(field => field.scrollIntoView({block: 'end'}));
  await page.getByRole('button', {name: 'Save changes'}).click();
  await expectInSight(page.getByText('Each line must have the form'));

  await page.getByRole('button', {name: 'Discard'}).click();
  const data = await node.get('/api/webhooks/' + hook);
  await page.route('**/api/webhooks/' + hook, route =>
    route.fulfill({json: {success: true, data, warnings: [{message: 'A warning'}]}}),
  );
  await openSection(page, 'General');
  await page.getByLabel('Description').fill('changed');
  await page.getByRole('button', {name: 'Save changes'}).click();
  await expectInSight(page.locator('.bar .note', {hasText: 'A warning'}));

  await page.goto('/webhooks/create');
  await page.route('**/api/webhooks', route =>
    route.fulfill({
      status: 409,
      json: {success: false, error: {code: 'limit', message: 'Too many webhooks'}},
    }),
  );
  await fillNewWebhook(page, 'Orders', 'https://a.example/');
  await page.getByLabel('Name').press('Enter');
  await expectInSight(page.getByRole('alert').filter({hasText: 'Too many webhooks'}));
});

test('the verification code is shown without a rotation, and without the secret', async ({page, node}) => {
  const hook = await node.addWebhook();
  await page.goto('/webhooks/' + hook);
  await expect(page.getByText('No deliveries in this period')).toBeVisible();
  await expect(page.locator('main')).not.toContainText('/api/events'); // it would reach every subscriber
  await page.getByRole('link', {name: 'Settings', exact: true}).last().click();
  await expect(page.locator('#verify')).toContainText('npm install express standardwebhooks');
  await expect(page.locator('#verify')).toContainText("WEBHOOK_SECRET='whsec_…'");
});

test('a stored password is hidden, and other fields can be saved', async ({page, node, guard}) => {
  guard.allowErrors('status of 400');
  const hook = await node.addWebhook();
  await page.goto(`/webhooks/${hook}/settings`);
  await openSection(page, 'Request');
  await page.getByLabel('Authenticate with').selectOption('basic');
  await page.getByLabel('User name').fill('shop');
  await page.getByLabel('Password').fill('s3cret');
  await saveSettings(page);
  await page.reload();
  await expect(page.getByLabel('Password')).toHaveValue('***');
  await page.getByLabel('User name').fill('till');
  await saveSettings(page);
  expect((await node.get('/api/webhooks/' + hook)).auth.username).toBe('till');

  await page.getByLabel('Authenticate with').selectOption('oauth2');
  await page.getByRole('button', {name: 'Save changes'}).click();
  await expect(page.getByLabel('Token URL')).toHaveAttribute('aria-invalid', 'true');
  await expect(page.getByLabel('Token URL')).toBeFocused();

  await page.getByLabel('Token URL').fill('http://127.0.0.1:1/token');
  await page.getByLabel('Client ID').fill('shop');
  await page.getByLabel('Grant').selectOption('jwt_bearer');
  await page.getByRole('button', {name: 'Save changes'}).click();
  await expect(page.getByLabel('Key that signs the JWT')).toBeFocused();
  await expectAccessible(page);
  await page.getByLabel('Authenticate with').selectOption('');
  await saveSettings(page);
});

test('batches are turned on, corrected and turned off', async ({page, node, guard}) => {
  guard.allowErrors('status of 400');
  const hook = await node.addWebhook();
  const stored = async () => (await node.get('/api/webhooks/' + hook)).batch;
  await page.goto(`/webhooks/${hook}/settings`);
  await openSection(page, 'Request');
  await page.getByLabel('Send events in batches').check();
  await page.getByRole('spinbutton', {name: 'Maximum wait'}).fill('0');
  await page.getByLabel('Maximum events').fill('1001');
  await page.getByRole('button', {name: 'Save changes'}).click();
  await expect(page.getByLabel('Maximum events')).toBeFocused();
  await page.getByLabel('Maximum events').fill('20');
  await saveSettings(page);
  await expect(page.getByText('Gets events in batches of up to 20')).toBeVisible();
  expect(await stored()).toEqual({max_events: 20, max_bytes: 102400, max_wait_ms: 0});

  await page.getByLabel('Envelope').fill('{"records":{items}}');
  await page.getByLabel('An item has succeeded if').fill('body[index].ok');
  await saveSettings(page);
  await expect.poll(stored).toMatchObject({body: '{"records":{items}}', item_success: 'body[index].ok'});

  await page.getByLabel('Send events in batches').uncheck();
  await saveSettings(page);
  expect(await stored()).toBeNull();
});

test('unsaved input survives a refusal, a pause and another page', async ({page, node, guard}) => {
  guard.allowErrors('status of 400');
  const hook = await node.addWebhook();
  await page.goto(`/webhooks/${hook}/settings`);
  await page.getByLabel('Description').fill('entered');
  await openSection(page, 'Delivery');
  await page.getByLabel('Rate limit').fill('-1');
  await page.getByRole('button', {name: 'Save changes'}).click();
  await expect(page.getByText('” must be').first()).toBeVisible();
  await page.getByRole('button', {name: 'Pause'}).click();
  await page.getByRole('button', {name: 'Resume'}).click();
  await expect(page.getByRole('button', {name: 'Pause'})).toBeVisible();
  await page.getByRole('link', {name: 'Attempts', exact: true}).click();
  await expectLive(page);
  await page.getByRole('link', {name: 'Settings', exact: true}).click();
  await expect(page.getByLabel('Description')).toHaveValue('entered');
  await openSection(page, 'Delivery');
  await expect(page.getByLabel('Rate limit')).toHaveValue('-1');
  await page.getByLabel('Rate limit').fill('50');
  await saveSettings(page);
  expect((await node.get('/api/webhooks/' + hook)).description).toBe('entered');
});

test('limits and a tested filter are saved, and removed again', async ({
  page,
  node,
  guard,
  expectMessage,
}) => {
  guard.allowErrors('status of 400');
  const hook = await addRedactingWebhook(node);
  await page.goto(`/webhooks/${hook}/settings`);
  await openSection(page, 'Delivery');
  await expect(page.getByLabel('order.created', {exact: true})).toBeChecked(); // order.* includes it
  await page.getByLabel('Rate limit').fill('50');
  await page.getByLabel('One event at a time').uncheck();
  await openSection(page, 'Events');
  await page.getByLabel('delivery.dead', {exact: true}).check();
  await page.getByLabel('Filter').fill('data.total >');
  await page.getByRole('button', {name: 'Test filter'}).click();
  await expect(page.getByRole('alert').first()).toBeVisible();
  await page.getByLabel('Filter').fill('data.total > 1');
  await page.getByRole('button', {name: 'Test filter'}).click();
  await expect(page.getByText('sample matches')).toBeVisible();
  await expectAccessible(page);
  await saveSettings(page);
  await expectMessage(/^Saved$/);
  expect(await node.get('/api/webhooks/' + hook)).toMatchObject({
    rate_limit: {per_second: 50},
    ordered: false,
    filter: 'data.total > 1',
    events: expect.arrayContaining(['delivery.dead']),
  });

  await openSection(page, 'Delivery');
  await page.getByLabel('Rate limit').fill('');
  await openSection(page, 'Events');
  await page.getByLabel('Filter').fill('');
  await page.getByLabel('delivery.dead', {exact: true}).uncheck();
  await saveSettings(page);
  expect(await node.get('/api/webhooks/' + hook)).toMatchObject({rate_limit: null, filter: null});
});

test('families, delays, plugin versions, signatures and TLS are saved', async ({page, node, guard}) => {
  guard.allowErrors('status of 400');
  for (const [i, name] of ['first', 'first', 'second'].entries()) {
    await node.must(201, 'POST', '/api/plugins?name=' + name, `export default e => e // ${i}`, {
      'Content-Type': 'text/javascript',
    });
  }
  const hook = await node.addWebhook({
    events: ['order.created'],
    retry: {max_delay_ms: 43_200_000},
    plugins: [{name: 'first', config: {a: 1}}, {name: 'second'}],
  });

  await page.goto(`/webhooks/${hook}/settings#events`);
  await page.getByLabel('All payment events').check();

  await openSection(page, 'Delivery');
  await expect(page.getByLabel('Maximum delay', {exact: true})).toHaveValue('12');
  await page.getByLabel('Maximum delay', {exact: true}).fill('1.5');

  await openSection(page, 'Plugins');
  await page.getByLabel('Plugin 1', {exact: true}).selectOption('first@1');
  await page.getByRole('button', {name: 'Move plugin 1 down'}).click();

  await openSection(page, 'Request');
  await page.getByLabel('CA certificates').fill('not PEM');

  await openSection(page, 'Signing');
  await page.getByLabel('Additional signature').selectOption('own');
  await page.getByLabel('Signature headers').fill('X-Shop-Hmac: {signature}');
  await page.getByLabel('Secret of this signature').fill('the secret of the old system');
  await page.getByRole('button', {name: 'Save changes'}).click();
  await expect(page.getByLabel('CA certificates')).toBeFocused();
  await page.getByLabel('CA certificates').fill(rootCertificates[0]);
  await saveSettings(page);

  expect(await node.get('/api/webhooks/' + hook)).toMatchObject({
    events: ['order.created', 'payment.*'],
    retry: {max_delay_ms: 5_400_000},
    plugins: [{name: 'second'}, {name: 'first@1', config: {a: 1}}],
    signature: {headers: {'X-Shop-Hmac': '{signature}'}, secret: '***'},
    tls: {ca: expect.stringContaining('BEGIN CERTIFICATE')},
  });
});

test('deleting a webhook or a tenant counts the waiting deliveries', async ({page, node}) => {
  await node.must(201, 'POST', '/api/tenants', {name: 'shop'});
  await node.must(201, 'POST', '/api/webhooks?tenant=shop', {
    name: 'ERP',
    url: 'http://127.0.0.1:1/',
    events: ['*'],
    paused: true,
  });
  const [{id}] = await node.get('/api/webhooks?tenant=shop');
  await page.goto(`/webhooks/${id}/settings?tenant=shop#delete`);
  await node.must(202, 'POST', '/api/events?tenant=shop', {event: 'order.created', data: {}});
  await page.getByRole('button', {name: 'Delete webhook'}).click();
  await expect(page.getByRole('dialog')).toContainText('skips 1 waiting delivery');

  await page.goto('/webhooks/tenants');
  await page.getByRole('row', {name: 'shop'}).getByRole('button', {name: 'Delete'}).click();
  await expect(page.getByRole('dialog')).toContainText('skips 1 waiting delivery');
});

test('an incomplete number removes no limit, and a reload asks first', async ({page, node, guard}) => {
  const hook = await node.addWebhook({rate_limit: {per_second: 5}});
  const changes = recordChanges(page);
  const limit = page.getByLabel('Rate limit (requests per second)');
  await page.goto(`/webhooks/${hook}/settings`);
  await openSection(page, 'Delivery');
  await limit.press('End');
  await limit.press('-');

  await openSection(page, 'General');
  await page.getByRole('button', {name: 'Save changes'}).click();
  await expect(limit).toBeFocused();
  expect(changes).toEqual([]);

  const dialogs = guard.dismissDialogs();
  await page.evaluate(() => location.reload());
  await expect.poll(() => dialogs).toEqual(['beforeunload']);
});
