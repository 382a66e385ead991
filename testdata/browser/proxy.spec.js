// The admin UI, the portal and the manual on a path behind nginx.
import {login, proxyAddress, startNginx} from './fixtures/nginx.js';
import {expectLive, fillNewWebhook, screenshots, signIn} from './fixtures/page.js';
import {freeAddresses} from './fixtures/server.js';
import {expect, test as base} from './fixtures/test.js';

/**
 * @typedef {{path: string, removesPath?: boolean, hasPassword?: boolean}} Setup
 * @type {ReturnType<typeof base.extend<{setup: Setup, url: string}>>}
 */
const test = base.extend({
  setup: [{path: '/tools/hooks'}, {option: true}],
  nodeFlags: async ({setup}, use) => {
    const [address] = await freeAddresses(1);
    const url = 'http://' + address + setup.path;
    await use({
      'public-url': url,
      'trusted-proxies': proxyAddress,
      'allow-destinations': '127.0.0.1',
      'allow-customer-destinations': '127.0.0.1',
    });
  },
  url: async ({setup, node, nodeFlags: {'public-url': url}, guard}, use) => {
    await node.addKey({name: 'Me', role: 'admin'});
    guard.allowOrigin(new URL(url).origin);
    guard.allowErrors('status of 401', 'status of 403');
    const stop = await startNginx(url, node.url, setup);
    await use(url);
    await stop();
  },
});

for (const [name, setup] of Object.entries({
  'as in the manual': {path: '/tools/hooks'},
  'with a password, removing the path /webhooks': {path: '/webhooks', removesPath: true, hasPassword: true},
})) {
  test.describe('nginx ' + name, () => {
    test.use({setup});

    test('the portal works', async ({page, node, url}) => {
      await node.addWebhook({name: 'Orders', events: ['order.*'], customer: 'green'});
      const link = (await node.must(201, 'POST', '/api/portal-links', {customer: 'green'})).data.url;
      await page.goto(url.replace('//', `//${login}@`) + '/healthz');
      await page.goto(link);
      await page.getByRole('link', {name: 'Orders'}).click();
      await page.getByRole('button', {name: 'Pause', exact: true}).click();
      await expect(page.getByRole('button', {name: 'Resume', exact: true})).toBeVisible();
    });

    test('the admin UI and the manual work', async ({page, node, url, receiver}) => {
      const open = name => page.getByRole('link', {name, exact: true}).first().click();
      // The browser gets the password once, as from a user. With httpCredentials, it could ask again unnoticed.
      await page.goto(url.replace('//', `//${login}@`) + '/healthz');
      await page.goto(url);
      await signIn(page, node.key);
      await expect(page).toHaveURL(url + '/webhooks/overview');
      expect(await page.context().cookies()).toMatchObject([{path: setup.path + '/'}]);

      await open('Webhooks');
      await open('Create Webhook');
      await fillNewWebhook(page, 'Orders', receiver.url);
      await page.getByRole('button', {name: 'Create Webhook'}).click();
      await open('I have saved the secret');
      expect((await node.get('/api/audit'))[0]).toMatchObject({
        action: 'webhook.create',
        address: '127.0.0.1',
      });

      await open('Events');
      await expect(page.getByText(`curl -X POST ${url}/api/events`)).toBeVisible();
      await node.publish();
      await expectLive(page);
      await node.publish('order.updated');
      await expect(page.getByRole('row', {name: /order.updated/})).toBeVisible();

      await open('Webhooks');
      await page.getByRole('main').getByRole('searchbox').fill('Ord');
      await expect(page).toHaveURL(url + '/webhooks?q=Ord');
      await page.reload();
      await expect(page.getByRole('link', {name: 'Orders'})).toBeVisible();

      await open('Manual');
      await page.getByRole('searchbox', {name: 'Search the manual'}).fill('nginx');
      await page.keyboard.press('Enter');
      await open('nginx');
      await expect(page).toHaveURL(url + '/docs/going-live#nginx');
      await open('API reference');
      await expect(page.getByText(`curl ${url}/api/webhooks`).first()).toBeAttached();
      for (const name of ['How to verify a signature', '/docs/receiving']) {
        await expect(page.getByRole('link', {name})).toHaveJSProperty('href', url + '/docs/receiving');
      }
      await screenshots(page, 'api-reference');

      await test.step('the node can be opened directly', async () => {
        await page.goto(node.url + '/webhooks/keys');
        await expect(page.getByRole('heading', {name: 'API keys'})).toBeVisible();
        await page.getByRole('button', {name: 'Sign out'}).click();
        await expect.poll(() => page.context().cookies()).toEqual([]);
      });
    });
  });
}

test('the portal works in a frame on a subdomain', async ({page, node, url, receiver, guard}) => {
  node.url = url; // the test's own requests pass nginx too
  const customer = 'cus_green';
  const site = 'http://green.teahouse.localhost:' + receiver.port;
  guard.allowOrigin(site);
  await node.must(200, 'PATCH', '/api/settings', {portal: {origins: [site.replace('green', '*')]}});
  const link = (await node.must(201, 'POST', '/api/portal-links', {customer})).data.url;
  const body = `<iframe src="${link}" width="1200" height="800"></iframe>`;
  receiver.respond = () => ({status: 200, body, headers: {'Content-Type': 'text/html'}});

  await page.goto(site);
  const portal = page.frameLocator('iframe');
  await portal.getByRole('link', {name: 'Create Webhook'}).click();
  await fillNewWebhook(portal, 'Orders', receiver.url);
  await portal.getByRole('button', {name: 'Create Webhook'}).click();
  const event = {event: 'order.created', customer, data: {text: 'a'.repeat(90_000)}};
  await node.must(202, 'POST', '/api/events/batch', Array(15).fill(event)); // more than nginx takes by default
  await portal.getByRole('link', {name: 'I have saved the secret'}).click();
  await portal
    .getByRole('row', {name: /order.created/})
    .first()
    .getByRole('button')
    .click();
  await expect(portal.getByRole('dialog')).toBeVisible();
  expect(page.frames()[1].url()).toContain(url + '/portal/default/');
});
