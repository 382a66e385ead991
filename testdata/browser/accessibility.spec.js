// Pages and their dialogs fit the screen and have no serious accessibility fault, in both themes.
import {expectAccessibleInBothThemes} from './fixtures/axe.js';
import {warehouseClosed} from './fixtures/data.js';
import {closeDialog, desktop, expectLoaded, expectNoSidewaysScrolling, phone} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

for (const [device, size] of Object.entries({phone, desktop})) {
  const tag = size === desktop ? ['@screenshots', '@sweep'] : []; // only make screenshots has time for both
  test(`pages and dialogs are accessible on a ${device}`, {tag}, async ({page, node, receiver}) => {
    receiver.respond = ({event}) =>
      event === 'order.created' ? warehouseClosed : {status: 422, body: 'Unknown order'};
    await node.addPlugin('redact');
    const hook = await node.addWebhook({url: receiver.url, max_retries: 1});
    await node.addWebhook({customer: 'cus_3'});
    for (const event of ['order.created', 'order.refunded']) await node.publishMany(3, event);
    await node.waitForFailures(hook, 6);
    const dialogButtons = {
      [`/webhooks/${hook}/failures`]: [/^Resend all/, /^order\./],
      '/webhooks/failures': [/^Resend all/],
      '/webhooks/audit': [],
      '/webhooks/cluster': [],
      '/webhooks/customers': [],
      '/webhooks/customers/cus_3': [/^Create Portal Link/],
      '/webhooks/settings': [],
      '/webhooks/tenants': [/^Create Tenant/],
      '/webhooks/event-types': [/^order\.created/],
      '/webhooks/overview': [],
      '/webhooks/plugins': [/^Upload plugin/],
      '/webhooks/plugins/redact': [],
    };
    await page.setViewportSize(size);
    for (const [path, buttons] of Object.entries(dialogButtons)) {
      await page.goto(path);
      await expectLoaded(page);
      if (size === phone) await expectAccessibleInBothThemes(page); // screenshots.spec.js has the desktop
      await expectNoSidewaysScrolling(page);
      for (const name of buttons) {
        await page.getByRole('button', {name}).first().click();
        await expect(page.getByRole('dialog')).toBeVisible();
        await expectAccessibleInBothThemes(page);
        await closeDialog(page);
      }
    }
  });
}
