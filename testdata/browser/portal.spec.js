// The customer portal, in a frame of a company's page and in a window of its own.
import {readFileSync} from 'node:fs';
import {sampleReceivers} from '../../relay/ui/assets/pages/create-webhook/sample-receivers.js';
import {expectAccessibleInBothThemes} from './fixtures/axe.js';
import {
  desktop,
  expectLoaded,
  expectNoDialog,
  expectNoSidewaysScrolling,
  expectUsableAtBothSizes,
  fillNewWebhook,
  openSection,
  phone,
  screenshots,
} from './fixtures/page.js';
import {startServer} from './fixtures/server.js';
import {expect, test} from './fixtures/test.js';

const customer = 'cus_green';
const databaseDown = {status: 500, body: '{"error":"the database is down"}'};
const companyPage = readFileSync(new URL('fixtures/company.html', import.meta.url), 'utf8');

/** @type {import('./fixtures/server.js').Server} */
let company;
/** @type {import('@playwright/test').FrameLocator} */
let portal;
let site;

const newLink = async node => (await node.must(201, 'POST', '/api/portal-links', {customer})).data.url;
const publishOrder = node =>
  node.must(202, 'POST', '/api/events', {event: 'order.created', customer, data: {order_id: 'ord_4711'}});

/** Creates a webhook with the key of a portal link, as the customer would, and returns its ID. */
async function addOwnWebhook(node, receiver) {
  const headers = {Authorization: 'Bearer ' + (await newLink(node)).split('#')[1]};
  const webhook = {name: 'Orders', url: receiver.url, events: ['order.*']};
  return (await node.must(201, 'POST', '/api/webhooks', webhook, headers)).data.id;
}

/** Allows the logo, which the portal shows only in a window of its own. */
async function serveLogo(page, guard) {
  guard.allowOrigin('https://logo.example');
  const logo =
    '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 2 2"><circle cx="1" cy="1" r="1"/></svg>';
  await page.route('https://logo.example/**', route =>
    route.fulfill({contentType: 'image/svg+xml', body: logo}),
  );
}

test.use({nodeFlags: {'allow-destinations': '127.0.0.0/8', 'allow-customer-destinations': '127.0.0.0/8'}});

test.beforeEach(async ({page, node, guard}) => {
  company = await startServer();
  company.respond = async ({path}) => {
    if (path === '/orders') return void (await publishOrder(node));
    const body = companyPage.replace('{{customer}}', customer).replace('{{portal}}', await newLink(node));
    return {status: 200, body, headers: {'Content-Type': 'text/html'}};
  };
  site = 'http://localhost:' + company.port; // another site than the node, so the frame gets no SameSite cookies
  portal = page.frameLocator('iframe');
  guard.allowOrigin(site);

  await node.addKey({name: 'Me', role: 'admin'});
  for (const owner of [null, 'cus_blue']) {
    await node.addWebhook({name: 'Hidden', events: ['product.*'], customer: owner});
  }
  await node.must(200, 'PATCH', '/api/settings', {
    max_retries: 1,
    header_prefix: 'X-Teahouse-',
    portal: {name: 'Teahouse', logo: 'https://logo.example/tea.svg', color: '#e5b800', origins: [site]},
  });
  node.key = await node.addKey({name: 'Shop', role: 'manage', tenant: 'default'});
});

test.afterEach(() => company.close());

test(
  'a customer creates, breaks and repairs a webhook',
  {tag: '@screenshots'},
  async ({page, node, receiver}) => {
    await test.step('the customer creates a webhook', async () => {
      await page.goto(site);
      await expect(portal.getByText('No webhooks yet')).toBeVisible();
      await portal.getByRole('link', {name: 'Create Webhook'}).click();
      await fillNewWebhook(portal, 'Orders', receiver.url);
      await portal.getByRole('button', {name: 'Create Webhook'}).click();
      await expect(portal.locator('[data-secret]')).toContainText('whsec_');
      const secret = await portal.locator('[data-secret]').textContent();
      await expect(portal.getByText(`export WEBHOOK_SECRET='${secret}'`)).toBeVisible();
      await portal.getByRole('link', {name: 'I have saved the secret'}).click();
      await expect(portal.getByText('No attempts yet')).toBeVisible();
    });

    await test.step('a failed attempt shows the response', async () => {
      const [webhook] = await node.get('/api/webhooks');
      expect(webhook).toMatchObject({auto_replay: true, ordered: true});
      await node.must(200, 'PATCH', '/api/webhooks/' + webhook.id, {auto_replay: false});

      receiver.respond = () => databaseDown;
      await page.getByRole('button', {name: 'Place an order'}).click();
      const failed = portal.getByRole('row', {name: /Failed.*order.created/});
      await failed.getByRole('button').click();
      await expect(portal.getByRole('dialog').getByText('the database is down').first()).toBeVisible();
      await screenshots(page, 'portal-frame');
      await portal.getByRole('button', {name: 'Close'}).click();
      await expectNoDialog(portal);
    });

    await test.step('after a repair, the customer tests the webhook and resends the delivery', async () => {
      receiver.respond = () => {};
      await portal.getByRole('button', {name: 'Send Test'}).click();
      await expect(portal.locator('[data-result=succeeded]')).toBeVisible();
      await portal.getByRole('link', {name: /Failed deliveries/}).click();
      await portal.getByRole('button', {name: 'Turn on'}).click();
      await expect(portal.getByRole('button', {name: 'Turn on'})).toHaveCount(0);
      await portal.getByRole('button', {name: 'Resend', exact: true}).click();
      await expect(portal.getByText('No failed deliveries')).toBeVisible();
      await portal.getByRole('link', {name: 'Attempts'}).click();
      await expect(portal.getByRole('row', {name: /Delivered.*order.created.*resent/})).toBeVisible();
    });

    await test.step('the statistics count the event, and not the test', async () => {
      await portal.getByRole('link', {name: 'Statistics'}).click();
      await expect(portal.locator('.card', {hasText: 'success rate'})).toContainText('100');
      await expect(portal.locator('.card', {hasText: 'delivery'}).locator('b')).toHaveText('1');
      await expect(portal.locator('main')).not.toContainText('/api/events');
    });

    await test.step("the help has the verification code, and the platform's retries and headers", async () => {
      await portal.getByRole('link', {name: 'Help'}).click();
      await expect(portal.getByText('X-Teahouse-Test')).toBeVisible();
      await expect(portal.getByText(/By default, a delivery gets (1|one) attempt/)).toBeVisible();
      for (const {title, program, install, run} of Object.values(sampleReceivers)) {
        await portal.getByRole('tab', {name: title}).click();
        const commands = [install, "export WEBHOOK_SECRET='whsec_…'", run].join('\n');
        await expect.poll(() => portal.locator('pre').allTextContents()).toEqual([program, commands]);
      }
    });
  },
);

test('a customer changes and deletes a webhook', async ({page, node, receiver, guard, expectMessage}) => {
  guard.allowErrors('status of 400');
  const id = await addOwnWebhook(node, receiver);
  await node.must(200, 'PATCH', '/api/webhooks/' + id, {headers: {'X-Token': 's3cret-token'}});
  await page.goto(site);
  await portal.getByRole('link', {name: 'Orders'}).click();
  await portal.getByRole('link', {name: 'Settings', exact: true}).click();
  await portal.getByLabel('Description').fill('For the warehouse');
  await portal.getByLabel('URL', {exact: true}).fill('http://127.0.0.1:1/');
  await portal.getByRole('button', {name: 'Save changes'}).click();
  await expect(portal.getByText('enter the value of each header again')).toBeInViewport({ratio: 1});
  await portal.getByLabel('Custom headers').fill('X-Token: another-token');
  await portal.getByRole('button', {name: 'Save changes'}).click();
  await expectMessage(/^Saved$/);
  await openSection(portal, 'Signing');
  await portal.getByRole('button', {name: 'Rotate secret'}).click();
  await portal.getByRole('button', {name: 'I have saved it'}).click();
  await expectNoDialog(portal);
  await expect(portal.getByRole('button', {name: 'Retire the old secret now'})).toBeVisible();
  await openSection(portal, 'General');
  await portal.getByRole('button', {name: /^Delete webhook/}).click();
  await portal.getByRole('dialog').getByLabel('Name').fill('Orders');
  await portal.getByRole('dialog').getByRole('button', {name: 'Delete webhook'}).click();
  await expect(portal.getByText('No webhooks yet')).toBeVisible();
});

test('a customer finds an event and resends it', async ({page, node, receiver, expectMessage}) => {
  await addOwnWebhook(node, receiver);
  const {id} = (await publishOrder(node)).data;
  await publishOrder(node);
  await page.goto(site);
  await portal.getByRole('link', {name: 'Events', exact: true}).click();
  const rows = portal.getByRole('row', {name: /order.created/});
  await expect(rows).toHaveCount(2);
  await portal.getByLabel('Event ID').fill(id);
  await expect(rows).toHaveCount(1);

  await rows.getByRole('button').click();
  const delivery = portal.getByRole('group', {name: 'Orders'});
  await expect(delivery).toContainText('Delivered');

  // The button goes while the delivery waits, so its result may be a toast.
  const {promise: answer, resolve: letAnswer} = Promise.withResolvers();
  receiver.respond = () => answer;
  await delivery.getByRole('button', {name: 'Resend'}).click();
  await expectMessage(/Resending/);
  await expect(delivery).toContainText('Waiting');

  letAnswer({status: 200});
  await expect(delivery).toContainText('Delivered');
  await delivery.getByRole('link').click();
  await expect(portal.getByRole('row', {name: /Delivered/})).toHaveCount(2);
});

test('the navigation marks the current section', {tag: '@screenshots'}, async ({page, node, receiver}) => {
  await addOwnWebhook(node, receiver);
  await page.goto(site);
  const navigation = portal.getByRole('navigation', {name: 'Portal'});
  const current = navigation.locator('[aria-current]');
  await expect(navigation.getByRole('link')).toHaveText(['Webhooks', 'Events', 'Event types', 'Help']);
  for (const name of ['Events', 'Event types', 'Help', 'Webhooks']) {
    await navigation.getByRole('link', {name, exact: true}).press('Enter');
    await expect(portal.getByRole('heading', {level: 1})).toHaveText(name);
    await expect(current).toHaveText(name);
  }

  await portal.getByRole('link', {name: 'Orders'}).click();
  await portal.getByRole('link', {name: 'Settings', exact: true}).click();
  await expect(current).toHaveText('Webhooks');
  const sections = portal.getByRole('navigation', {name: 'Settings'}).getByRole('link');
  await expect(sections).toHaveText(['General', 'Events', 'Request', 'Delivery', 'Signing']);
  for (const size of [phone, desktop]) {
    await page.setViewportSize(size);
    await screenshots(page, 'portal-framed-' + size.width);
  }
});

test(
  'a customer finds an order on any page',
  {tag: '@screenshots'},
  async ({page, node, receiver, guard}) => {
    await serveLogo(page, guard);
    await addOwnWebhook(node, receiver);
    const publish = (order_id, more) =>
      node.must(202, 'POST', '/api/events', {event: 'order.created', customer, data: {order_id}, ...more});
    await publish('#4711');
    await publish('<b>bold</b>');
    await publish('4711', {customer: 'cus_blue'});
    await publish('4712', {customer: 'cus_blue'});
    for (let i = 0; i < 210; i++) await publish('ord_' + i);
    await publish('4711', {event: 'order.shipped'});
    await publish('ord_other', {id: '4711'});

    await page.goto(await newLink(node));
    await page.getByRole('link', {name: 'Events', exact: true}).click();
    const field = page.getByLabel('Order number or event ID');
    const rows = page.getByRole('row', {name: /order\./});
    await field.fill('4711');
    await expect(page.getByText('3 events found')).toBeVisible();
    await expect(rows).toHaveText([/ord_other/, /order.shipped/, /#4711/]);
    await expectUsableAtBothSizes(page, 'portal-found');

    await rows.last().getByRole('button').press('Enter');
    await expect(page.getByRole('dialog')).toContainText('#4711');
    await page.keyboard.press('Escape');
    await expectNoDialog(page);
    await expect(rows.last().getByRole('button')).toBeFocused();

    await field.fill('<b>bold</b>');
    await expect(rows).toHaveText([/<b>bold<\/b>/]);

    await field.fill('4712');
    await expect(page.getByText('No events match')).toBeVisible();
    await expectUsableAtBothSizes(page, 'portal-not-found');
    await page.getByRole('button', {name: 'Clear filters'}).press('Enter');
    await expect(field).toHaveValue('');

    await test.step('a search with many results continues on request', async () => {
      for (let i = 0; i < 25; i++) await publish('#4711');
      await field.fill('#4711');
      await expect(page.getByText('Searched back to')).toBeVisible();
      await page.getByRole('button', {name: 'Search further'}).press('Enter');
      await expect(page.getByText('27 events found')).toBeVisible();
    });
  },
);

test('the types that the company sends come first', {tag: '@screenshots'}, async ({page, node, guard}) => {
  await serveLogo(page, guard);
  await node.must(200, 'PUT', '/api/event-types/invoice.paid', {description: 'An invoice was paid'});
  await node.publish('payment.received');
  await page.goto(await newLink(node));

  await page.getByRole('link', {name: 'Event types'}).click();
  await expect(page.getByRole('row')).toHaveText([/invoice.paid/, /payment.received/]);
  await expectUsableAtBothSizes(page, 'portal-used-types');
  await page.locator('summary').press('Enter');
  await expect(page.getByRole('button', {name: 'chat.escalated'})).toBeVisible();

  await page.getByRole('link', {name: 'Webhooks'}).click();
  await page.getByRole('link', {name: 'Create Webhook'}).click();
  await expect(page.getByLabel('payment.received')).toBeVisible();
  await expect(page.getByLabel('chat.escalated')).toBeHidden();
  await expect(page.locator('summary', {hasText: 'Plugins'})).toHaveCount(0);
  await expectUsableAtBothSizes(page, 'portal-used-picker');

  await page.getByLabel('Search event types').fill('escalated');
  await page.getByLabel('chat.escalated').check();
  await expect(page.getByText('1 selected')).toBeVisible();
});

test("a customer enters a signature's secret, and can't undo a lock", async ({
  page,
  node,
  receiver,
  guard,
  expectMessage,
}) => {
  guard.allowErrors('status of 400');
  const id = await addOwnWebhook(node, receiver);
  const signature = {preset: 'github', secret: 'the-first-secret'};
  await node.must(200, 'PATCH', '/api/webhooks/' + id, {signature, is_active: false});
  await page.goto(site);
  await portal.getByRole('link', {name: 'Orders'}).click();
  await expect(portal.getByText('Teahouse has switched off this webhook')).toBeVisible();
  await expect(portal.getByRole('button', {name: 'Switch on'})).toHaveCount(0);

  await portal.getByRole('link', {name: 'Settings', exact: true}).click();
  await expect(portal.getByLabel('Switched on')).toBeDisabled();
  await portal.getByLabel('URL', {exact: true}).fill(company.url);
  await portal.getByRole('button', {name: 'Save changes'}).click();
  const secret = portal.getByLabel('Secret of the additional signature');
  await expect(secret).toBeFocused();
  await secret.fill('the-second-secret');
  await portal.getByRole('button', {name: 'Save changes'}).click();
  await expectMessage(/^Saved$/);
});

test("a reload needs no key in the address, and shows only the customer's webhooks", async ({
  page,
  node,
  receiver,
}) => {
  await addOwnWebhook(node, receiver);
  await page.goto(site);
  await portal.getByRole('link', {name: 'Orders'}).click();
  await expect(portal.getByRole('heading', {name: 'Orders'})).toBeVisible();
  const frame = page.frames()[1];
  expect(frame.url()).not.toContain('erk_');
  await Promise.all([page.waitForEvent('framenavigated'), frame.evaluate(() => location.reload())]);
  await expect(portal.getByRole('heading', {name: 'Orders'})).toBeVisible();
  await portal.getByRole('link', {name: 'Webhooks', exact: true}).click();
  await expect(portal.getByRole('row', {name: /Orders/})).toBeVisible();
  await expect(portal.locator('body')).not.toContainText('Hidden');
});

test('a revoked link says what to do, and a new link continues', async ({page, node, receiver, guard}) => {
  guard.allowErrors('status of 401');
  await addOwnWebhook(node, receiver);
  await page.goto(site);
  await expect(portal.getByRole('row', {name: /Orders/})).toBeVisible();
  for (const {id} of await node.get('/api/portal-links'))
    await node.must(200, 'DELETE', '/api/portal-links/' + id);
  await expect(portal.getByText('This link has expired. Open the page again in Teahouse.')).toBeVisible();
  await page.locator('iframe').evaluate((frame, url) => frame.setAttribute('src', url), await newLink(node));
  await expect(portal.getByText('This link has expired')).toHaveCount(0);
  await expect(portal.getByRole('row', {name: /Orders/})).toBeVisible();
});

test(
  'every page of the portal is accessible and fits',
  {tag: ['@screenshots', '@sweep']},
  async ({page, node, receiver, guard}) => {
    await serveLogo(page, guard);
    receiver.respond = () => databaseDown;
    const id = await addOwnWebhook(node, receiver);
    await publishOrder(node);
    await node.waitForFailures(id, 1);
    await page.goto(await newLink(node));
    await expect(page.getByRole('row', {name: /Orders/})).toBeVisible();
    const paths = {
      webhooks: '',
      create: '/create',
      attempts: '/' + id,
      failures: `/${id}/failures`,
      statistics: `/${id}/statistics`,
      settings: `/${id}/settings`,
      events: '/events',
      types: '/event-types',
      help: '/help',
    };
    for (const [name, path] of Object.entries(paths)) {
      for (const width of [1440, 390]) {
        await page.setViewportSize({width, height: 844});
        await page.emulateMedia({colorScheme: width === 390 ? 'light' : 'dark'}); // each page loads in both
        await page.goto('/portal/default' + path);
        await expectLoaded(page);
        await expect(page.getByText('Teahouse', {exact: true})).toBeVisible();
        await expectAccessibleInBothThemes(page);
        await expectNoSidewaysScrolling(page);
        await screenshots(page, `portal-${name}-${width}`, {fullPage: true});
      }
    }
  },
);

test('a webhook whose deliveries fail is not green until one arrives', async ({page, node, receiver}) => {
  receiver.respond = () => ({status: 422});
  const hook = await addOwnWebhook(node, receiver);
  await publishOrder(node);
  await node.waitForFailures(hook, 1);
  await page.goto(site);
  await expect(portal.getByRole('row', {name: /Orders.*Failing/})).toBeVisible();
  await portal.getByRole('link', {name: 'Orders'}).click();
  await expect(portal.getByRole('region', {name: 'Status'})).toContainText('has failed with HTTP 422');
  receiver.respond = () => {};
  await publishOrder(node);
  await expect(portal.getByText('Active', {exact: true})).toBeVisible();
});

test('the portal says that nothing was sent if a plugin failed, and hides the payload', async ({
  page,
  node,
}) => {
  const script = 'export default () => { throw Error("no") }';
  await node.must(201, 'POST', '/api/plugins?name=check', script, {'Content-Type': 'text/javascript'});
  const id = await node.addWebhook({name: 'Orders', url: site, customer, plugins: [{name: 'check'}]});
  await publishOrder(node);
  await node.waitForFailures(id, 1);
  await page.goto(site);
  await portal.getByRole('link', {name: 'Orders'}).click();
  for (const tab of ['Attempts', 'Failed deliveries']) {
    await portal.getByRole('link', {name: tab}).click();
    await portal.locator('tbody').getByRole('button', {name: 'order.created'}).click();
    await expect(portal.getByRole('dialog')).toContainText('Nothing was sent to the receiver');
    await expect(portal.locator('body')).not.toContainText('ord_4711');
    await page.keyboard.press('Escape');
    await expectNoDialog(portal);
  }
});

test(
  'a search finds what a plugin has sent, with orders first, and follows a resend',
  {tag: '@screenshots'},
  async ({page, node, receiver, guard}) => {
    await serveLogo(page, guard);
    const script = 'export default ({data}) => { delete data.cost }';
    await node.must(201, 'POST', '/api/plugins?name=redact', script, {'Content-Type': 'text/javascript'});
    const plugins = [{name: 'redact'}];
    const hook = await node.addWebhook({url: receiver.url, customer, plugins, auto_replay: false});
    receiver.respond = () => databaseDown;
    const publish = (id, data) =>
      node.must(202, 'POST', '/api/events', {id, event: 'order.created', customer, data});
    await publish('wanted', {order_id: '1001', cost: 555});
    await publish('same-total', {order_id: '1002', total_cents: 1001});
    await publish('same-cost', {order_id: '1003', cost: 1001});
    await node.waitForFailures(hook, 3);

    await page.goto(await newLink(node));
    await page.getByRole('link', {name: 'Events', exact: true}).click();
    const field = page.getByLabel('Order number or event ID');
    const rows = page.getByRole('row', {name: /order\./});
    await field.fill('555');
    await expect(page.getByText('No events match')).toBeVisible();
    await field.fill('1001');
    await expect(rows).toHaveText([
      /wanted.*order_id 1001.*Failed/s,
      /same-total.*total_cents 1001.*Failed/s,
    ]);

    receiver.respond = () => {};
    await rows.first().getByRole('button').click();
    await page.getByRole('button', {name: 'Resend'}).click();
    await page.keyboard.press('Escape');
    await expect(rows).toHaveText([/order_id 1001.*Delivered/s, /Failed/]);
    await expectUsableAtBothSizes(page, 'portal-plugin-found');
  },
);

test('a delivery says what it waits for, and offers only what can work', async ({
  page,
  node,
  receiver,
  guard,
}) => {
  await serveLogo(page, guard);
  const add = (name, more) => node.addWebhook({name, url: receiver.url, customer, ...more});
  receiver.respond = () => databaseDown;
  const held = await add('Held', {max_retries: 5, retry: {initial_delay_ms: 600_000, max_delay_ms: 600_000}});
  await add('Delayed', {delay_ms: 7_200_000});
  const {id} = (await publishOrder(node)).data;
  await node.waitForAttempts(held, 1);

  await page.clock.install();
  await page.goto(await newLink(node));
  await page.getByRole('link', {name: 'Events', exact: true}).click();
  await page.getByRole('button', {name: 'order.created'}).click();
  const drawer = page.getByRole('dialog');
  const delivery = name => drawer.getByRole('group', {name});
  await expect(delivery('Held')).toContainText(/Next attempt in \d+ min\s*Try now/);
  await expect(delivery('Delayed')).toContainText(/The sender delays this event.\s*It is due in 2 hours/);
  await expect(delivery('Delayed').getByRole('button')).toHaveCount(0);
  await screenshots(page, 'portal-waiting');

  await node.must(200, 'PATCH', '/api/webhooks/' + held, {paused: true});
  await page.clock.fastForward('30:00');
  await expect(delivery('Held')).toContainText('The webhook is paused.');
  await expect(drawer).not.toContainText('Next attempt');

  await node.must(200, 'DELETE', `/api/events/${id}/data`);
  await expect(delivery('Held')).toContainText('The event was erased before it arrived.');
  await expect(drawer.getByRole('button', {name: /Resend|Try now/})).toHaveCount(0);
  await delivery('Held').getByRole('link', {name: 'View attempts'}).click();
  await page.locator('tbody').getByRole('button', {name: 'order.created'}).click();
  await expect(drawer).toContainText('A retry was scheduled for');
  await expect(drawer.getByRole('button', {name: 'Resend'})).toHaveCount(0);
});
