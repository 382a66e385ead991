// No page interprets text from users as HTML. Characters that reverse text are shown by their names.
import {write} from './fixtures/editor.js';
import {expectLoaded, signIn} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

/** @typedef {import('@playwright/test').Page} Page */

const markup = '<img src=x onerror=alert(1)>';
const evil = markup + '\u202emarks<script>alert(1)</script>';
let hook, event;

test.use({nodeFlags: {zone: '\u202e' + markup}});

test.beforeEach(async ({page, node, receiver, guard}) => {
  guard.allowErrors('status of 400', 'status of 401', 'status of 404');
  receiver.respond = () => ({status: 500, body: markup + '\u202e', headers: {'X-Markup': markup}});
  await node.must(200, 'PUT', '/api/event-types/custom.markup', {description: evil, sample: {text: evil}});
  hook = await node.addWebhook({
    name: evil,
    description: evil,
    url: receiver.url,
    events: ['*'],
    max_retries: 1,
  });
  event = await node.publish('custom.markup', {[evil]: evil});
  await node.waitForFailures(hook, 1);
  await node.addKey({name: evil, role: 'admin'});
  await page.goto('/webhooks');
  await signIn(page, node.key);
});

/** @param {Page} page */
async function expectNoMarkup(page) {
  await expectLoaded(page);
  expect(await page.locator(':is(main, dialog) :is(img[src], script)').count()).toBe(0);
  expect(await page.locator('body').textContent()).not.toMatch(/[\u202a-\u202e\u2066-\u2069]/);
}

/** @param {Page} page */
async function expectShownAsText(page) {
  await expectLoaded(page);
  await expect(page.getByText(markup).filter({visible: true}).first()).toBeVisible();
  await expect(page.locator('body')).toContainText('U+202E');
  await expectNoMarkup(page);
}

test('the list and the form of webhooks show markup as text', async ({page}) => {
  const fill = (label, text) => page.getByLabel(label, {exact: true}).fill(text);
  await page.goto('/webhooks?q=img');
  await expectShownAsText(page);
  await page.goto('/webhooks?q=' + encodeURIComponent('none' + evil));
  await expectNoMarkup(page);

  await page.goto('/webhooks/create');
  for (const label of ['Name', 'URL', 'Description (optional)', 'Search event types'])
    await fill(label, evil);
  await fill('Search event types', 'markup');
  await page.getByLabel('All custom events').check();
  await page.getByRole('button', {name: 'Create Webhook'}).click();
  await expect(page.getByRole('alert').first()).toBeVisible();
  await expectNoMarkup(page);
  await fill('URL', 'https://a.example/');
  await page.getByRole('button', {name: 'Create Webhook'}).click();
  await expect(page.locator('[data-secret]')).toBeVisible();
  await expectShownAsText(page);
});

test('the pages of a webhook show markup as text', async ({page}) => {
  await page.goto('/webhooks/' + hook);
  await expectShownAsText(page);
  await page.getByRole('button', {name: 'Send Test'}).click();
  await expect(page.locator('[data-result]')).toBeVisible();
  await page.getByLabel('Event', {exact: true}).selectOption('custom.markup');
  await page.getByRole('button', {name: 'Send now'}).click();
  await expect(page.locator('[data-attempt]')).toContainText('custom.markup');
  await expectShownAsText(page);

  await page.goto(`/webhooks/${hook}/attempts?text=${encodeURIComponent('<IMG src=x')}`);
  await page.locator('tbody button').first().click();
  await expect(page.getByRole('dialog').getByRole('heading', {name: 'Response'})).toBeVisible();
  await expectShownAsText(page);
  await page.goto(`/webhooks/${hook}/failures`);
  await page.locator('tbody button').first().click();
  await expectShownAsText(page);
  await page.goto('/webhooks/failures');
  await page.locator('tbody button').first().click();
  await expectShownAsText(page);
  await page.goto(`/webhooks/${hook}/settings`);
  await expectShownAsText(page);
});

test('the search and the pages of events show markup as text', async ({page}) => {
  await page.goto('/webhooks/events?event=' + encodeURIComponent(evil));
  await expectNoMarkup(page);
  for (const path of [
    'events/' + event,
    'events/' + encodeURIComponent('\u202e' + markup),
    'event-types?type=custom.markup',
  ]) {
    await page.goto('/webhooks/' + path);
    await expectShownAsText(page);
  }
  await page.goto('/webhooks/search?text=' + encodeURIComponent(markup));
  await expect(page.locator('mark', {hasText: markup}).first()).toBeVisible();
  await expectNoMarkup(page);
  await page.goto('/webhooks/events/%E0%A4%A'); // this can't be decoded
  await expect(page.getByText('Event not found')).toBeVisible();
});

test('plugins, the cluster, keys and the audit log show markup as text', async ({page, node}) => {
  await node.addPlugin('redact');
  await page.goto('/webhooks/plugins/redact?event_id=' + event);
  await write(page, 'Config', JSON.stringify({fields: [markup + '\u202e']}));
  await expect(page.locator('[data-request]')).toContainText(markup);
  expect((await page.locator('.cm-content').allTextContents()).join()).not.toContain('\u202e');
  await expectShownAsText(page);
  for (const path of ['cluster', 'keys']) {
    await page.goto('/webhooks/' + path);
    await expectShownAsText(page);
  }
  for (const path of ['plugins', 'audit']) {
    await page.goto('/webhooks/' + path);
    await expectNoMarkup(page);
  }
});
