// Tenants in addresses, their pages, customers, and the role support.
import {expectAccessible} from './fixtures/axe.js';
import {confirmResend, expectNoDialog, fillNewWebhook, saveSettings, signIn} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

const admin = {name: 'Me', role: 'admin'};

test.beforeEach(({guard}) => guard.allowErrors('status of 401'));

test('an admin creates a tenant, changes its settings and deletes it', async ({page, node, guard}) => {
  guard.allowErrors('status of 400', 'status of 404');
  await page.goto('/webhooks/tenants');
  await page.getByRole('button', {name: 'Create Tenant'}).click();
  await page.getByLabel('Name').fill('blue');
  await page.keyboard.press('Enter');
  await page.getByLabel('Tenant', {exact: true}).selectOption('blue');
  await expect(page).toHaveURL('/webhooks/tenants?tenant=blue');

  await page.getByRole('link', {name: 'Tenant settings'}).click();
  await page.getByLabel('Name').fill('Blue Shop');
  await page.getByLabel('Color').fill('blue');
  await page.getByLabel('Rate limit').fill('5');
  await page.getByLabel('Use a schedule of this tenant').check();
  await page.getByLabel('Maximum attempts').fill('7');
  await page.getByRole('button', {name: 'Save changes'}).click();
  await expect(page.getByLabel('Color')).toHaveAccessibleDescription(/#rrggbb/);
  await page.getByLabel('Color').fill('#0055cc');
  await node.must(200, 'PATCH', '/api/settings?tenant=blue', {user_agent: 'Meanwhile'});
  await saveSettings(page);
  expect(await node.get('/api/settings?tenant=blue')).toMatchObject({
    portal: {name: 'Blue Shop', color: '#0055cc'},
    customers: {rate_limit: {per_second: 5}},
    max_retries: 7,
    user_agent: 'Meanwhile',
  });
  await page.getByLabel('Use a schedule of this tenant').uncheck();
  await saveSettings(page);
  expect(await node.get('/api/settings?tenant=blue')).toMatchObject({max_retries: null, retry: null});

  await page.getByRole('link', {name: 'Tenants'}).click();
  await page.getByLabel('Search tenants').fill('LU');
  await expect(page.getByRole('row')).toHaveText([/Tenant/, /blue/]);
  await page.getByRole('button', {name: 'Delete'}).click();
  await page.getByLabel('Type the name').fill('blue');
  await page.getByRole('button', {name: 'Delete tenant'}).click();
  await expect(page).toHaveURL('/webhooks/tenants');
  await page.goto('/webhooks?tenant=blue');
  await expect(page.getByRole('heading', {name: 'Tenant not found'})).toBeVisible();
});

test('a link opens its own tenant, or says that the key belongs to another', async ({page, node, guard}) => {
  guard.allowErrors('status of 404');
  const ofDefault = '/webhooks/' + (await node.addWebhook({name: 'Of default'}));
  for (const name of ['blue', 'green']) await node.must(201, 'POST', '/api/tenants', {name});
  const webhook = {name: 'Of blue', url: 'https://a.example/', events: ['*']};
  const {id} = (await node.must(201, 'POST', '/api/webhooks?tenant=blue', webhook)).data;
  const ofBlue = `/webhooks/${id}?tenant=blue`;
  await page.goto('/webhooks/events?tenant=blue');
  await expect(page.locator('pre')).toContainText('Edgerelay-Tenant: blue');
  await page.getByRole('navigation').getByRole('link', {name: 'Webhooks'}).click();
  await expect(page.getByRole('link', {name: 'Of blue'})).toHaveAttribute('href', ofBlue);
  await page.goto(ofDefault);
  await expect(page.getByRole('heading', {name: 'Of default'})).toBeVisible();

  await node.addKey(admin);
  await page.goto(ofBlue);
  await signIn(page, await node.addKey({name: 'Green', role: 'read', tenant: 'green'}));
  await expect(
    page.getByText('The link is for the tenant blue, and your key belongs to green'),
  ).toBeVisible();
  await expectAccessible(page);
  await page.goto(ofDefault);
  await expect(page.getByText('Your key belongs to the tenant green')).toBeVisible();
  await expect(page).toHaveURL(ofDefault + '?tenant=green');
});

test('a bookmark opens the view with its tenant and status', async ({page, node}) => {
  await node.must(201, 'POST', '/api/tenants', {name: 'blue'});

  const [request] = await Promise.all([
    page.waitForRequest(/\/api\/events\?/),
    page.goto('/webhooks/events?status=failed&tenant=blue'),
  ]);
  await expect(page.getByLabel('Delivery status')).toHaveValue('failed');

  expect(request.url()).toContain('summary=failed');
  expect(request.headers()['edgerelay-tenant']).toBe('blue');
});

test('a customer is found, with its webhooks, events and portal links', async ({page, node}) => {
  await node.addWebhook({name: 'Own'});
  await page.goto('/webhooks/customers/cus_3');
  await page.getByRole('link', {name: 'Create Webhook'}).click();
  await fillNewWebhook(page, 'Theirs', 'https://a.example/');
  await page.getByRole('button', {name: 'Create Webhook'}).click();
  await page.getByRole('link', {name: 'I have saved the secret'}).click();
  await page.getByRole('navigation', {name: 'Main'}).getByRole('link', {name: 'Webhooks'}).click();
  await page.getByLabel('Search webhooks').fill('cus_3');
  await expect(page.getByRole('row')).toHaveText([/Customer/, /Theirs.*cus_3/s]);

  await node.addKey(admin);
  await page.goto('/webhooks/search?text=cus_3');
  await signIn(page, node.key);
  await page.getByRole('link', {name: 'cus_3 1 webhook'}).click();
  await expect(page.getByRole('link', {name: 'Theirs'})).toBeVisible();
  await page.getByRole('button', {name: 'Create Portal Link'}).click();
  await page.getByRole('dialog').getByRole('button', {name: 'Create Portal Link'}).click();
  await expect(page.getByRole('dialog')).toContainText('/portal/default#erk_');
  await page.getByRole('button', {name: 'I have saved it'}).click();
  await expectNoDialog(page);
  await page.getByRole('button', {name: 'Revoke'}).click();
  await expect(page.getByText('No link is valid')).toBeVisible();

  await page.getByRole('link', {name: 'View events'}).click();
  await expect(page.getByText('No events match')).toBeVisible();
  for (const customer of ['cus_4', 'cus_3'])
    await node.must(202, 'POST', '/api/events', {event: 'product.created', data: {of: customer}, customer});
  await expect(page.getByRole('row')).toHaveText([/Event/, /cus_3/]);
});

test('a support key gets the buttons that replay, and no others', async ({page, node, receiver}) => {
  receiver.respond = () => ({status: 422});
  const hook = await node.addWebhook({url: receiver.url, max_retries: 1});
  const event = await node.publish();
  await node.waitForFailures(hook, 1);
  await node.addKey(admin);
  await page.goto('/webhooks/events/' + event);
  await signIn(page, await node.addKey({name: 'Help desk', role: 'support'}));
  await expect(page.getByRole('button', {name: 'Resend'})).toBeVisible();
  await page.goto(`/webhooks/${hook}/failures`);
  await page.getByRole('button', {name: 'Resend all'}).click();
  await confirmResend(page, '1 event');
  await node.waitForAttempts(hook, 2);
  await expect(page.getByRole('button', {name: /Send Test|Pause|Switch/})).toHaveCount(0);
  await page.getByRole('link', {name: 'Tenant settings'}).click();
  await expect(page.getByLabel('User-Agent')).toBeDisabled();
  await page.goto('/webhooks/tenants');
  await expect(page.getByRole('main')).toHaveText(/^Tenants\s*This page needs a key with the role Admin\.$/);
});
