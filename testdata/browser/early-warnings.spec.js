// Warnings that come before events are refused: a schema that doesn't fit, and a key that expires.
import {expectAccessibleInBothThemes} from './fixtures/axe.js';
import {screenshots, signIn} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

test.beforeEach(({guard}) => guard.allowErrors('status of 401'));

test(
  'a schema that refuses recent events needs a second click',
  {tag: '@screenshots'},
  async ({page, node}) => {
    for (const total of [150, '150.00', '20.00']) await node.publish('order.created', {total});
    const dialog = page.getByRole('dialog').last();
    const button = name => dialog.getByRole('button', {name, exact: true});
    await page.clock.install();
    await page.goto('/webhooks/event-types?type=order.created');
    await button('Edit').click();

    await dialog.getByLabel('Schema').fill('{"required": ["total"]}');
    await button('Preview').click();
    await expect(dialog.getByText('accepts 3 of 3 recent events')).toBeVisible();

    await dialog.getByLabel('Schema').fill('{"properties": {"total": {"type": "number"}}}');
    await expect(dialog.getByText('accepts 3 of 3')).toBeHidden();
    await button('Save changes').dblclick();
    await expect(dialog.getByText('would refuse 2 of 3 recent events')).toBeInViewport();
    await expect(dialog.getByText('data.total must be')).toBeVisible();
    await expectAccessibleInBothThemes(page);
    await screenshots(page, 'schema-preview');
    expect((await node.get('/api/event-types/order.created')).schema).toBeUndefined();

    await page.clock.fastForward(1000); // forms take an earlier click for a part of the double click
    await button('Save anyway').click();
    await expect(dialog.getByText('refuses 2 of the newest 3 events')).toBeVisible();
  },
);

test('a key that expires is announced until it is revoked', {tag: '@screenshots'}, async ({page, node}) => {
  await node.addWebhook({name: 'ERP', url: 'https://127.0.0.1:1/', events: ['payment.*']});
  const admin = await node.addKey({name: 'Me', role: 'admin'});
  const soon = new Date(Date.now() + 3_600_000).toISOString();
  const expiring = {name: 'checkout', role: 'publish', expires_at: soon};
  const checkout = await node.addKey(expiring);
  await fetch(node.url + '/api/event-types', {headers: {Authorization: 'Bearer ' + checkout}});
  const notice = page.getByText('The API key "checkout" expires on');

  await page.goto('/webhooks/overview');
  await signIn(page, admin);
  await expect(notice).toBeVisible();
  await screenshots(page, 'expiry-overview');
  await expect(page.getByText('Everything is all right')).toBeHidden();

  await page.getByRole('link', {name: 'View keys'}).click();
  const revoke = page.getByRole('row', {name: 'checkout'}).getByRole('button', {name: 'Revoke'});
  await expect(revoke).toBeVisible();
  await expect(notice).toBeVisible();
  await expectAccessibleInBothThemes(page);
  await screenshots(page, 'expiry-keys');

  await revoke.click();
  await page.getByRole('button', {name: 'Revoke key'}).click();
  await expect(notice).toBeHidden();
});
