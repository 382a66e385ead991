// The way of a new user through a script's life. This is one test, because each node compiles the JavaScript engine.
import {expectAccessible, expectAccessibleInBothThemes} from './fixtures/axe.js';
import {editorOf, expectRun, resultOf, showView, write} from './fixtures/editor.js';
import {countClicks, desktop, expectNoSidewaysScrolling, phone, screenshots} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

const markup = '<img src=x onerror=alert(1)>';
const scriptWith = (...lines) =>
  `export default function transform(event, ctx) {\n${lines.map(line => `  ${line}\n`).join('')}}\n`;
const log = `console.log('order', event.data.order_id, event.data.note);`;
const good = scriptWith(log, `event.data.city = event.data.address?.city ?? 'unknown';`);
const bad = scriptWith(log, 'event.data.city = event.data.address.city;', `event.data.shop = '${markup}';`);

test.use({viewport: desktop});

test('from an order number to a script on its webhook, and back to its previous version', async ({
  page,
  node,
  receiver,
  guard,
  expectMessage,
}) => {
  guard.allowErrors('status of 400', 'status of 404', 'status of 409');
  const arrived = [];
  receiver.respond = ({body}) => void arrived.push(JSON.parse(body).data);
  const hook = await node.addWebhook({name: 'ERP Berlin', url: receiver.url, max_retries: 1});
  await node.addWebhook({name: 'Stock', url: receiver.url, events: ['product.*']});
  const publishOrder = (order_id, more) => node.publish('order.created', {order_id, note: markup, ...more});
  await publishOrder('4711', {address: {city: 'Graz', 'post-code': '8010'}, items: [{sku: 'TEA-1'}]});
  await publishOrder('4712', {address: {city: 'Linz'}});
  await expect.poll(() => arrived).toHaveLength(2);

  const clicks = await countClicks(page);
  const script = editorOf(page, 'Script');
  const input = editorOf(page, 'Input');
  const result = resultOf(page);
  const request = page.locator('[data-request]');
  const expectUsable = async name => {
    await expectAccessibleInBothThemes(page);
    await expect(page.locator('img[src=x]')).toHaveCount(0);
    await screenshots(page, name, {fullPage: true});
    await page.setViewportSize(phone);
    await expectNoSidewaysScrolling(page);
    await expectAccessible(page);
    await screenshots(page, 'phone-' + name, {fullPage: true});
    await page.setViewportSize(desktop);
  };

  await test.step('six clicks are enough', async () => {
    await page.goto('/webhooks');
    await page.getByRole('searchbox', {name: 'Search', exact: true}).click();
    await page.keyboard.type('4711');
    await page.keyboard.press('Enter');
    await page.locator('[data-result]').click();
    await screenshots(page, 'workbench-event');
    await page.getByRole('link', {name: 'Write a script'}).click();
    await expect(input).toContainText('Graz');
    await write(page, 'Script', good);
    await expect(request).toContainText(`POST ${receiver.url}`);
    await expect(result.getByRole('group', {name: 'Log'})).toContainText('order 4711 ' + markup);
    await expect(result).toContainText(/[µm]s · [\d,]+ fuel/);
    await expectUsable('workbench');
    await page.getByRole('button', {name: 'Save and attach to ERP Berlin'}).click();
    await expectMessage(/Attached to ERP Berlin/);

    expect(clicks.count).toBeLessThanOrEqual(6);
    await publishOrder('4713');
    await expect.poll(() => arrived.at(-1)).toMatchObject({order_id: '4713', city: 'unknown'});
  });

  await test.step('the code has the larger part, and everything is in the window', async () => {
    await page.reload();
    await expect(request).toBeVisible();
    const [code, beside] = [await script.boundingBox(), await result.boundingBox()];
    expect(code.width).toBeGreaterThan(beside.width);
    await expect(result).toBeInViewport({ratio: 1});
  });

  await test.step('the result follows the input', async () => {
    await write(page, 'Input', '{"event": "order.created", "data": {"address": {"city": "Wels"}');
    await expect(result).toContainText('The input isn’t valid JSON');
    await write(page, 'Input', '{"event": "order.created", "data": {"address": {"city": "Wels"}}}');
    await expect(request).toContainText('Wels');
    await page.getByRole('button', {name: 'Undo edits'}).click();
    await expect(request).toContainText('Graz');

    const finder = page.getByLabel('Find a past event');
    await finder.fill('9999');
    await expect(page.getByText('No recent event was found')).toBeVisible();
    await finder.fill('4712');
    await page.keyboard.press('Enter');
    await expect(request).toContainText('Linz');
    await node.publish('payment.received', {position: 77});
    await node.publish('payment.received', {sku: 'S77'});
    await finder.fill('77');
    await page.keyboard.press('Enter');
    await expect(request).toContainText('"position": 77');
    await finder.fill('graz');
    await expect(page.locator('.matches button')).toHaveCount(1);
    await expectUsable('workbench-finder');
    await page.keyboard.press('ArrowDown');
    await page.keyboard.press('Enter');
    await expect(request).toContainText('Graz');
    await expect(finder).toBeFocused();
  });

  await test.step('a slow answer does not replace the result of newer code', async () => {
    let hold, release;
    const held = new Promise(done => (hold = done));
    const released = new Promise(done => (release = done));
    const delay = async route => {
      hold();
      await released;
      await route.continue();
    };
    await page.route('**/api/plugins/test', delay, {times: 1});
    await write(page, 'Script', scriptWith(`return {older: 1};`));
    await held;
    await write(page, 'Script', scriptWith(`return {newer: 1};`));
    release();
    await expectRun(page);
    await expect(request).toContainText('newer');
  });

  await test.step('completion knows ctx and the fields of the input', async () => {
    const options = page.locator('.cm-tooltip-autocomplete').getByRole('option');
    await write(page, 'Script', 'export default (e, c) => ');
    await page.keyboard.type('c.set');
    await expect(options).toContainText(['setHeader', 'setMethod', 'setPath']);
    await page.keyboard.press('Escape');

    await write(page, 'Script', 'export default (e, c) => ');
    await page.keyboard.type('e.data.');
    await expect(options).toContainText(['address', 'items', 'note' + `"${markup}"`, 'order_id']);
    await screenshots(page, 'workbench-completion');
    await expectAccessible(page);
    await page.keyboard.type('address.po');
    await options.filter({hasText: 'post-code'}).click();
    await expect(script).toHaveText('export default (e, c) => e.data.address["post-code"]');
    await expect(request).toContainText('"8010"');
  });

  await test.step('errors mark their line, and an endless loop ends', async () => {
    const marked = page.locator('.cm-line:has(.cm-lintRange-error, .cm-lintPoint-error)');
    await write(page, 'Script', scriptWith('const a = 1;', 'const b = = 2;'));
    await expect(marked).toContainText('const b');
    await write(page, 'Script', scriptWith('event.data.none.name;', 'const b = 2;'));
    await expect(marked).toContainText('none.name');
    await expectUsable('workbench-error');
    await write(page, 'Script', scriptWith('for (;;);'));
    await expect(result.locator('.note.bad')).toContainText(/fuel|time/);
    await expect(marked).toHaveCount(0);
  });

  await test.step('Tab leaves the editor after Escape', async () => {
    await script.focus();
    await page.keyboard.press('Escape');
    await page.keyboard.press('Tab');
    await expect(page.getByRole('link', {name: 'What scripts can use'})).toBeFocused();
  });

  await test.step('a bad version shows its errors, with their events', async () => {
    await write(page, 'Script', bad);
    await showView(page, 'Changes');
    await expect(page.locator('.diff .add', {hasText: 'shop'})).toBeVisible();
    await page.getByRole('button', {name: 'Save', exact: true}).click();
    await page.getByRole('button', {name: 'Save anyway'}).click();
    await expectMessage(/Saved as erp-berlin@2/);
    const failed = await publishOrder('4714');
    await node.waitForFailures(hook, 1);

    await page.goto('/webhooks/plugins/erp-berlin');
    const error = page.locator('#errors li');
    await expect(error).toContainText(/erp-berlin@2 · ERP Berlin[^]*4714[^]*TypeError/);
    await expect(error.getByRole('link').first()).toHaveAttribute('href', '/webhooks/events/' + failed);
    await expect(page.getByRole('textbox', {name: 'Code of erp-berlin@2'})).toContainText(markup);
    await expectUsable('plugin-life');

    await page.getByLabel('Comparison').selectOption('Compare with erp-berlin@1');
    await expect(page.locator('.diff .del')).toHaveText(/'unknown'/);
    await expect(page.locator('.diff .add')).toHaveCount(2);
    await expectUsable('plugin-difference');
    await page.getByRole('link', {name: 'erp-berlin@1'}).click();
    await expect(page.getByRole('textbox', {name: 'Code of erp-berlin@1'})).toContainText('unknown');

    await error.getByRole('link', {name: 'Open in the editor'}).click();
    await expect(input).toContainText('4714');
    await expect(page.getByRole('button', {name: 'Go to line 3'})).toBeVisible();
  });

  await test.step('two clicks go back, and a third resends what has failed', async () => {
    await page.goto('/webhooks/plugins/erp-berlin');
    clicks.count = 0;
    await page.getByRole('button', {name: 'Roll back', exact: true}).click();
    const dialog = page.getByRole('dialog', {name: 'Roll back to erp-berlin@1'});
    await expect(dialog.locator('.card', {hasText: 'newly delivered'})).toContainText('2');
    await expectUsable('roll-back');
    await dialog.getByRole('button', {name: 'Roll back'}).click();
    await expectMessage(/erp-berlin@3 has the code of erp-berlin@1/);
    expect(clicks.count).toBe(2);

    const offer = page.getByRole('region', {name: 'Rollback of erp-berlin'});
    await expect(offer).toContainText('didn’t get since erp-berlin@2');
    await expect(offer).toContainText('1 event will be sent');
    await expect(page.getByRole('row', {name: /erp-berlin@3 same as @1/})).toBeVisible();
    await expectUsable('rolled-back');
    await offer.getByRole('button', {name: 'Resend 1 event'}).click();
    await expect.poll(() => arrived.at(-1)).toMatchObject({order_id: '4714', city: 'unknown'});
  });

  await test.step('the editor can roll back too, and says if that version fails', async () => {
    await node.addWebhook({name: 'Pinned', url: receiver.url, plugins: [{name: 'erp-berlin@3'}]});
    await page.goto('/webhooks/editor/erp-berlin');
    await page.getByRole('button', {name: 'Roll back'}).press('Enter');
    await page.getByRole('button', {name: 'Roll back anyway'}).press('Enter');
    await expect(script).toContainText('event.data.shop');
    await expect(page.getByText('These name erp-berlin@3')).toContainText('Pinned');
    await expect(page.getByRole('button', {name: 'Discard changes'})).toHaveCount(0);

    const offer = page.getByRole('region', {name: 'Rollback of erp-berlin'});
    await screenshots(page, 'workbench-rolled-back');
    await offer.getByRole('button', {name: 'Dismiss'}).click();
    await page.reload();
    await expect(script).toBeVisible();
    await expect(offer).toHaveCount(0);
  });

  await test.step('real events decide, and not the sample', async () => {
    await page.goto('/webhooks/editor?webhook=' + hook);
    await expect(input).toContainText('4714');
    await write(page, 'Script', scriptWith('event.data.note = event.data.note.trim();'));
    await page.getByLabel('Name').fill('notes');
    await node.must(200, 'PATCH', '/api/webhooks/' + hook, {plugins: []}, {'Edgerelay-Ask-First': 'false'});
    await page.getByRole('button', {name: 'Save and attach to ERP Berlin'}).click();
    const save = page.getByRole('button', {name: 'Save', exact: true});
    await expect(page.getByText('ERP Berlin uses this plugin')).toBeVisible();
    await expect(save).toHaveAttribute('aria-busy', 'false');

    await write(page, 'Script', scriptWith('event.data.note = event.data.note.trimEnd();'));
    await write(page, 'Config', '{"limit": 1}');
    await save.click();
    await page.getByRole('button', {name: 'Use this version'}).click();
    await expectMessage(/Saved as notes@2/);
  });

  await test.step('the page says that Config was not saved', async () => {
    await expect(page.getByText('Config is only for')).toContainText('To save it in ERP Berlin');
    await expectUsable('workbench-config');
  });

  await test.step('TypeScript is uploaded without its types', async () => {
    const buffer = Buffer.from('export default (event: {data: object}): object => event.data');
    await page.goto('/webhooks/plugins');
    await page.getByRole('button', {name: 'Upload plugin'}).click();
    await page.getByLabel('Name').fill('typed');
    await page.getByLabel('File (.wasm').setInputFiles({name: 'typed.ts', mimeType: 'video/mp2t', buffer});
    await page.getByRole('button', {name: 'Upload', exact: true}).click();
    await expect(page.getByRole('textbox', {name: 'Code of typed@1'})).toHaveText(/event\s*=>\s*event.data/);
  });
});
