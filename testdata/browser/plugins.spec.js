// Plugins are uploaded, tested and restarted, and their changes are shown.
import {readFileSync} from 'node:fs';
import {expectAccessible} from './fixtures/axe.js';
import {addQuarantinedWebhook, addRedactingWebhook} from './fixtures/data.js';
import {resultOf, showView, write} from './fixtures/editor.js';
import {pluginFile} from './fixtures/node.js';
import {recordChanges} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

test('the upload checks its fields, and a double click uploads once', async ({page, guard}) => {
  guard.allowErrors('status of 400');
  await page.goto('/webhooks/plugins');
  await page.getByRole('button', {name: 'Upload plugin'}).click();
  const upload = page.getByRole('dialog').getByRole('button', {name: 'Upload'});
  await upload.click();
  await expect(page.getByText('Choose a .wasm or .js file')).toBeVisible();
  await page.getByLabel('Name').fill('Not A Name');
  await page.getByLabel('File (.wasm').setInputFiles(pluginFile('large_orders'));
  await upload.click();
  await expect(page.getByLabel('Name')).toHaveAttribute('aria-invalid', 'true');
  await expect(page.getByRole('dialog').getByRole('alert')).toBeVisible();
  await page.getByLabel('Name').fill('orders');
  await expectAccessible(page);
  const changes = recordChanges(page);
  await upload.dblclick();
  await expect(page.getByRole('heading', {name: 'orders', exact: true})).toBeVisible();
  const uploads = changes.filter(request => !request.endsWith('/test'));
  expect(uploads).toEqual([expect.stringContaining('/preview'), expect.stringContaining('/api/plugins?')]);
});

test('a test with a past event shows what the plugin changes', async ({page, node, receiver, guard}) => {
  guard.allowErrors('status of 400', 'status of 404');
  await addRedactingWebhook(node, {url: receiver.url});
  const event = await node.publish('order.created', {email: 'ada@shop.example'});
  await page.goto('/webhooks/plugins/redact');
  await expect(page.getByText('Usage of the latest version')).toBeVisible();
  await expect(page.getByRole('listitem').getByRole('link', {name: 'Order fulfilment'})).toBeVisible();
  await page.goto('/webhooks/plugins/redact?event_id=evt_none');
  await expect(resultOf(page)).toContainText('no such event');
  await page.getByLabel('Find a past event').fill(event);
  await page.keyboard.press('Enter');
  await expect(page.getByLabel('Sample')).toContainText(event);
  await write(page, 'Config', '{"fields": ["email"]}');
  await showView(page, 'Changes');
  await expect(page.locator('[data-decision=output]')).toBeVisible();
  await expect(page.locator('.diff .del', {hasText: 'ada@shop.example'})).toBeVisible();
  await expectAccessible(page);
});

test('a compiled plugin is rolled back with its exact bytes', async ({page, node, expectMessage}) => {
  const push = file =>
    node.must(201, 'POST', '/api/plugins?name=shape', readFileSync(pluginFile(file)), {
      'Content-Type': 'application/wasm',
    });
  const {data: first} = await push('redact');
  await page.goto('/webhooks/plugins/shape');
  await expect(page.getByRole('heading', {name: 'Try shape@1'})).toBeVisible();
  await expect(page.getByRole('button', {name: 'Roll back'})).toHaveCount(0);

  await push('large_orders');
  await page.reload();
  await page.getByRole('button', {name: 'Roll back'}).click();
  await page.getByRole('dialog').getByRole('button', {name: 'Roll back'}).click();
  await expectMessage(/shape@3 has the code of shape@1/);
  expect(await node.get('/api/plugins/shape')).toMatchObject({version: 3, sha256: first.sha256});
});

test('a quarantined plugin can be restarted', async ({page, node, receiver, expectMessage}) => {
  await addQuarantinedWebhook(node, receiver);
  await page.goto('/webhooks/plugins/probe');
  await expect(page.getByText('keeps failing and was stopped')).toBeVisible();
  await expectAccessible(page);
  await page.getByRole('button', {name: 'Try plugin again'}).click();
  await expectMessage(/Plugin restarted/);
});

test("plugin changes are shown even if the attempt's details were not stored", async ({
  page,
  node,
  receiver,
}) => {
  const hook = await addRedactingWebhook(node, {url: receiver.url});
  let attempt;
  await expect(async () => {
    await node.publishMany(50);
    attempt = (await node.list(`/api/webhooks/${hook}/logs`)).find(a => a.evidence === 'reduced');
    expect(attempt).toBeDefined();
  }).toPass();
  await page.goto(`/webhooks/${hook}/attempts?attempt=${attempt.id}&of=${attempt.event_id}`);
  const compare = page.getByRole('button', {name: 'Compare before and after'});
  const removed = page.locator('.diff .del', {hasText: 'ada@shop.example'});
  const notAvailable = page.getByText(/^\s*Not available: /);
  // A busy node refuses to run the plugin again, and asks the user to try later.
  for (let clicks = 0; clicks < 10 && !(await removed.isVisible()); clicks++) {
    await compare.click();
    await expect(removed.or(notAvailable)).toBeVisible();
  }
  await expect(removed).toBeVisible();

  await node.must(200, 'DELETE', `/api/events/${attempt.event_id}/data`);
  await page.reload();
  await compare.click();
  await expect(notAvailable).toBeVisible();
});
