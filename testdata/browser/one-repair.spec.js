// Resend repairs an outage, a wrong filter and a wrong script, in few clicks after the correction.
import {write} from './fixtures/editor.js';
import {saveSettings, screenshots} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

const afterAnHour = {max_retries: 5, retry: {initial_delay_ms: 3_600_000, max_delay_ms: 3_600_000}};

async function expectAllRight(page) {
  await page.goto('/webhooks/overview');
  await expect(page.getByText('Everything is all right.')).toBeVisible();
}

test('an outage takes three clicks from the list of webhooks', async ({page, node, receiver}) => {
  receiver.respond = () => ({status: 500});
  const hook = await node.addWebhook({name: 'ERP', url: receiver.url, ...afterAnHour});
  await node.publishMany(3);
  await node.waitForAttempts(hook, 3);
  receiver.respond = () => {};

  await page.goto('/webhooks');
  await page.getByRole('link', {name: 'ERP'}).first().click();
  await page.getByRole('button', {name: 'Resend now'}).click();
  const dialog = page.getByRole('dialog');
  await expect(dialog).toContainText('3 events will be sent: 3 waiting.');
  await screenshots(page, 'repair-outage');
  await dialog.getByRole('button', {name: 'Resend 3 events'}).click();

  await expect(dialog).toContainText('3 waiting events were brought forward.');
  await node.waitForAttempts(hook, 6);
  await expectAllRight(page);
});

test('a wrong filter takes one click after saving', async ({page, node, receiver}) => {
  const hook = await node.addWebhook({url: receiver.url, filter: 'data.address.country == "DE"'});
  for (const data of [{address: {country: 'DE'}}, {}, {}]) await node.publish('order.created', data);
  await node.waitForFailures(hook, 2);

  await page.goto(`/webhooks/${hook}/failures`);
  await expect(page.getByText('Filter error: the event has no data.address').first()).toBeVisible();
  await screenshots(page, 'repair-filter-failures');

  await page.goto(`/webhooks/${hook}/settings#events`);
  await page.getByLabel('Filter').fill('!has(data.address) || data.address.country == "DE"');
  await saveSettings(page);
  const offer = page.getByRole('region', {name: 'Earlier events'});
  await expect(offer).toContainText('2 events will be sent: 2 failed.');
  await screenshots(page, 'repair-filter');
  await offer.getByRole('button', {name: 'Resend 2 events'}).click();

  await expect(offer).toContainText('2 delivered, 0 failed, 0 waiting');
  await expectAllRight(page);
});

test('a wrong script takes one click after saving', async ({page, node, receiver}) => {
  const scriptFor = field => `export default ({data}) => ({${field}: data.order_id})`;
  await node.must(201, 'POST', '/api/plugins?name=erp', scriptFor('wrong'), {
    'Content-Type': 'text/javascript',
  });
  const arrived = [];
  receiver.respond = ({body}) => (body.includes('"wrong"') ? {status: 400} : void arrived.push(body));

  const hook = await node.addWebhook({url: receiver.url, plugins: [{name: 'erp'}], max_retries: 1});
  await node.publish();
  await node.waitForFailures(hook, 1);
  await node.must(200, 'PATCH', '/api/webhooks/' + hook, afterAnHour);
  await node.publishMany(2);
  await node.waitForAttempts(hook, 3);

  await page.goto('/webhooks/editor/erp');
  await write(page, 'Script', scriptFor('order'));
  await page.getByRole('button', {name: 'Save'}).click();
  await page.getByRole('button', {name: 'Use this version'}).click();

  const offer = page.getByRole('region', {name: 'Earlier events'});
  await expect(offer).toContainText('3 events will be sent: 1 failed, 2 waiting.');
  await screenshots(page, 'repair-script');
  await offer.getByRole('button', {name: 'Resend 3 events'}).click();

  await expect.poll(() => arrived).toHaveLength(3);
  await expectAllRight(page);
});
