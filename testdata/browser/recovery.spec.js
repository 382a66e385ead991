// Pages refresh themselves, and recover without a click after the node was unreachable.
import {expectAccessible} from './fixtures/axe.js';
import {expectUsableAtBothSizes, screenshots, signIn} from './fixtures/page.js';
import {freeAddresses} from './fixtures/server.js';
import {expect, test} from './fixtures/test.js';

test.beforeEach(({guard}) => guard.allowErrors('ERR_FAILED'));

test('a page that is opened while the node is unreachable loads by itself later', async ({page}) => {
  const link = name => page.getByRole('navigation', {name: 'Main'}).getByRole('link', {name, exact: true});
  const expectOpened = async name => {
    await expect(page.getByRole('heading', {name, exact: true})).toBeVisible();
    await expect(page).toHaveTitle(name + ' · edgerelay');
    await expect(page.getByRole('main', {name, exact: true})).toBeFocused();
  };
  await page.goto('/webhooks');
  await expect(page.getByRole('heading', {name: 'Webhooks', exact: true})).toBeVisible();

  await test.step('the data of the page is unreachable', async () => {
    await page.route('/api/plugins*', route => route.abort());
    await link('Plugins').click();
    await expect(page.getByRole('alert')).toContainText('Can’t reach the server');
    await expectAccessible(page);
    await page.unrouteAll();
    await expect(page.getByText('No plugins yet')).toBeVisible();
    await expectOpened('Plugins');
  });

  await test.step('the script of the page is unreachable too', async () => {
    await page.route('/**', route => route.abort());
    await link('Event types').click();
    await expect(page.getByRole('alert').getByText('The node may be restarting')).toBeVisible();
    await page.unrouteAll();
    await expect(page.getByRole('button', {name: 'order.created', exact: true})).toBeVisible();
    await expectOpened('Event types');
  });

  await page.goBack();
  await expectOpened('Plugins');
  await page.goForward();
  await expectOpened('Event types');
});

test('an open page refreshes itself, and shows local time', async ({page, node}) => {
  const hook = await node.addWebhook();
  await page.goto('/webhooks/' + hook);
  await expect(page.getByText('Active', {exact: true})).toBeVisible();
  const reason = 'Nothing arrived since 2026-01-02T03:04:05Z';
  const onHold = {state: {name: 'on_hold', summary: 'failing', severity: 'problem', reason}};
  const data = {...(await node.get('/api/webhooks/' + hook)), ...onHold};
  await page.route('/api/webhooks/' + hook, route => route.fulfill({json: {success: true, data}}));
  await expect(page.getByText('Failing', {exact: true})).toBeVisible();
  await expect(page.locator('.note', {hasText: /since 2 Jan.*04:04:05/})).toBeVisible();
});

test('an open page keeps its data and warns while the node is unreachable', async ({page}) => {
  await page.goto('/webhooks/cluster');
  await expect(page.getByRole('heading', {name: 'Partitions'})).toBeVisible();
  await page.route('/api/cluster', route => route.abort());
  await expect(page.getByRole('alert')).toContainText(/Can’t reach the server.* the state of .*\d:\d\d/);
  await expect(page.getByRole('heading', {name: 'Partitions'})).toBeVisible();
  await page.unrouteAll();
  await expect(page.getByRole('alert')).toHaveCount(0);
});

const lostNotice = page => page.locator('.note', {hasText: 'The connection to the server is lost'});

test('the admin UI and the portal say that their node is dead, until it is back', async ({
  page,
  context,
  startNode,
  guard,
}) => {
  const [address] = await freeAddresses(1);
  const node = await startNode({'http-addr': address});
  guard.allowOrigin(node.url);
  guard.allowErrors('net::ERR_', 'status of 401', 'status of 503');
  await node.addKey({name: 'Me', role: 'admin'});
  await node.addWebhook({customer: 'green'});

  const portal = await context.newPage();
  await portal.goto((await node.must(201, 'POST', '/api/portal-links', {customer: 'green'})).data.url);
  await page.goto(node.url + '/webhooks');
  await signIn(page, node.key);
  for (const one of [page, portal]) await expect(one.getByText('Active', {exact: true}).last()).toBeVisible();

  await node.kill();
  for (const one of [page, portal]) {
    await expect(lostNotice(one)).toContainText(/last answered on .*\d:\d\d:\d\d, .* at least \d.* old/);
    await expect(one.locator('main > .page')).toHaveCSS('filter', 'grayscale(1)');
    await expect(one.getByRole('alert')).toHaveCount(0);
  }
  await expectUsableAtBothSizes(page, 'connection-lost');
  await screenshots(portal, 'portal-connection-lost');

  await node.start();
  for (const one of [page, portal]) await expect(lostNotice(one)).toHaveCount(0);
});

test('the cluster page says that its node hangs', {tag: '@slow'}, async ({page, node}) => {
  await page.goto('/webhooks/cluster');
  await expect(page.getByRole('heading', {name: 'Partitions'})).toBeVisible();

  node.process.kill('SIGSTOP');
  await expect(lostNotice(page)).toBeVisible({timeout: 20_000});
  await screenshots(page, 'cluster-connection-lost');

  node.process.kill('SIGCONT');
  await expect(lostNotice(page)).toHaveCount(0);
});
