// Live lists: nothing is missing in them, they hold still while somebody reads, and all tabs share one connection.
import {browse, check, eventually, node} from './drive.js';

const {HOOK: hook} = process.env;
const eventsPage = '/webhooks/events';
const attemptsPage = `/webhooks/${hook}/attempts`;

const rows = page => page.locator('tbody tr.go');
const isLive = page => page.getByText('Live', {exact: true}).waitFor();

async function publish(page, count, event = 'order.created') {
  const data = Array.from({length: count}, (_, i) => ({event, data: {order_id: `ord_${i}`, email: 'ada@shop.example'}}));
  const response = await page.request.post(node + '/api/events/batch', {data});
  check('published', response.ok(), await response.text());
}

async function setHidden(page, isHidden) {
  await page.evaluate(value => {
    Object.defineProperty(document, 'hidden', {value, configurable: true});
    document.dispatchEvent(new Event('visibilitychange'));
  }, isHidden);
}

const openStreams = async page =>
  Number(/^edgerelay_streams_open (\d+)/m.exec(await (await page.request.get(node + '/metrics')).text())[1]);

const stories = {
  // The outcome of every event is shown, not only of the newest page.
  async outcomes(page) {
    await page.setViewportSize({width: 1280, height: 9000}); // rows out of sight aren't drawn
    await publish(page, 1);
    await page.goto(node + eventsPage);
    await isLive(page);
    for (let i = 0; i < 8; i++) await publish(page, 20);
    await rows(page).nth(160).waitFor();
    await page.waitForFunction(() => {
      const shown = [...document.querySelectorAll('tbody tr.go')];
      return shown.length > 160 && shown.every(row => row.innerText.includes('Delivered'));
    });
    await page.setViewportSize({width: 1280, height: 860});
  },

  async pause(page) {
    await page.goto(node + eventsPage);
    await isLive(page);
    await page.getByRole('button', {name: 'Pause'}).click();
    await publish(page, 7, 'order.shipped');
    await page.getByRole('button', {name: '7 new'}).waitFor();
    check('nothing moves', (await rows(page).filter({hasText: 'order.shipped'}).count()) === 0);
    await page.getByRole('button', {name: 'Resume'}).click();
    await rows(page).filter({hasText: 'order.shipped'}).nth(6).waitFor();
  },

  // New rows wait while the pointer is in the table.
  async stillness(page) {
    await page.goto(node + attemptsPage);
    await isLive(page);
    await rows(page).nth(2).hover();
    await publish(page, 5, 'order.cancelled');
    await page.getByRole('button', {name: '5 new'}).click();
    await rows(page).filter({hasText: 'order.cancelled'}).nth(4).waitFor();
    await publish(page, 3, 'order.completed');
    await page.getByRole('button', {name: '3 new'}).waitFor();
    await page.mouse.move(5, 5);
    await rows(page).filter({hasText: 'order.completed'}).nth(2).waitFor();
  },

  // The stream leaves out a body that plugins changed. The drawer has it, and the command sends it.
  async body(page) {
    await page.goto(node + attemptsPage);
    await isLive(page);
    await publish(page, 1, 'order.refunded');
    await rows(page).filter({hasText: 'order.refunded'}).first().click();
    const drawer = page.getByRole('dialog');
    await drawer.locator('pre', {hasText: 'ord_0'}).waitFor();
    await drawer.getByRole('button', {name: 'Show as cURL'}).click();
    await drawer.locator('pre', {hasText: /--data-binary '\{.*ord_0/s}).waitFor();
  },

  // The arrow keys open the next attempt, and Back closes the drawer.
  async drawer(page) {
    await page.goto(node + attemptsPage);
    await isLive(page);
    const open = () => page.evaluate(() => [...document.querySelectorAll('tr.go')].findIndex(row => row.ariaCurrent));
    const isOpen = n => page.waitForFunction(i => document.querySelectorAll('tr.go')[i].ariaCurrent === 'true', n);
    await rows(page).nth(3).click();
    await isOpen(3);
    await publish(page, 2); // they wait, so that the open row stays where it is
    await page.keyboard.press('ArrowDown');
    await isOpen(4);
    await page.keyboard.press('ArrowDown');
    await isOpen(5);
    await page.keyboard.press('ArrowUp');
    await isOpen(4);
    // Keys that come faster than the page is painted count too.
    await page.evaluate(async () => {
      for (const key of ['ArrowDown', 'ArrowDown', 'ArrowDown', 'ArrowUp']) {
        document.activeElement.dispatchEvent(new KeyboardEvent('keydown', {key, bubbles: true}));
        await scheduler.postTask(() => {}, {priority: 'user-blocking'});
      }
    });
    check('each key is a step', (await open()) === 6, await open());
    const id = new URL(page.url()).searchParams.get('attempt');
    await page.locator(`dialog [data-attempt="${id}"]`).waitFor();
    await page.goBack();
    await page.getByRole('dialog').waitFor({state: 'detached'});
    check('no row is marked', (await open()) === -1);
    check('the list is still there', new URL(page.url()).pathname === attemptsPage);
    await page.waitForFunction(i => document.activeElement.closest('tr')?.dataset.row === i, id);
  },

  // After many steps, the drawer closes at the row that was open last.
  async steps(page) {
    await page.goto(node + attemptsPage);
    await isLive(page);
    await rows(page).first().click();
    await page.getByRole('dialog').waitFor();
    for (let i = 0; i < 40; i++) await page.keyboard.press('ArrowDown');
    const y = await page.evaluate(() => scrollY);
    await page.keyboard.press('Escape');
    await page.waitForURL(node + attemptsPage);
    await page.evaluate(() => new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done))));
    check('the window stays', y > 500 && Math.abs((await page.evaluate(() => scrollY)) - y) < 45, y);
  },

  // A filtered list goes on loading if it is loaded again while it waits for a page.
  async filtered(page) {
    const logs = `${node}/api/webhooks/${hook}/logs`;
    const [newer, older] = (await (await page.request.get(logs)).json()).data;
    const answers = {first: {data: [newer], next_cursor: 'a'}, a: {data: [], next_cursor: 'b'}, b: {data: [older]}};
    let isWaiting = false;
    await page.route(logs + '?*', route => {
      const cursor = new URL(route.request().url()).searchParams.get('cursor') || 'first';
      if (cursor === 'b' && !isWaiting) return void (isWaiting = true); // never answered
      return route.fulfill({json: {success: true, ...answers[cursor]}});
    });
    await page.goto(node + attemptsPage + '?status=succeeded');
    await isLive(page);
    await eventually('the last page is requested', () => isWaiting, Boolean);
    await setHidden(page, true);
    await setHidden(page, false);
    await page.locator(`tr[data-row="${older.id}"]`).waitFor();
    await page.goto(node + eventsPage); // the node would refuse the waiting request's cursor
    await page.unrouteAll();
  },

  // Back returns to the same row, a thousand rows down.
  async place(page) {
    for (let i = 0; i < 12; i++) await publish(page, 100);
    await page.goto(node + attemptsPage);
    await isLive(page);
    for (let tries = 0; tries < 500; tries++) {
      const height = await page.evaluate(() => {
        scrollTo(0, document.documentElement.scrollHeight);
        return document.documentElement.scrollHeight;
      });
      if (height > 46_000) break;
      await page.waitForFunction(old => document.documentElement.scrollHeight > old, height);
    }
    const seen = () =>
      page.evaluate(() => {
        const row = [...document.querySelectorAll('tr.go')].find(r => r.getBoundingClientRect().top >= 100);
        return row && {id: row.dataset.row, top: Math.round(row.getBoundingClientRect().top)};
      });
    await page.evaluate(() => scrollTo(0, 45_000));
    await page.waitForFunction(() => document.elementFromPoint(700, 400)?.closest('tr.go'));
    const before = await seen();
    await publish(page, 20);
    await page.evaluate(id => document.querySelector(`tr[data-row="${id}"]`).click(), before.id);
    await page.getByRole('dialog').getByRole('link', {name: 'View event'}).click();
    await page.waitForURL('**/webhooks/events/*');
    const isSame = after => after?.id === before.id && Math.abs(after.top - before.top) < 45;
    await page.goBack();
    await page.getByRole('dialog').waitFor();
    await eventually('the place beside the drawer', seen, isSame);
    await page.goBack();
    await page.getByRole('dialog').waitFor({state: 'detached'});
    await eventually('the place', seen, isSame);
  },

  // More tabs than a browser opens connections to one host.
  async tabs(page, context) {
    const pages = [page, ...(await Promise.all(Array.from({length: 7}, () => context.newPage())))];
    for (const [i, tab] of pages.entries()) {
      await tab.goto(node + [eventsPage, attemptsPage][i % 2]);
      await isLive(tab);
    }
    await publish(page, 2, 'order.updated');
    for (const tab of pages) await rows(tab).filter({hasText: 'order.updated'}).nth(1).waitFor();
    await eventually('one stream', () => openStreams(page), n => n === 1);

    // A hidden tab follows nothing, and catches up when it is seen again.
    const [last, ...others] = pages.reverse();
    for (const tab of pages) await setHidden(tab, true);
    await eventually('no stream for hidden tabs', () => openStreams(page), n => n === 0);
    await publish(page, 3, 'order.updated');
    await setHidden(last, false);
    await rows(last).filter({hasText: 'order.updated'}).nth(4).waitFor();
    for (const tab of others) if (tab !== page) await tab.close();
  },
};

await browse(async (page, context) => {
  for (const [name, story] of Object.entries(stories)) {
    try {
      await story(page, context);
    } catch (error) {
      error.stack = `${name}: ${error.stack}`;
      throw error;
    }
  }
});
