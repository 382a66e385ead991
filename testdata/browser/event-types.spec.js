// Event types: editing them in the admin UI, and the catalogue in the portal.
import {expectAccessibleInBothThemes} from './fixtures/axe.js';
import {sendOrder} from './fixtures/inbound.js';
import {expectNoDialog, expectNoSidewaysScrolling, phone, screenshots} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

const invoice = {
  description: 'An invoice was paid in full',
  sample: {invoice_id: 'inv_1042', total: '99.90'},
  schema: {type: 'object', required: ['invoice_id'], properties: {invoice_id: {type: 'string'}}},
};

test.beforeEach(({guard}) => guard.allowErrors('status of 40'));

test('an event type is created, edited and deleted', {tag: '@screenshots'}, async ({page, node}) => {
  const dialog = page.getByRole('dialog').last();
  const click = name => dialog.getByRole('button', {name, exact: true}).click();
  const expectFault = async (label, text) => {
    await click('Create Event Type');
    await expect(dialog.getByLabel(label)).toHaveAccessibleDescription(text);
  };
  await page.goto('/webhooks/event-types');
  await page.getByRole('button', {name: 'Create Event Type'}).click();

  await test.step('errors are at their fields', async () => {
    for (const [name, text] of [
      ['orders create', 'must be 1 to 128 characters'],
      ['..', 'Enter a name'],
      ['order.created', 'exists'],
    ]) {
      await dialog.getByLabel('Name').fill(name);
      await expectFault('Name', new RegExp(text));
    }
    await dialog.getByLabel('Name').fill('invoices/Paid');
    await dialog.getByLabel('Sample').fill('{"id": 12345678901234567891');
    await expectFault('Sample', /valid JSON/);
    await dialog.getByLabel('Sample').fill('{"id": 12345678901234567891}');
    await dialog.getByLabel('Schema').fill('{"type": "objekt"}');
    await expectFault('Schema', /schema.type must be/);
    await expectAccessibleInBothThemes(page);
    await screenshots(page, 'type-form');
  });

  await test.step('the new type has all digits, and a warning about its pattern', async () => {
    await dialog.getByLabel('Schema').fill('{"properties": {"note": {"pattern": "(?<=a)b"}}}');
    await dialog.getByLabel('References').fill('id,payer.email ');
    await dialog.getByLabel('Hide from customers').check();
    await click('Create Event Type');
    await expect(dialog.getByText('the pattern (?<=a)b is not checked')).toBeVisible();
    await expect(dialog.getByText('12345678901234567891').first()).toBeVisible();
    await expect(dialog.getByText('id, payer.email')).toBeVisible();
    await screenshots(page, 'type');
  });

  await test.step('an edit changes only its field', async () => {
    await click('Edit');
    await expect(dialog.getByLabel('Sample')).toHaveValue(/12345678901234567891/);
    await dialog.getByLabel('Description').fill(invoice.description);
    await click('Save changes');
    await expect(dialog.getByText(invoice.description)).toBeVisible();
    expect((await node.must(200, 'GET', '/api/event-types/invoices%2FPaid')).data.hidden).toBe(true);
  });

  await click('Delete event type …');
  await click('Delete event type');
  await expectNoDialog(page);
  await expect(page.getByRole('button', {name: 'invoices/Paid'})).toHaveCount(0);
});

test('the type of an inbound endpoint stores other data with a warning', async ({page, node}) => {
  const shop = {name: 'shop', provider: 'shopify', secret: 'signing-key'};
  const {url} = (await node.must(201, 'POST', '/api/inbound', shop)).data;
  await sendOrder(url, shop.secret);
  const dialog = page.getByRole('dialog').last();
  const click = name => dialog.getByRole('button', {name, exact: true}).click();

  await page.goto('/webhooks/event-types?type=shop.orders.create');
  await click('Edit');
  await expect(dialog.getByLabel('Schema')).toHaveAccessibleDescription(/stored with a warning/);
  await dialog.getByLabel('Schema').fill('{"required": ["total"]}');
  await click('Preview');
  await expect(dialog.getByText('1 of 1 recent event would be stored with a warning')).toBeVisible();
  await screenshots(page, 'inbound-type-form');

  await click('Save anyway');
  await expect(dialog.locator('p.note', {hasText: 'stored with a warning'})).toBeVisible();
  await expect(dialog).not.toContainText('schema refuses');
  expect(await sendOrder(url, shop.secret)).toBe(200);
  await screenshots(page, 'inbound-type');
  await click('Delete event type …');
  await expect(dialog).toContainText('adds the type again');
});

test('the built-in types are removed once no webhook needs them', async ({page, node}) => {
  const hook = await node.addWebhook({name: 'Warehouse', events: ['order.*']});
  await page.goto('/webhooks/event-types');
  await page.getByLabel('Include the types of a shop').uncheck();
  await page.getByRole('button', {name: 'Save setting'}).click();
  await expect(page.getByRole('alert')).toContainText('Warehouse');
  await node.must(200, 'DELETE', '/api/webhooks/' + hook);
  await page.getByRole('button', {name: 'Save setting'}).click();
  await expect(page.getByText('No event types yet')).toBeVisible();
});

test('a customer finds the visible types, own ones first', {tag: '@screenshots'}, async ({page, node}) => {
  await node.must(200, 'PUT', '/api/event-types/invoice.paid', invoice);
  await node.must(200, 'PUT', '/api/event-types/internal.fraud_flagged', {hidden: true});
  await node.addKey({name: 'Me', role: 'admin'});
  await page.goto((await node.must(201, 'POST', '/api/portal-links', {customer: 'cus_green'})).data.url);
  await page.getByRole('link', {name: 'Create Webhook'}).click();
  await expect(page.locator('.types label').first()).toHaveText(/invoice.paid\s*An invoice was paid in full/);
  await screenshots(page, 'portal-picker');

  await page.getByRole('link', {name: 'Event types'}).click();
  await expect(page.getByRole('row').first()).toContainText(invoice.description);
  await expect(page.getByText('fraud_flagged')).toHaveCount(0);
  await expectAccessibleInBothThemes(page);
  await screenshots(page, 'portal-types');
  await page.setViewportSize(phone);
  await expectNoSidewaysScrolling(page);
  await page.getByRole('button', {name: 'invoice.paid'}).click();
  await expect(page.getByRole('dialog')).toContainText(
    /"event": "invoice.paid".*"data": \{.*inv_1042.*"required"/s,
  );
  await screenshots(page, 'phone-portal-type');
});

test('a name in an address stays inside the path of its request', async ({page}) => {
  await page.goto('/webhooks/plugins/..%2Fevent-types%2Forder.created');
  await expect(page.getByRole('alert').first()).toContainText('no such plugin');
});
