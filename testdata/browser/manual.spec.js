// The manual that a node serves.
import {expectAccessibleInBothThemes} from './fixtures/axe.js';
import {desktop, expectNoSidewaysScrolling, phone, screenshots} from './fixtures/page.js';
import {expect, test} from './fixtures/test.js';

test('a search leads from any page to a section', {tag: '@screenshots'}, async ({page}) => {
  const field = page.getByRole('searchbox', {name: 'Search the manual'});
  await page.setViewportSize(phone);
  await page.goto('/docs/upgrading');
  await expect(field).toBeInViewport({ratio: 1});
  await field.fill('how do I change the secret?');
  await field.press('Enter');
  await expect(page.locator('main mark').first()).toBeVisible();
  await expect(field).toHaveValue('how do I change the secret?');
  await expectNoSidewaysScrolling(page);
  await screenshots(page, 'phone-manual-search');
  await page.setViewportSize(desktop);
  await expectAccessibleInBothThemes(page);
  await screenshots(page, 'manual-search');
  await page.getByRole('link', {name: 'Changing the secret'}).click();
  await expect(page).toHaveURL('/docs/receiving#changing-the-secret');
  await expect(page.getByRole('heading', {name: 'Changing the secret'})).toBeInViewport();
});

test('no column of a wide table is out of sight', async ({page}) => {
  for (const size of [phone, desktop]) {
    await page.setViewportSize(size);
    await page.goto('/docs/configuration');
    const hidden = await page
      .locator('table')
      .evaluateAll(all => all.map(t => t.scrollWidth - t.clientWidth));
    expect(Math.max(...hidden)).toBe(0);
  }
});
