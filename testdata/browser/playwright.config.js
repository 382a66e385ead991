import {defineConfig} from '@playwright/test';
import {existsSync} from 'node:fs';
import {delimiter, join} from 'node:path';

// Waits are long because machines can be busy. Only a failing test waits that long.
const wait = 120_000;

// Playwright uses the headless Chromium of the system, and never downloads a browser.
const onPath = process.env.PATH.split(delimiter).map(dir => join(dir, 'chromium-headless-shell'));
const chromium = process.env.CHROMIUM || onPath.find(existsSync);
if (!chromium) throw new Error('Chromium was not found: run testdata/browser/install, or set CHROMIUM');

export default defineConfig({
  globalSetup: './fixtures/setup.js',
  outputDir: '../../bin/browser-tests',
  reporter: 'list',
  fullyParallel: true,
  workers: 2,
  retries: 0,
  forbidOnly: true,
  timeout: 5 * wait,
  expect: {timeout: wait, toPass: {timeout: wait}},
  use: {
    actionTimeout: wait,
    navigationTimeout: wait,
    viewport: {width: 1280, height: 860},
    timezoneId: 'Europe/Vienna',
    locale: 'en-GB',
    // Snapshots of the page at every step take much time, and change measurements. --trace=on records them.
    trace: {mode: 'retain-on-failure', screenshots: false, snapshots: false},
    launchOptions: {
      executablePath: chromium,
      args: [
        '--disable-gpu',
        '--disable-quic',
        '--no-first-run',
        '--disable-background-networking',
        '--disable-component-update',
        '--disable-sync',
      ],
    },
  },
  projects: [
    // The result of these tests doesn't depend on the speed of the machine.
    {name: 'ui', grepInvert: /@slow/},
    // These tests assert a time, a rate or a size of memory, and need an idle machine.
    {name: 'slow', grep: /@slow/, workers: 1, timeout: 30 * 60_000},
  ],
});
