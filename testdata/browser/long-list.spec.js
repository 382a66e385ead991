// A list of LIST_WEBHOOKS webhooks.
import {expect, test} from './fixtures/test.js';

const count = Number(process.env.LIST_WEBHOOKS || 1000);

test.beforeEach(async ({page, node}) => {
  let next = 0;
  const addWebhooks = async () => {
    while (next < count) await node.addWebhook({name: 'webhook ' + next++, events: ['*']});
  };
  await Promise.all(Array.from({length: 10}, addWebhooks));
  await page.goto('/webhooks');
  await expect(page.locator('tbody tr').nth(20)).toBeVisible();
});

/**
 * Scrolls to the end with the mouse wheel, and checks that only the rows near the window are drawn.
 * @param {import('@playwright/test').Page} page
 */
async function scrollToEnd(page) {
  const rowHeight = (await page.locator('tbody tr.go').first().boundingBox()).height;
  const nextFrame = async () => {
    await new Promise(requestAnimationFrame);
    const bottom = scrollY + innerHeight;
    const hasMore = [...document.querySelectorAll('main button')].some(b => b.textContent === 'Load more');
    const isAtEnd = !hasMore && bottom >= document.documentElement.scrollHeight - 2;
    return {drawn: document.querySelectorAll('tbody tr.go').length, bottom, isAtEnd};
  };
  await page.mouse.move(700, 500);
  let frame;
  do {
    await page.mouse.wheel(0, Math.max(2500, (count * rowHeight) / 600));
    frame = await page.evaluate(nextFrame);
    expect(frame.drawn).toBeLessThan(500);
  } while (!frame.isAtEnd);
  expect(frame.bottom / rowHeight).toBeGreaterThanOrEqual(0.98 * count);
}

/** @param {import('@playwright/test').Page} page */
async function expectSearchable(page) {
  await expect(page.getByRole('link', {name: /^webhook \d+$/}).last()).toBeVisible();
  const name = 'webhook ' + (count - 1);
  await page.getByLabel('Search webhooks').fill(name);
  await expect(page.locator('tbody .name')).toHaveText([name]);
  // The audit log has a record for each webhook. It loads its pages without a match by itself.
  await page.goto('/webhooks/audit?q=nowhere');
  await expect(page.getByRole('button', {name: 'Clear filters'})).toBeVisible();
}

test('a long list draws only the rows near the window, and can be searched', async ({page}) => {
  await scrollToEnd(page);
  await expectSearchable(page);
});

test.describe(() => {
  test.skip(!process.env.LIST_WEBHOOKS, 'make torture measures frames, with LIST_WEBHOOKS=100000');

  test('a long list scrolls smoothly', {tag: '@slow'}, async ({page}) => {
    const recorded = await page.evaluateHandle(() => {
      const times = [performance.now()];
      const record = now => times.push(now) && requestAnimationFrame(record);
      requestAnimationFrame(record);
      return times;
    });
    await scrollToEnd(page);
    const times = await recorded.jsonValue();
    const frames = times.slice(1).map((time, i) => Math.round(time - times[i]));
    frames.sort((a, b) => a - b);
    const [p50, p95, p99] = [0.5, 0.95, 0.99].map(q => frames[Math.floor(q * (frames.length - 1))]);
    console.log(`${count} rows, a frame every ${p50} ms (p50), ${p95} ms (p95), ${p99} ms (p99)`);
    expect.soft(p50).toBeLessThan(50);
    expect.soft(p95).toBeLessThan(100);
    await expectSearchable(page);
  });
});
