// Single sign-on at a real OpenID provider.
import {execFile} from 'node:child_process';
import {writeFileSync} from 'node:fs';
import {program} from './fixtures/paths.js';
import {startNginx} from './fixtures/nginx.js';
import {clientSecret, logIn, newKey, OpenIDProvider} from './fixtures/openid.js';
import {fillNewWebhook, signIn} from './fixtures/page.js';
import {freeAddresses} from './fixtures/server.js';
import {expect, test as base} from './fixtures/test.js';

const adminKey = '0123456789abcdef-key';
const startPath = '/webhooks/session/oidc';

/** @type {ReturnType<typeof base.extend<{proxyPath: string, url: string, provider: OpenIDProvider}>>} */
const test = base.extend({
  proxyPath: ['', {option: true}],
  url: async ({proxyPath}, use) => use('http://' + (await freeAddresses(1))[0] + proxyPath),
  provider: async ({url}, use) => {
    const provider = new OpenIDProvider();
    const many = Array.from({length: 500}, (_, i) => String(i).padStart(36, '0'));
    provider.groups = {ada: 'platform', bob: [...many, 'cn=Büro,ou=EU', '/us/sales'], eve: ['guests']};
    await provider.start(url + startPath + '/callback');
    await use(provider);
    provider.close();
  },
  nodeFlags: async ({url, proxyPath, provider}, use, testInfo) => {
    writeFileSync(testInfo.outputPath('admin.key'), adminKey);
    writeFileSync(testInfo.outputPath('oidc.secret'), clientSecret + '\r\n');
    await use({
      'http-addr': proxyPath ? '127.0.0.1:0' : new URL(url).host,
      'public-url': url,
      'admin-key-file': testInfo.outputPath('admin.key'),
      'allow-destinations': '127.0.0.1',
      'allow-customer-destinations': '127.0.0.1',
      'oidc-issuer': provider.issuer + '/',
      'oidc-client-id': 'edgerelay',
      'oidc-client-secret-file': testInfo.outputPath('oidc.secret'),
      'oidc-roles': 'admin=platform,manage:eu=cn=Büro\\,ou=EU,read:us=/us/sales',
    });
  },
  page: async ({page, node, url, proxyPath, provider, guard}, use) => {
    node.key = adminKey;
    guard.allowOrigin(new URL(url).origin);
    guard.allowOrigin(provider.issuer);
    guard.allowErrors('status of 401');
    const stopNginx = proxyPath ? await startNginx(url, node.url, {}) : undefined;
    await use(page);
    await stopNginx?.();
    expect(node.log).not.toContain(clientSecret);
  },
});

const start = page => page.getByRole('link', {name: 'Continue with single sign-on'}).click();
const signOut = page => page.getByRole('button', {name: 'Sign out'}).click();
const lastRecord = async node => JSON.stringify((await node.get('/api/audit'))[0]);
const follow = async (request, url) => (await request.get(url, {maxRedirects: 0})).headers().location;

// nextCallback starts a sign-in for someone who is signed in at the provider, and stops before its last step.
const nextCallback = async ({request}, url) =>
  new URL(await follow(request, await follow(request, url + startPath)));

for (const [name, proxyPath] of Object.entries({directly: '', 'behind nginx': '/tools/hooks'})) {
  test.describe(name, () => {
    test.use({proxyPath});

    test('a person signs in, makes a change and signs out', async ({page, node, url, receiver}) => {
      const address = url + '/webhooks/create?a=%C3%BC%26#b';
      await page.goto(address);
      await start(page);
      await logIn(page, 'ada');
      await expect(page.getByText('Signed in as ada@shop.example admin')).toBeVisible();
      await expect(page).toHaveURL(address);

      await fillNewWebhook(page, 'Orders', receiver.url);
      await page.getByRole('button', {name: 'Create Webhook'}).click();
      await page.getByRole('link', {name: 'I have saved the secret'}).click();

      const cookies = await page.context().cookies();
      await signOut(page);
      await expect(page.getByRole('heading', {name: 'Sign in'})).toBeVisible();
      await page.context().addCookies(cookies);
      expect((await page.request.get(url + '/api/keys')).status()).toBe(401);

      const ada = {actor: expect.stringMatching(/^person_/), actor_name: 'ada@shop.example'};
      const actions = ['session.sign_out', 'webhook.create', 'session.sign_in'];
      expect(await node.get('/api/audit')).toMatchObject(actions.map(action => ({action, ...ada})));
    });
  });
}

test('the checklist for going live waits for a person to sign in', async ({page, url}) => {
  const args = ['doctor', '--going-live', '--server', url, '--api-key', adminKey];
  const report = () => new Promise(done => execFile(program, args, (_, stdout) => done(stdout)));
  expect(await report()).toMatch(/failed +sign-in/);

  await page.goto(startPath);
  await logIn(page, 'ada');
  await expect(page.getByText('Signed in as')).toBeVisible();
  expect(await report()).toMatch(/ok +sign-in/);
});

test('groups decide the role in each tenant', async ({page, node}) => {
  for (const name of ['eu', 'us', 'asia']) await node.must(201, 'POST', '/api/tenants', {name});
  await page.goto('/webhooks?tenant=us');
  await start(page);
  await logIn(page, 'eve');
  await expect(page.getByRole('alert')).toContainText('Your account has no access');
  expect(await lastRecord(node)).toMatch(/person_.*guests/);

  await page.getByRole('link', {name: 'Use another account'}).click();
  await logIn(page, 'bob');
  await expect(page.getByText('bob@shop.example read')).toBeVisible();
  await expect(page.locator('#tenant option')).toHaveText(['eu', 'us']);
  await page.locator('#tenant').selectOption('eu');
  await expect(page.getByText('bob@shop.example manage')).toBeVisible();

  await page.goto('/webhooks?tenant=asia');
  await expect(page.getByText('your groups have no role')).toBeVisible();
  expect((await page.request.get('/api/webhooks?tenant=asia')).status()).toBe(403);
  expect(await (await page.request.get('/api/keys')).text()).toContain('your groups have the role manage');
});

test('a person revokes the last admin key', async ({page, node}) => {
  await node.must(201, 'POST', '/api/keys', {name: 'leaked', role: 'admin'});
  const [{id}] = await node.get('/api/keys');
  await page.goto(startPath);
  await logIn(page, 'ada');
  await expect(page.getByText('ada@shop.example admin')).toBeVisible();

  const {data} = await (await page.request.get('/webhooks/session')).json();
  await expect(
    await page.request.delete('/api/keys/' + id, {headers: {'X-CSRF-Token': data.token}}),
  ).toBeOK();
});

test('a damaged portal link does not get the rights of a session', async ({page}) => {
  await expect(await page.request.post('/webhooks/session', {data: {key: adminKey}})).toBeOK();
  const headers = {'Edgerelay-Portal-Key': 'damaged'};
  expect((await page.request.get('/api/webhooks', {headers})).status()).toBe(401);
});

test('wrong responses of the provider are refused', async ({page, request, node, url, provider}) => {
  await page.goto(startPath + '?page=' + provider.issuer);
  await logIn(page, 'ada');
  await expect(page).toHaveURL(url + '/webhooks/overview');

  const expectRefusal = async (callback, reason, browser = page.request) => {
    const headers = (await browser.get(callback.href, {maxRedirects: 0})).headers();
    expect(headers['set-cookie'], reason).toBeUndefined();
    expect(await lastRecord(node)).toContain(reason);
  };
  for (const [reason, changes] of Object.entries({
    'different provider': {claims: {iss: provider.issuer + '/other'}},
    'expected audience': {claims: {aud: 'other'}},
    'another client': {claims: {aud: ['edgerelay', 'other'], azp: 'other'}},
    'its nonce': {claims: {nonce: 'other'}},
    'token is expired': {claims: {exp: Math.floor(Date.now() / 1000) - 60}},
    'another sign-in': {claims: {nonce: undefined}},
    'another subject': {claims: {sub: 'eve'}},
    'verify signature': {key: newKey()},
  })) {
    provider.changes = changes;
    await expectRefusal(await nextCallback(page, url), reason);
  }

  provider.changes = {claims: {groups: ['platform']}};
  provider.groups.ada = [];
  const first = await nextCallback(page, url);
  for (const [name, value, reason] of [
    ['state', 'other', 'state is wrong'],
    ['state', first.searchParams.get('state'), 'refused the code'], // it has another PKCE verifier
    ['iss', url, 'another issuer'],
    ['error', 'access_denied', 'access_denied'],
  ]) {
    const callback = await nextCallback(page, url);
    callback.searchParams.set(name, value);
    await expectRefusal(callback, reason);
  }
  await follow(request, startPath);
  await expectRefusal(first, 'another browser', request);

  await test.step('the earliest of several sign-ins works once, with the groups of its ID token', async () => {
    expect(await follow(page.request, first + '&session_state=')).toBe(url + '/webhooks/overview');
    await expectRefusal(first, 'refused the code');
  });
});

test('a sign-in ends on another node than it began', async ({page, url, nodeFlags, startNode}) => {
  await page.goto(startPath);
  await logIn(page, 'ada');
  await signOut(page);

  const addresses = await freeAddresses(3);
  const flags = {
    ...nodeFlags,
    'http-addr': '127.0.0.1:0',
    join: addresses.join(),
    'bootstrap-expect': '3',
  };
  const nodes = await Promise.all(addresses.map(address => startNode({...flags, 'cluster-addr': address})));
  const callback = await nextCallback(page, nodes[0].url);
  await follow(page.request, callback.href.replace(url, nodes[1].url));
  await expect(await page.request.get(nodes[2].url + '/webhooks/session')).toBeOK();
});

test('the admin key works while the provider is down', async ({page, context, node, provider, receiver}) => {
  provider.isDown = true;
  await node.kill();
  await node.start();
  await page.goto('/webhooks/create');
  await start(page);
  await expect(page.getByRole('alert')).toContainText('Single sign-on is unavailable');
  await page.getByText('Use an API key', {exact: true}).click();
  await signIn(page, adminKey);
  await fillNewWebhook(page, 'Orders', receiver.url);

  await test.step('the provider is back, and a form survives the next sign-in', async () => {
    provider.isDown = false;
    await context.clearCookies();
    await page.getByRole('button', {name: 'Create Webhook'}).dispatchEvent('click');
    const [tab] = await Promise.all([context.waitForEvent('page'), start(page)]);
    await logIn(tab, 'ada');
    await expect(tab.getByText('ada@shop.example')).toBeVisible();

    await page.evaluate(() => dispatchEvent(new Event('focus')));
    await page.getByRole('button', {name: 'Create Webhook'}).click();
    await expect(page.getByRole('link', {name: 'I have saved the secret'})).toBeVisible();
  });
});
