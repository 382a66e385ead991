// The editor for scripts in JavaScript. This is one test, because each node compiles the JavaScript engine.
import {expectAccessible} from './fixtures/axe.js';
import {editorOf, showView, write as writeInto} from './fixtures/editor.js';
import {closeDialog, saveSettings, screenshots} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

const scriptWith = line => `export default function transform(event, ctx) {\n  ${line}\n  return event\n}`;
const greeting = text => scriptWith(`event.data.greeting = '${text}'`);
const broken = scriptWith('event.data.greeting = event.data.none.name');

// Chains are built and compared as text, because JSON.parse would round their long numbers.
const entry = (name, config, onError = 'retry') =>
  `{"name":"${name}","config":${config},"on_error":"${onError}"}`;
const other = entry('other', '{"id":1234567890123456789}');

test('a script is written, tested, saved and attached', async ({
  page,
  node,
  receiver,
  guard,
  expectMessage,
}) => {
  const received = [];
  receiver.respond = ({body}) => void received.push(body);
  const hook = await node.addWebhook({url: receiver.url});
  const editor = page.getByRole('textbox', {name: 'Script'});
  const save = page.getByRole('button', {name: 'Save', exact: true});
  const attach = page.getByRole('button', {name: 'Attach to Orders', exact: true});
  const attached = page.getByText('Orders uses this plugin');
  const added = hasText => page.locator('.diff .add', {hasText});
  const write = text => writeInto(page, 'Script', text);
  const setChain = chain => node.must(200, 'PATCH', '/api/webhooks/' + hook, `{"plugins":[${chain}]}`);
  const expectChain = async chain =>
    expect((await node.must(200, 'GET', '/api/webhooks/' + hook)).text).toContain(`"plugins":[${chain}]`);

  await test.step('an example runs without changes', async () => {
    await page.goto('/webhooks/plugins');
    await page.getByRole('link', {name: 'Create Script'}).click();
    await expect(editor).toContainText('export default');
    await expectAccessible(page);
    await page.getByLabel('Start from').selectOption('Message for Slack');
    await expect(editor).toContainText('Posts orders to Slack');
    await showView(page, 'Changes');
    await expect(added('order.created')).toBeVisible();
    await expect(page.locator('.diff .del')).toHaveCount(0); // they would push the output out of the box
    await page.getByRole('button', {name: /^\d+ removed lines$/}).click();
    await expect(page.locator('.diff .del').first()).toBeVisible();
  });

  await test.step('an error leads to its place in the script', async () => {
    const error = page.getByRole('button', {name: 'Go to line 2'});
    await write(broken);
    await expect(page.locator('[data-decision=error]')).toBeVisible();
    await error.click();
    await expect(editor).toBeFocused();
    await page.keyboard.insertText('fixed = ');
    await expect(editor).toContainText('greeting = fixed = event');
    await expectAccessible(page);
    await write(greeting('hello'));
    await expect(error).toHaveCount(0);
    await expect(added('greeting')).toBeVisible();
  });

  await test.step('the script is saved under a name, and attached to a webhook', async () => {
    await save.click();
    await expect(page.getByText('Enter a name.')).toBeVisible();
    await page.getByLabel('Name').fill('greet');
    const second = await node.addWebhook({name: 'Stock', events: ['product.*']});
    await save.dblclick();
    await expectMessage(/Saved as greet@1/);
    await expect(page).toHaveURL('/webhooks/editor/greet');
    const select = page.getByLabel('Runs on');
    await select.selectOption('Orders');
    await attach.click();
    await expect(attached).toBeVisible();
    await expect(select).toHaveValue(hook);
    expect((await node.get('/api/webhooks/' + hook)).plugins).toMatchObject([{name: 'greet'}]);
    await node.must(200, 'DELETE', '/api/webhooks/' + second);
    await expectAccessible(page);
  });

  await test.step('a version that fails is not created unless the user accepts that', async () => {
    guard.allowErrors('status of 409');
    await write(broken);
    await save.click();
    await expect(page.getByRole('dialog').getByText('TypeError')).toBeVisible();
    await expectAccessible(page);
    await page.getByRole('button', {name: 'Don’t use it'}).click();
    await expect(page.getByText('No version was created')).toBeVisible();
    expect(await node.get('/api/plugins/greet/versions')).toHaveLength(1);
  });

  await test.step('deliveries use a new version, and the old one can be read', async () => {
    await write(greeting('welcome'));
    await save.click();
    await expectMessage(/Saved as greet@2/);
    await screenshots(page, 'script-corrected');
    await page
      .getByRole('region', {name: 'Earlier events'})
      .getByRole('button', {name: 'Choose events'})
      .click();
    await expect(page.getByRole('dialog')).toContainText('will be sent');
    await closeDialog(page);
    await node.publish();
    await page.goto('/webhooks/plugins/greet');
    await expect(page.getByRole('link', {name: 'Edit script'})).toBeVisible();
    await page.getByRole('link', {name: 'greet@1'}).click();
    await page.getByRole('link', {name: 'Edit this version'}).click();
    await expect(page.getByRole('heading', {name: 'Edit greet@1'})).toBeVisible();
    await expect(editor).toContainText("'hello'");
    await writeInto(page, 'Config', '{}');
    await expect(page.getByRole('button', {name: 'Save and attach to Orders'})).toBeVisible(); // not greet@2
    const statuses = async () => (await node.get(`/api/webhooks/${hook}/logs`)).map(a => a.status);
    await expect.poll(statuses).toContain('succeeded');
    expect(received[0]).toContain('"greeting":"welcome"');
  });

  await test.step('the request is shown as it will be sent', async () => {
    const request = page.locator('[data-request]');
    await page.goto('/webhooks/editor/greet');
    await expect(attached).toBeVisible();
    await write(scriptWith(`return '<a>text</a>'`));
    await expect(request).toContainText('"<a>text</a>"');
    await showView(page, 'Changes');
    await expect(added('"<a>text</a>"')).toBeVisible();
    await showView(page, 'Exact');
    await expect(request).toContainText('X-Webhook-Attempt: 1');
    await write(
      scriptWith(`ctx.setMethod('PUT'); ctx.setPath('/1'); return ctx.raw('text/xml', '<a>text</a>')`),
    );
    await expect(request).toContainText(/PUT http:\/\/127\.0\.0\.1\S+\/1\n[^]*Content-Type: text\/xml/);
    await expect(request.getByText('<a>text</a>', {exact: true})).toBeVisible();
    await expectAccessible(page);
  });

  await test.step('the button Preview saves nothing', async () => {
    await page.getByRole('button', {name: 'Preview'}).click();
    const preview = page.getByRole('dialog', {name: 'What this version would change'});
    await expect(preview.locator('.diff .add', {hasText: '<a>text</a>'})).toBeVisible();
    await expectAccessible(page);
    await closeDialog(page);
    expect(await node.get('/api/plugins/greet/versions')).toHaveLength(2);
  });

  await test.step('the preview comes before a version is saved', async () => {
    const preview = page.getByRole('dialog', {name: 'What this version changes'});
    await save.click();
    await expect(preview.locator('.card', {hasText: 'changed'})).toContainText('1');
    await expect(preview.locator('.diff .add', {hasText: '<a>text</a>'})).toBeVisible();
    await expectAccessible(page);
    await preview.getByRole('button', {name: 'Don’t use it'}).click();
    await expect(page.getByText('No version was created')).toBeVisible();
    expect(await node.get('/api/plugins/greet/versions')).toHaveLength(2);
    await page.getByRole('button', {name: 'Discard changes'}).click();
  });

  await test.step('the settings of a webhook have a preview too', async () => {
    await page.goto(`/webhooks/${hook}/settings#events`);
    await page.getByLabel('Filter').fill('1 > 2');
    await page.getByRole('button', {name: 'Preview'}).click();
    await expect(page.locator('.card', {hasText: 'newly skipped'})).toContainText('1');
    await expect(page.getByText('skipped: the filter does not match')).toBeVisible();
    await closeDialog(page);
    await page.getByRole('button', {name: 'Discard'}).click();
  });

  await test.step('long numbers keep their digits', async () => {
    await node.must(201, 'POST', '/api/plugins?name=other', greeting('hello'), {
      'Content-Type': 'text/javascript',
    });
    await setChain([other]);
    const event = '{"id":"long","event":"order.created","data":{"n":12345678901234567890}}';
    await node.must(202, 'POST', '/api/events', event);
    await page.goto('/webhooks/editor/greet?event_id=long');
    await expect(editorOf(page, 'Input')).toContainText('12345678901234567890');
    await writeInto(page, 'Config', '{"ratio": 0.12345678901234567891}');
    await expect(page.getByText('It also runs other')).toBeVisible();
    await showView(page, 'Changes');
    await expect(added('12345678901234567890')).toBeVisible();
    await attach.click();
    await expect(attached).toBeVisible();
    await expectChain([other, entry('greet', '{"ratio":0.12345678901234567891}')]);
    await page.goto(`/webhooks/${hook}/settings#plugins`);
    await page.getByLabel('Config of plugin 2').fill('{"id": 9007199254740993}');
    await saveSettings(page);
    await expectChain([other, entry('greet', '{"id":9007199254740993}')]);
  });

  await test.step('a webhook keeps its configs when it changes to the latest version', async () => {
    const chain = name => [entry(name, '{"fields":["email"]}', 'drop'), other, entry(name, '{"fields":[]}')];
    await setChain(chain('greet@2'));
    await page.goto('/webhooks/editor/greet');
    await expect(page.getByText('uses greet@2')).toBeVisible();
    await write(greeting('good day'));
    await page.getByRole('tab', {name: 'Config (set)'}).click();
    await expect(editorOf(page, 'Config')).toContainText('email');
    await page.getByRole('button', {name: 'Save and attach to Orders'}).click();
    await expectMessage(/Saved as greet@3/);
    await expect(page.getByText('uses greet@2')).toHaveCount(0);
    await expectChain(chain('greet'));

    await writeInto(page, 'Config', '{"fields": ["phone"]}');
    await expect(page.getByText('has another config than the test')).toBeVisible();
    await attach.click();
    await expect(attached).toBeVisible();
    await expectChain(chain('greet').with(0, entry('greet', '{"fields":["phone"]}', 'drop')));
  });

  await test.step('an untouched example has no changes after it is saved', async () => {
    await page.goto('/webhooks/editor?webhook=' + hook);
    await expect(page.getByLabel('Name')).toHaveAttribute('placeholder', 'orders');
    await save.click();
    await expectMessage(/Saved as orders@1/);
    await expect(save).toHaveAttribute('aria-busy', 'false');
    await expect(page.getByRole('button', {name: 'Discard changes'})).toHaveCount(0);
  });

  await test.step('another webhook does not get that config, and is asked about its own events', async () => {
    const third = await node.addWebhook({name: 'Third', url: receiver.url});
    await page.goto('/webhooks/editor?webhook=' + third);
    await write(scriptWith(`if (event.id === 'long') throw new Error('too long')`));
    await page.getByRole('button', {name: 'Save and attach to Third'}).click();
    await expect(page.getByRole('dialog')).toContainText('newly failing: long');
    await page.getByRole('button', {name: 'Don’t use it'}).click();
    await expect(page.getByRole('button', {name: 'Attach to Third', exact: true})).toBeVisible();

    await page.goto('/webhooks/editor/greet');
    await expect(page.getByRole('tab', {name: 'Config (set)'})).toBeVisible();
    await writeInto(page, 'Config', '{"token": "of Orders"}');
    await page.getByLabel('Runs on').selectOption('Third');
    await page.getByRole('button', {name: 'Attach to Third'}).click();
    await expect(page.getByText('Third uses this plugin')).toBeVisible();
    expect((await node.get('/api/webhooks/' + third)).plugins).toMatchObject([{name: 'greet', config: null}]);
  });
});
