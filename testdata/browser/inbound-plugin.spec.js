// The plugin of an inbound endpoint. This is one test, because each node compiles the JavaScript engine.
import {expectAccessible} from './fixtures/axe.js';
import {editorOf, resultOf, write} from './fixtures/editor.js';
import {sendOrder} from './fixtures/inbound.js';
import {saveSettings, screenshots} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

const split = `export default ({headers, body}, {config}) => ({
  events: config.topics.map(topic => ({topic, data: {id: body.id, was: headers['x-shopify-topic']}})),
});`;

test('a script for requests is written, tried, attached and removed', async ({page, node, guard}) => {
  guard.allowErrors('status of 409'); // of a plugin that fails its trial
  const shop = {name: 'shop', provider: 'shopify', secret: 'signing-key'};
  const {url} = (await node.must(201, 'POST', '/api/inbound', shop)).data;
  const button = name => page.getByRole('button', {name, exact: true}).last();
  const editor = page.getByRole('textbox', {name: 'Script'});
  const input = editorOf(page, 'Input');
  const choice = page.getByLabel('Plugin', {exact: true});
  const events = page.locator('[data-event]');
  const pluginOf = async name => (await node.get('/api/inbound/' + name)).plugin;
  const expectUsable = async name => {
    await expectAccessible(page);
    for (const width of [390, 1440]) {
      await page.setViewportSize({width, height: 900});
      await screenshots(page, `${name}-${width}`, {fullPage: true});
      expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(width);
    }
  };

  await test.step('a new script follows the choice of requests', async () => {
    await page.goto('/webhooks/editor');
    await page.getByLabel('Runs on').selectOption('Requests to shop');
    await expect(editor).toContainText('Receive');
    await button('Discard changes').click();
    await expect(page.getByLabel('Sample')).toHaveValue('shop.orders.create');
  });

  await test.step('the placeholders of an example are not attached', async () => {
    await page.goto('/webhooks/editor?inbound=shop');
    await page.getByLabel('Start from').selectOption('Shopware');
    await page.getByLabel('Name').fill('shopware');
    await button('Save and attach to shop').click();
    await expect(page.getByText('replace the example’s secret and url').first()).toBeVisible();
    expect(await pluginOf('shop')).toBeNull();
  });

  await test.step('examples run with requests that fit them', async () => {
    await page.goto('/webhooks/inbound/shop');
    await page.getByRole('link', {name: 'Write a script'}).click();
    await page.getByLabel('Start from').selectOption('Meta');
    await expect(page.locator('[data-response]')).toContainText('4711');
    await write(page, 'Input', '{"method": "GET", "query": {"hub.challenge": "<b>42"}}');
    await expect(page.locator('[data-response]')).toContainText('<b>42');

    await page.getByLabel('Start from').selectOption('Twilio');
    await expect(input).toContainText('<b>42'); // an edited input stays
    await page.getByLabel('Sample').selectOption('Request for Twilio');
    await expect(input).toContainText('MessageSid');
    const form = {headers: {'content-type': 'application/x-www-form-urlencoded'}, body: {MessageSid: 'SM&2'}};
    await write(page, 'Input', JSON.stringify(form));
    await expect(events).toContainText('"MessageSid": "SM&2"');

    await page.getByLabel('Start from').selectOption('Change the event');
    await page.getByLabel('Sample').selectOption('Sample request');
    await expect(input).toContainText('x-shopify-topic');
    await expect(events).toHaveText([/shop.orders.create/]);
  });

  await test.step('a script that fails is not attached without a question', async () => {
    await write(page, 'Script', split);
    await page.getByLabel('Name').fill('split');
    await button('Save and attach to shop').click();
    await button('Don’t use it').click();
    await expect(button('Go to line 2')).toBeVisible();
    expect(await pluginOf('shop')).toBeNull();
  });

  await test.step('it is attached with the config of the test', async () => {
    await write(page, 'Config', '{"topics": ["a", "b"]}');
    await expect(events).toHaveText([/shop\.a/, /shop\.b/]);
    await page.getByRole('tab', {name: 'Input'}).click();
    await button('Attach to shop').click();
    await expect(page.getByText('Each new version takes effect')).toBeVisible();
    await expect(page.locator('.note.warn')).toHaveCount(0);
    await expectUsable('inbound-editor');
    expect(await sendOrder(url, shop.secret)).toBe(200);
  });

  await test.step('a past event becomes the request', async () => {
    await node.must(202, 'POST', '/api/events', {event: 'shop.orders.paid', data: {id: 4711}});
    await page.getByLabel('Find a past event').fill('4711');
    await page.keyboard.press('Enter');
    await expect(events.first()).toContainText(/4711[^]*orders\/paid/);
  });

  await test.step('a version that fails on this request is not saved without a question', async () => {
    await write(page, 'Script', 'export default ({body}) => void body.line_items.length');
    await expect(button('Go to line 1')).toBeVisible();
    await button('Save').click();
    await button('Don’t use it').click();
    await button('Discard changes').click();
    expect(await node.get('/api/plugins/split')).toMatchObject({version: 1});
  });

  await test.step('the plugin’s page has the code, and leads to the endpoint', async () => {
    await page.goto('/webhooks/plugins');
    await page.getByRole('row', {name: /split Active/}).click();
    await expect(page.getByRole('textbox', {name: 'Code of split@1'})).toContainText('config.topics');
    await expectUsable('inbound-plugin');
    await page.getByRole('link', {name: 'inbound endpoint shop'}).click();
    await expect(page.getByRole('row', {name: /Accepted.*and 1 more/})).toBeVisible();
  });

  await test.step('a config is tried before it is saved', async () => {
    await page.getByLabel('Config').fill('{"topics": 1}');
    await choice.selectOption('split@1');
    await expect(resultOf(page).getByText('Plugin failed', {exact: true})).toBeVisible();
    await page.getByRole('button', {name: /^Save/}).click();
    await expect(page.getByRole('dialog')).toContainText('at the inbound endpoint shop');
    await button('Attach anyway').click();
    await expect
      .poll(() => pluginOf('shop'))
      .toEqual({name: 'split@1', config: {topics: 1}, on_error: 'keep'});
  });

  await test.step('a kept request is retried with the corrected config', async () => {
    for (let i = 0; i < 2; i++) expect(await sendOrder(url, shop.secret)).toBe(200);
    await page.goto('/webhooks/plugins/split');
    await expect(page.locator('#errors li').first()).toContainText(
      /split@1 · inbound endpoint shop[^]*line 2/,
    );
    await page.goBack();
    await expect(page.getByRole('row', {name: /Kept for a retry/})).toHaveCount(2);
    await button('Retry kept requests').click();
    await expect(page.getByText('1 request failed again')).toBeVisible();
    await expectUsable('inbound-with-plugin');
    await expect(button('Delete endpoint …')).toBeDisabled();

    await page.getByRole('link', {name: 'Inbound', exact: true}).first().click();
    const number = page.getByRole('link', {name: '2 kept requests'});
    await expect(number).toBeVisible();
    await expectUsable('inbound-list-kept');
    await number.click();
    const row = /(now|ago).*shop\.orders\.create.*split@1 threw TypeError in line 2/s;
    await expect(page.locator('tbody tr')).toHaveText([row, row]);
    await expectUsable('inbound-kept');

    await button('Retry kept requests').click();
    await page.getByRole('status').getByRole('button', {name: 'Erase …'}).click();
    await button('Erase request').click();
    await expect(page.getByText('1 request could not become events')).toBeVisible();
    await expect(page.locator('tbody tr')).toHaveCount(1);

    await page.getByRole('link', {name: 'shop', exact: true}).click();
    await page.getByLabel('Config').fill('{"topics": ["a"]}');
    await saveSettings(page);
    await button('Retry kept requests').click();
    await expect(page.getByText('1 request passed, with 1 new event')).toBeVisible();
    await expect(button('Retry kept requests')).toBeHidden();
  });

  await test.step('a new endpoint has its plugin from the start', async () => {
    await page.goto('/webhooks/inbound?create=woocommerce');
    await choice.selectOption('split');
    await page.getByLabel('Config').fill('{');
    await button('Create Endpoint').click();
    await expect(page.getByLabel('Config')).toHaveAttribute('aria-invalid', 'true');
    await expectUsable('inbound-create');

    await page.getByLabel('Config').fill('{"topics": []}');
    await button('Create Endpoint').click();
    await page.getByText('Show the PHP').click();
    expect(await pluginOf('woocommerce')).toEqual({name: 'split', config: {topics: []}, on_error: 'keep'});
  });

  await test.step('the plugin is removed', async () => {
    await choice.selectOption('None');
    await saveSettings(page);
    expect(await pluginOf('woocommerce')).toBeNull();
    await expectUsable('inbound-woocommerce');
  });
});
