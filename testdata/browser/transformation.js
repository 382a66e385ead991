// Writes a transformation, tries it, breaks and mends it, saves it and attaches it to a webhook.
import {browse, check, eventually, accessible, node} from './drive.js';

const {HOOK: hook} = process.env;
const api = async (page, path) => (await (await page.request.get(node + path)).json()).data;
const scriptOf = line => `export default function transform(event, ctx) {\n  ${line}\n  return event\n}`;
const good = scriptOf("event.data.greeting = 'hello'");
const broken = scriptOf('event.data.greeting = event.data.none.name');

await browse(async page => {
  await page.goto(node + '/webhooks/plugins');
  await page.getByRole('link', {name: 'New transformation'}).click();
  const editor = page.getByRole('textbox', {name: 'Script'});
  await editor.getByText('export default').waitFor();
  await accessible(page);
  const write = async text => {
    await editor.click();
    await page.keyboard.press('Control+a');
    await page.keyboard.press('Delete'); // or the browser would give the text the style of what it replaces
    await page.keyboard.insertText(text);
  };

  // An example is a start, and runs as it is.
  await page.getByLabel('Start from').selectOption('Message for Slack');
  await editor.getByText('Posts orders to Slack').waitFor();
  await page.getByRole('button', {name: 'Run'}).click();
  await page.locator('.diff .add', {hasText: 'order.created'}).waitFor();

  // An error is shown at its place.
  await write(broken);
  await page.keyboard.press('Control+Enter');
  await page.locator('[data-decision=error]').waitFor();
  await page.getByRole('button', {name: 'Error in line 2'}).click();
  await editor.and(page.locator(':focus')).waitFor();
  await page.keyboard.type('mended = ');
  await editor.getByText('greeting = mended = event').waitFor();
  await accessible(page);

  await write(good);
  await page.getByRole('button', {name: 'Error in line 2'}).waitFor({state: 'detached'});
  await page.keyboard.press('Control+Enter');
  await page.locator('.diff .add', {hasText: 'greeting'}).waitFor();

  await page.getByRole('button', {name: 'Save'}).click();
  await page.getByText('Enter a name.').waitFor();
  await page.getByLabel('Name').fill('greet');
  await page.getByRole('button', {name: 'Save'}).dblclick();
  await page.getByText('Saved as greet@1').waitFor();
  check('the address is that of the plugin', page.url() === node + '/webhooks/editor/greet', page.url());
  await page.getByRole('button', {name: 'Attach'}).click();
  await page.getByRole('listitem').getByRole('link', {name: 'Orders'}).waitFor();
  const {plugins} = await api(page, '/api/webhooks/' + hook);
  const isLatest = plugins.length === 1 && plugins[0].name === 'greet';
  check('the webhook uses the latest version', isLatest, JSON.stringify(plugins));
  await accessible(page);

  // A version that fails goes live only if somebody accepts that.
  await write(broken);
  await page.getByRole('button', {name: 'Save'}).click();
  await page.getByRole('dialog').getByText('TypeError').waitFor();
  await accessible(page);
  await page.getByRole('button', {name: 'Don’t use it'}).click();
  await page.getByText('No version was created').waitFor();
  check('there is one version', (await api(page, '/api/plugins/greet/versions')).length === 1);
  await write(good.replace('hello', 'welcome'));
  await page.getByRole('button', {name: 'Save'}).click();
  await page.getByText('Saved as greet@2').waitFor();

  await page.request.post(node + '/api/events', {data: {event: 'order.created', data: {order_id: 'ord_1'}}});
  await page.goto(node + '/webhooks/plugins/greet');
  await page.getByRole('link', {name: 'Edit script'}).waitFor();
  await page.getByRole('link', {name: 'greet@1'}).click();
  await editor.getByText("'hello'").waitFor();
  const isDelivered = log => log.some(a => a.status === 'succeeded');
  await eventually('the event is delivered', () => api(page, `/api/webhooks/${hook}/logs`), isDelivered);

  // Numbers that a double can't represent keep their digits. Requests are text here, so that the test doesn't round.
  const send = (method, path, data) =>
    page.request.fetch(node + path, {method, data: Buffer.from(data), headers: {'Content-Type': 'application/json'}});
  const setPlugins = list => send('PATCH', '/api/webhooks/' + hook, `{"plugins":${list}}`);
  const hasPlugins = async (what, list) => {
    const text = await (await page.request.get(node + '/api/webhooks/' + hook)).text();
    check(what, text.includes(`"plugins":${list}`), text);
  };
  const entry = (name, config, onError = 'retry') => `{"name":"${name}","config":${config},"on_error":"${onError}"}`;
  const attach = page.getByRole('button', {name: 'Attach', exact: true});
  const other = entry('other', '{"id":1234567890123456789}');
  await page.request.post(node + '/api/plugins?name=other', {data: good, headers: {'Content-Type': 'text/javascript'}});
  await setPlugins(`[${other}]`);
  await send('POST', '/api/events', '{"id":"long","event":"order.created","data":{"n":12345678901234567890}}');
  await page.goto(node + '/webhooks/editor/greet?event_id=long');
  await page.getByLabel('Config').fill('{"ratio": 0.12345678901234567891}');
  await page.getByRole('button', {name: 'Run'}).click();
  await page.locator('.diff .add', {hasText: '12345678901234567890'}).waitFor();
  await attach.click();
  await page.getByRole('listitem').getByRole('link', {name: 'Orders'}).waitFor();
  await hasPlugins('Attach keeps all digits', `[${other},${entry('greet', '{"ratio":0.12345678901234567891}')}]`);
  await page.goto(node + `/webhooks/${hook}/settings`);
  await page.getByLabel('Config of plugin 2').fill('{"id": 9007199254740993}');
  await page.getByRole('button', {name: 'Save changes'}).click();
  await page.getByText('Unsaved changes').waitFor({state: 'detached'});
  await hasPlugins('the settings keep all digits', `[${other},${entry('greet', '{"id":9007199254740993}')}]`);

  // A webhook that names a version keeps its configs when it changes to the latest one.
  const chain = name => `[${entry(name, '{"fields":["email"]}', 'drop')},${other},${entry(name, '{"fields":[]}')}]`;
  await setPlugins(chain('greet@2'));
  await page.goto(node + '/webhooks/editor/greet');
  await page.getByText('uses greet@2').waitFor();
  await write(good.replace('hello', 'good day'));
  await page.getByText('Save your changes first').waitFor();
  check('unsaved changes can’t be attached', await attach.isDisabled());
  await page.getByRole('button', {name: 'Save'}).click();
  await page.getByText('keeps its own config, and always uses the latest version, now greet@3').waitFor();
  const shown = await page.getByLabel('Config').inputValue();
  check('the test still has the config of the webhook', shown.includes('email'), shown);
  await page.getByLabel('Config').fill('{"only": "a test"}');
  await attach.click();
  await page.getByText('uses greet@2').waitFor({state: 'detached'});
  await hasPlugins('Attach keeps the configs', chain('greet'));
}, {expected: ['status of 409']});
