// Plugins are uploaded, tested and restarted, and their changes are shown.
import {readFileSync} from 'node:fs';
import {expectAccessible} from './fixtures/axe.js';
import {addQuarantinedWebhook, addRedactingWebhook} from './fixtures/data.js';
import {resultOf, showView, write} from './fixtures/editor.js';
import {pluginFile} from './fixtures/node.js';
import {expectNoDialog, expectUsableAtBothSizes, recordChanges} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

test('the upload checks its fields, and a double click uploads once', async ({page, guard}) => {
  guard.allowErrors('status of 400');
  await page.goto('/webhooks/plugins');
  await page.getByRole('button', {name: 'Upload plugin'}).click();
  const upload = page.getByRole('dialog').getByRole('button', {name: 'Upload'});
  await upload.click();
  await expect(page.getByText('Choose a .wasm, .js or .ts file')).toBeVisible();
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

  await test.step('the editor has no source for it', async () => {
    await page.goto('/webhooks/editor/orders');
    await expect(page.getByText('It has no source here')).toBeVisible();
    await expectUsableAtBothSizes(page, 'compiled-editor');
    await page.getByRole('link', {name: 'Open the plugin'}).click();
  });

  await test.step('it can be deleted, because nothing uses it', async () => {
    await page.getByRole('button', {name: 'Delete plugin …'}).click();
    await expectUsableAtBothSizes(page, 'delete-plugin');
    await page.getByRole('dialog').getByRole('button', {name: 'Delete plugin'}).click();
    await expect(page.getByText('No plugins yet')).toBeVisible();
  });
});

test('a dialog asks before it discards typed text', async ({page}) => {
  const name = page.getByLabel('Name');
  const question = page.getByText('Discard what you typed?');
  const open = () => page.getByRole('button', {name: 'Upload plugin'}).click();
  await page.goto('/webhooks');
  await page.getByRole('link', {name: 'Plugins', exact: true}).click();

  await open();
  await name.focus();
  await page.keyboard.press('Escape');
  await expectNoDialog(page);

  await open();
  await name.fill('cents');
  for (let presses = 0; presses < 5; presses++) await page.keyboard.press('Escape');
  await expect(question).toBeVisible();
  await expectUsableAtBothSizes(page, 'discard-question');
  await page.keyboard.press('Enter');
  await expect(name).toBeFocused();

  for (const leave of [() => page.getByRole('button', {name: 'Close'}).click(), () => page.goBack()]) {
    await leave();
    await page.getByRole('button', {name: 'Keep editing'}).click();
    await expect(name).toHaveValue('cents');
    await expect(page).toHaveURL('/webhooks/plugins');
  }

  await page.keyboard.press('Escape');
  await page.getByRole('button', {name: 'Discard'}).click();
  await expectNoDialog(page);
  await page.goBack();
  await expect(page).toHaveURL('/webhooks');
});

test('the result of a test goes when its input changes', async ({page, node, receiver, guard}) => {
  guard.allowErrors('status of 400');
  const hook = await node.addWebhook({url: receiver.url});
  await page.goto(`/webhooks/${hook}/settings#events`);
  const results = {
    'data.total > 1': page.getByText('sample matches'),
    'data.total >': page.getByRole('alert'),
  };
  for (const [filter, result] of Object.entries(results)) {
    await page.getByLabel('Filter').fill(filter);
    await page.getByRole('button', {name: 'Test filter'}).click();
    await expect(result).toBeVisible();
    await page.getByLabel('Filter').fill('false');
    await expect(result).toHaveCount(0);
  }

  await page.goto('/webhooks/' + hook);
  await page.getByRole('button', {name: 'Send Test'}).first().click();
  await expect(page.locator('[data-result]')).toBeVisible();
  await page.getByLabel('Event', {exact: true}).selectOption('ticket.closed');
  await expect(page.locator('[data-result]')).toHaveCount(0);
});

test('after a rollback, one button resends to all webhooks', async ({
  page,
  node,
  receiver,
  expectMessage,
}) => {
  const arrived = [];
  receiver.respond = ({path}) => void arrived.push(path);
  const push = file =>
    node.must(201, 'POST', '/api/plugins?name=shape', readFileSync(pluginFile(file)), {
      'Content-Type': 'application/wasm',
    });
  const add = (name, plugin) =>
    node.addWebhook({
      name,
      url: `${receiver.url}/${name}`,
      plugins: [{name: plugin, config: {do: 'return', code: 3, reason: 'no luck'}, on_error: 'drop'}],
    });
  await push('echo');
  await push('probe');
  const hooks = [await add('ERP', 'shape'), await add('CRM', 'shape'), await add('Pinned', 'shape@2')];
  await node.publish();
  for (const hook of hooks) await node.waitForFailures(hook, 1);
  await expect.poll(async () => (await node.get('/api/plugins/shape')).failing).toBe(true);

  await page.goto('/webhooks/plugins/shape');
  await page.getByRole('button', {name: 'Roll back'}).click();
  await page.getByRole('dialog').getByRole('button', {name: 'Roll back'}).click();
  const offer = page.getByRole('region', {name: 'Rollback of shape'});
  await expect(offer).toContainText('2 events will be sent to 2 webhooks');
  await expect(page.getByRole('row', {name: /shape@2/})).toContainText('Failing');
  await expect(page.getByRole('button', {name: 'Delete plugin'})).toHaveCount(0);
  await expectUsableAtBothSizes(page, 'plugin-pinned');

  await page.goto('/webhooks/plugins');
  await expect(page.getByRole('row', {name: /shape/})).toContainText(/Failing\s+@2 in use/);
  await offer.getByText('2 events will be sent').click();
  await expectUsableAtBothSizes(page, 'rollback-offer');
  await offer.getByRole('button', {name: 'Resend 2 events'}).click();
  await expectMessage(/Resending to 2 webhooks/);
  await expect.poll(() => arrived.toSorted()).toEqual(['/CRM', '/ERP']);
  await expect(offer).toHaveCount(0);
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

test('a rollback can resend what was delivered with wrong data', async ({page, node, receiver}) => {
  const totals = [];
  receiver.respond = ({body}) => void totals.push(JSON.parse(body).data.total);
  const push = total =>
    node.must(201, 'POST', '/api/plugins?name=total', `export default e => { e.data.total = ${total} }`, {
      'Content-Type': 'text/javascript',
    });
  await push(10);
  await node.addWebhook({url: receiver.url, plugins: [{name: 'total'}]});
  await push(0);
  await node.publish();
  await expect.poll(() => totals).toEqual([0]);

  await page.goto('/webhooks/plugins/total');
  await page.getByRole('button', {name: 'Roll back'}).click();
  await page.getByRole('dialog').getByRole('button', {name: 'Roll back'}).click();
  const offer = page.getByRole('region', {name: 'Rollback of total'});
  await offer.getByLabel('Also send events that were delivered').check();
  await offer.getByRole('button', {name: 'Resend 1 event'}).click();
  await expect.poll(() => totals).toEqual([0, 10]);
});
