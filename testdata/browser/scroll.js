// Scrolls through a list of ROWS webhooks: what is out of sight is not drawn, and
// the frames keep coming.
import {browse, check, pace, node} from './drive.js';

const rows = +process.env.ROWS;
await browse(async page => {
  await page.goto(node + '/webhooks');
  await page.locator('tbody tr').nth(20).waitFor();
  await page.evaluate(() => {
    window.frames_ = [];
    let last = performance.now();
    const each = now => { frames_.push(now - last); last = now; requestAnimationFrame(each); };
    requestAnimationFrame(each);
  });
  const begun = Date.now(), tall = await page.evaluate(() => document.querySelector('tbody tr.go').offsetHeight);
  const step = Math.max(2500, rows * tall / 600);
  let most = 0, seen = 0, end = false;
  while (!end && Date.now() < begun + 900e3) {
    await page.mouse.move(700, 500);
    await page.mouse.wheel(0, step);
    const at = await page.evaluate(() => new Promise(done => requestAnimationFrame(() => {
      const drawn = document.querySelectorAll('tbody tr.go').length, more = [...document.querySelectorAll('main button')].some(b => b.textContent === 'Load more');
      done({drawn, at: scrollY + innerHeight, end: !more && scrollY + innerHeight >= document.documentElement.scrollHeight - 2});
    })));
    most = Math.max(most, at.drawn);
    seen = Math.floor(at.at / tall);
    end = at.end;
  }
  const frames = (await page.evaluate(() => frames_)).sort((a, b) => a - b), at = q => Math.round(frames[Math.floor(q * (frames.length - 1))]);
  console.log(`${seen} rows in ${Date.now() - begun} ms, at most ${most} drawn, frames: p50 ${at(.5)} ms, p95 ${at(.95)} ms, p99 ${at(.99)} ms`);
  check('the end was not reached', end && seen >= rows * .98, seen);
  check('too much is drawn', most < 500, most);
  pace('the frames stand still', at(.5) < 50 && at(.95) < 100, at(.5), at(.95));
  await page.getByRole('link', {name: /^webhook \d+$/}).last().waitFor();
  const asked = Date.now(), one = 'webhook ' + (rows - 1);
  await page.getByLabel('Search webhooks').fill(one);
  await page.getByRole('link', {name: one, exact: true}).waitFor();
  console.log(`a search took ${Date.now() - asked} ms`);

  // A filtered list loads one page without a match after the other, by itself.
  await page.goto(node + '/webhooks/audit?q=nowhere');
  await page.getByRole('button', {name: 'Clear filters'}).waitFor();
});
