// Every page loads without errors in both themes, and on a phone. The pictures go to bin/screenshots.
import {expectAccessibleInBothThemes} from './fixtures/axe.js';
import {addShop} from './fixtures/data.js';
import {showView, write} from './fixtures/editor.js';
import {addEndpoints} from './fixtures/inbound.js';
import {fillNewWebhook, fullLoader, phone, screenshots} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

const pagesOf = ({hook, event}) => ({
  dashboard: '/webhooks/overview',
  'dashboard-all': '/webhooks/overview?all=true',
  webhooks: '/webhooks',
  create: '/webhooks/create',
  overview: `/webhooks/${hook}`,
  attempts: `/webhooks/${hook}/attempts`,
  failures: `/webhooks/${hook}/failures`,
  'all-failures': '/webhooks/failures',
  settings: `/webhooks/${hook}/settings`,
  events: '/webhooks/events',
  event: `/webhooks/events/${event}`,
  inbound: '/webhooks/inbound',
  'inbound-shopify': '/webhooks/inbound/shopify',
  'inbound-custom': '/webhooks/inbound/till',
  types: '/webhooks/event-types',
  plugins: '/webhooks/plugins',
  plugin: '/webhooks/plugins/redact',
  quarantine: '/webhooks/plugins/probe',
  customers: '/webhooks/customers',
  customer: '/webhooks/customers/cus_3',
  tenants: '/webhooks/tenants',
  'tenant-settings': '/webhooks/settings',
  keys: '/webhooks/keys',
  audit: '/webhooks/audit',
  editor: '/webhooks/editor',
});

// Runs in the page. Returns the elements that are too wide, and the current links of bars that are out of sight.
function layoutFaults() {
  const tooWide = [document.documentElement, ...document.querySelectorAll('.scroll')]
    .filter(e => e.scrollWidth > e.clientWidth + 1)
    .map(e => `${e.ariaLabel || 'the page'} is ${e.scrollWidth - e.clientWidth} px too wide`);
  const outOfSight = [...document.querySelectorAll('nav [aria-current]')]
    .filter(
      link => link.getBoundingClientRect().left < -1 || link.getBoundingClientRect().right > innerWidth + 1,
    )
    .map(link => `the link ${link.textContent} is out of sight`);
  return [...tooWide, ...outOfSight];
}

// These take long, so only make screenshots runs them.
const sweep = {tag: ['@screenshots', '@sweep']};

test('every page is accessible', sweep, async ({page, node, receiver}) => {
  const load = fullLoader(page);
  await addEndpoints(node);
  for (const [name, path] of Object.entries(pagesOf(await addShop(node, receiver)))) {
    await page.emulateMedia({colorScheme: 'dark'}); // the next test loads the pages in the light theme
    await load(path);
    await expectAccessibleInBothThemes(page);
    await screenshots(page, name, {fullPage: true});
  }
});

test('every page fits on a phone', sweep, async ({page, node, receiver}) => {
  const load = fullLoader(page);
  await page.setViewportSize(phone);
  await addEndpoints(node);
  for (const [name, path] of Object.entries(pagesOf(await addShop(node, receiver)))) {
    await load(path);
    await expect.poll(() => page.evaluate(layoutFaults), 'layout of ' + path).toEqual([]);
    await screenshots(page, 'phone-' + name);
  }
});

test('drawers, dialogs and results open', {tag: '@screenshots'}, async ({page, node, receiver}) => {
  const load = fullLoader(page);
  const shop = await addShop(node, receiver, 120); // the replay job outlasts the longest wait
  const pages = pagesOf(shop);
  await load(pages.attempts + '?status=failed');
  await page.locator('tbody button').first().click();
  await expect(page.locator('dialog [data-attempt]')).toBeVisible();
  await expectAccessibleInBothThemes(page);
  await screenshots(page, 'attempt');

  await load(pages.overview);
  await page.getByRole('button', {name: 'Send Test'}).click();
  await expect(page.locator('[data-result]')).toBeVisible();
  await screenshots(page, 'send-test');

  await page.goto(pages.failures);
  await page.getByRole('button', {name: 'Resend all'}).click();
  await page.getByLabel('Rate limit, per second').fill('1');
  await expect(page.locator('[data-count]')).toBeVisible();
  await screenshots(page, 'replay');
  await page.getByRole('button', {name: /^Resend \d+ events/}).click();
  await expect(page.locator('dialog [data-job=running]')).toContainText('started');
  await screenshots(page, 'jobs');

  await page.goto(pages.plugin + '?event_id=' + shop.event);
  await write(page, 'Config', '{"fields": ["email"]}');
  await showView(page, 'Changes');
  await expect(page.locator('.diff')).toBeVisible();
  await expectAccessibleInBothThemes(page);
  await screenshots(page, 'dry-run', {fullPage: true});

  // In a low window the form is scrolled down. The page with the secret must start at its top.
  await page.setViewportSize({width: 1280, height: 500});
  await page.goto(pages.create);
  await fillNewWebhook(page, 'Order fulfilment', 'https://your-app.com/webhooks/orders');
  await page.getByRole('button', {name: 'Create Webhook'}).click();
  await expect(page.locator('[data-secret]')).toBeVisible();
  await expect(page.locator('h1')).toBeInViewport({ratio: 1});
  await screenshots(page, 'secret', {fullPage: true});
});
