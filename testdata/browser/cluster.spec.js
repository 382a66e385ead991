// The cluster page, with one node and with three.
import {expectAccessibleInBothThemes} from './fixtures/axe.js';
import {closeDialog, expectNoDialog, phone, screenshots} from './fixtures/page.js';
import {freeAddresses} from './fixtures/server.js';
import {expect, test} from './fixtures/test.js';

/** @typedef {import('@playwright/test').Page} Page */

/** @type {(page: Page, start: string) => import('@playwright/test').Locator} */
const row = (page, start) => page.getByRole('row', {name: new RegExp('^' + start)});

/** @type {(page: Page, button: string) => Promise<void>} */
async function confirm(page, button) {
  await page.getByRole('dialog').getByRole('button', {name: button}).click();
  await expectNoDialog(page);
}

/** @type {(page: Page, name: string) => Promise<void>} */
async function checkAndTakePictures(page, name) {
  await expectAccessibleInBothThemes(page);
  await page.reload(); // this removes the toasts
  await expect(page.getByRole('heading', {name: 'Partitions'})).toBeVisible();
  const size = page.viewportSize();
  await screenshots(page, 'cluster-' + name, {fullPage: true});
  await page.setViewportSize(phone);
  await screenshots(page, 'phone-cluster-' + name);
  await page.setViewportSize(size);
}

/** @type {(page: Page, node: import('./fixtures/node.js').Node) => Promise<void>} */
async function expectSingleNodeThatResumes(page, node) {
  await expect(page.getByText('Running on one node', {exact: true})).toBeVisible();
  await expect(page.getByRole('button', {name: 'Transfer'})).toHaveCount(0);
  await node.must(200, 'POST', '/api/cluster/pause');
  await page.reload();
  const notice = page.getByText('All deliveries have been paused since');
  await expect(notice).toBeVisible();
  await expectAccessibleInBothThemes(page);
  await page.getByRole('button', {name: 'Resume deliveries'}).click();
  await expect(notice).toHaveCount(0);
  expect((await node.get('/api/cluster')).deliveries_paused_since).toBeNull();
}

test(
  'a single node offers no transfer, and resumes deliveries',
  {tag: '@screenshots'},
  async ({page, node}) => {
    await page.goto('/webhooks/cluster');
    await expectSingleNodeThatResumes(page, node);
    await checkAndTakePictures(page, 'one');
  },
);

/** @type {ReturnType<typeof test.extend<{nodes: import('./fixtures/node.js').Node[]}>>} */
const clusterTest = test.extend({
  nodes: async ({startNode}, use) => {
    const peers = await freeAddresses(3);
    const flags = {join: peers.join(), 'bootstrap-expect': '3', 'log-level': 'info'};
    const start = (address, i) => startNode({...flags, 'node-id': `node-${i + 1}`, 'cluster-addr': address});
    await use(await Promise.all(peers.map(start)));
  },
  node: ({nodes}, use) => use(nodes[0]),
});

clusterTest(
  'three nodes are managed until one is left',
  {tag: '@screenshots'},
  async ({page, node, nodes, guard}) => {
    guard.allowErrors('status of 503'); // during elections
    const partitions = async () => (await node.get('/api/cluster')).partitions;
    const isBalanced = async () => (await partitions()).every(p => p.leader === p.replicas[0]);
    const expectUnreachable = async name => {
      await page.reload();
      await expect(row(page, name + '.*Unreachable')).toBeVisible();
      await expect(page.getByText(name + ': does not respond')).toBeVisible();
    };

    await test.step('a leader is transferred, and its disc moves on the map', async () => {
      await expect.poll(isBalanced).toBe(true);
      const [{id, leader, replicas}] = await partitions();
      const target = replicas.find(name => name !== leader);
      const ledBy = name => page.getByRole('img', {name: `Partition ${id} is led by ${name}`});
      const discX = async () => (await page.locator('svg.map .leader').nth(1).boundingBox()).x;
      await page.goto('/webhooks/cluster');
      await expect(ledBy(leader)).toBeVisible();
      const before = await discX();
      await row(page, `${id} ${leader}`).getByRole('button', {name: 'Transfer'}).click();
      await page.getByLabel('New leader').selectOption(target);
      await expectAccessibleInBothThemes(page);
      await confirm(page, 'Transfer');
      await expect(ledBy(target)).toBeVisible();
      await expect.poll(async () => Math.abs((await discX()) - before)).toBeGreaterThan(100);
    });

    await test.step('the leaders are rebalanced', async () => {
      await page.getByRole('button', {name: 'Rebalance'}).click();
      await expectAccessibleInBothThemes(page);
      await confirm(page, 'Rebalance');
      await expect.poll(isBalanced).toBe(true);
    });

    await test.step('a drained node is named with what to do', async () => {
      await node.must(200, 'POST', '/api/cluster/nodes/node-3/drain');
      await expect(page.getByText(/node-3: .* drained .*cluster undrain node-3/)).toBeVisible();
      await expect(row(page, 'node-3.*Drained')).toBeVisible();
      await node.must(200, 'POST', '/api/cluster/nodes/node-3/undrain');
    });

    await test.step('removing one of three nodes needs a confirmation', async () => {
      await row(page, 'node-3').getByRole('button', {name: 'Remove'}).click();
      const remove = page.getByRole('dialog').getByRole('button', {name: 'Remove node'});
      await expect(remove).toBeDisabled();
      await page.getByRole('dialog').getByRole('checkbox').check();
      await expect(remove).toBeEnabled();
      await expectAccessibleInBothThemes(page);
      await closeDialog(page);
      await checkAndTakePictures(page, 'three');
    });

    await test.step('a partition names the node that receives its copy', async () => {
      const data = await node.get('/api/cluster');
      Object.assign(data.partitions[0], {moving: true, receiving: ['node-3'], arrived_percent: 40});
      await page.route('/api/cluster', route => route.fulfill({json: {success: true, data}}));
      await expect(row(page, String(data.partitions[0].id))).toContainText('Copying to node-3');
      await expect(page.locator('svg.map .receiving')).toHaveCount(1);
      await screenshots(page, 'cluster-copying', {fullPage: true});
      await page.unrouteAll();
    });

    await test.step('a node shows its CPU, memory and rates', async () => {
      await expect(row(page, 'node-2')).toContainText(/%of [\d.]+ cores?.*MiBof .*iB0\/s0\/s/);
    });

    await test.step('the page works without a majority', async () => {
      await nodes[1].kill();
      await nodes[2].kill();
      await expect.poll(async () => (await fetch(node.url + '/api/webhooks')).status).toBe(503);
      await expectUnreachable('node-2');
      await expect(page.getByText('No events are accepted at this node')).toBeVisible();
      await expect(page.getByRole('button', {name: /Rebalance|Remove|Transfer/})).toHaveCount(0);
      await checkAndTakePictures(page, 'no-majority');
    });

    await test.step('the page shows one unreachable node', async () => {
      await nodes[1].start();
      await node.waitUntilReady();
      await expectUnreachable('node-3');
      await checkAndTakePictures(page, 'cut');
    });

    await test.step('the unreachable node is removed, then a healthy one', async () => {
      for (const name of ['node-3', 'node-2']) {
        await row(page, name).getByRole('button', {name: 'Remove'}).click();
        await page.getByRole('dialog').getByRole('checkbox').check();
        await confirm(page, 'Remove node');
        await expect(row(page, name)).toHaveCount(0);
      }
      await expectSingleNodeThatResumes(page, node);
      await checkAndTakePictures(page, 'removed');
    });
  },
);
