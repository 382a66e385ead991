// Pictures of every page, light and dark, and on a phone; axe looks at each.
import {browse, accessible, node} from './drive.js';
import {mkdirSync} from 'node:fs';

const {HOOK: hook, EVENT: event, FOLDER: folder} = process.env;
mkdirSync(folder, {recursive: true});
// flat fails where a page or a table is wider than the phone, or the current link of a bar is out of sight.
const flat = async page => {
  const wide = await page.evaluate(() => [document.documentElement, ...document.querySelectorAll('.scroll')].filter(e => e.scrollWidth > e.clientWidth + 1).map(e => `${e.ariaLabel || 'the page'} by ${e.scrollWidth - e.clientWidth}`));
  if (wide.length > 0) throw new Error(`${page.url()} is too wide: ${wide.join(', ')}`);
  for (const link of await page.locator('nav [aria-current]').all()) {
    const {x, width} = await link.boundingBox();
    if (x < -1 || x + width > page.viewportSize().width + 1) throw new Error(`${page.url()} hides its link`);
  }
};
const pages = {
  webhooks: '/webhooks', create: '/webhooks/create', overview: `/webhooks/${hook}`, attempts: `/webhooks/${hook}/attempts`, failures: `/webhooks/${hook}/failures`, settings: `/webhooks/${hook}/settings`,
  events: '/webhooks/events', event: `/webhooks/events/${event}`, types: '/webhooks/event-types', plugins: '/webhooks/plugins', plugin: '/webhooks/plugins/redact', quarantine: '/webhooks/plugins/probe', keys: '/webhooks/keys', audit: '/webhooks/audit',
  editor: '/webhooks/editor',
};
for (const colorScheme of ['light', 'dark']) await browse(async page => {
  const shot = (name, fullPage = true) => page.screenshot({path: `${folder}/${name}-${colorScheme}.png`, fullPage});
  const settle = async () => { await page.waitForSelector('main'); await page.waitForFunction(() => !document.querySelector('.boot')); await page.waitForTimeout(700); };
  for (const [name, path] of Object.entries(pages)) {
    await page.goto(node + path);
    await settle();
    await accessible(page);
    await shot(name);
  }
  await page.goto(node + pages.attempts + '?status=failed');
  await settle();
  await page.locator('tbody button').first().click();
  await page.waitForSelector('dialog[open]');
  await accessible(page);
  await shot('attempt', false);
  await page.goto(node + pages.failures);
  await page.getByRole('button', {name: 'Replay with options'}).click();
  await page.getByLabel('Rate limit, per second').fill('1');
  await page.waitForSelector('[data-count]');
  await shot('replay', false);
  await page.getByRole('button', {name: /^Replay \d+ deliver/}).click();
  await page.waitForSelector('[data-job=running]');
  await settle();
  await shot('jobs', false);
  await page.goto(node + pages.overview);
  await settle();
  await page.getByRole('button', {name: 'Send Test'}).click();
  await page.waitForSelector('[data-result]');
  await shot('send-test', false);
  await page.goto(node + pages.plugin + '?event_id=' + event);
  await page.getByLabel('Config').fill('{"fields": ["email"]}');
  await page.getByRole('button', {name: 'Run'}).click();
  await page.waitForSelector('.diff');
  await accessible(page);
  await shot('dry-run');
  await page.setViewportSize({width: 1280, height: 500});
  await page.goto(node + pages.create);
  await page.getByLabel('Name').fill('Order Notifications');
  await page.getByLabel('URL').fill('https://your-app.com/webhooks/orders');
  await page.getByLabel('All order events').check();
  await page.getByRole('button', {name: 'Create Webhook'}).click();
  await page.waitForSelector('[data-secret]');
  if ((await page.locator('h1').boundingBox()).y < 0) throw new Error('the secret page is not at its top');
  await shot('secret');
  await page.setViewportSize({width: 390, height: 844});
  for (const name of Object.keys(pages)) { await page.goto(node + pages[name]); await settle(); await flat(page); await shot('phone-' + name, false); }
}, {colorScheme});
