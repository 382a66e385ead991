import {test} from 'node:test';
import assert from 'node:assert/strict';
import {execFileSync} from 'node:child_process';
import {copyFileSync, existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';

// installs reports whether a script runs npm ci. An npm that only takes notes stands in for the real one.
function installs(t, script, {isLink = false, isComplete = false}) {
  const dir = mkdtempSync(join(tmpdir(), 'install-'));
  t.after(() => rmSync(dir, {recursive: true}));
  const commands = join(dir, 'commands');
  mkdirSync(commands);
  writeFileSync(join(commands, 'chromium-headless-shell'), '#!/bin/sh\n', {mode: 0o755});
  const npm = `#!/bin/sh\ncase $1 in ci) touch installed ;; ls) exit ${isComplete ? 0 : 1} ;; esac\n`;
  writeFileSync(join(commands, 'npm'), npm, {mode: 0o755});
  if (isLink) symlinkSync(commands, join(dir, 'node_modules'));
  copyFileSync(new URL(script, import.meta.url), join(dir, 'install'));
  writeFileSync(join(dir, 'package-lock.json'), '{}'); // newer than anything installed
  execFileSync(join(dir, 'install'), {env: {...process.env, PATH: `${commands}:${process.env.PATH}`}});
  return existsSync(join(dir, 'installed'));
}

for (const script of ['../install', '../../../testdata/browser/install']) {
  test(`${script} installs only what is missing`, t => {
    assert.equal(installs(t, script, {}), true);
    assert.equal(installs(t, script, {isComplete: true}), false);
    assert.equal(installs(t, script, {isLink: true}), false);
  });
}
