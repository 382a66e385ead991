import {test} from 'node:test';
import assert from 'node:assert/strict';
import {scriptError} from '../assets/pages/editor/script-error.js';

test('an error names its first place in the script', () => {
  const message =
    'TypeError: not a function\n    at total (transform.js:3:14)\n    at transform (transform.js:9)';
  assert.deepEqual(scriptError(message), {line: 3, column: 14, message});
  assert.equal(scriptError('SyntaxError at transform.ts:12').line, 12);
  assert.equal(scriptError('SyntaxError at transform.ts:12').column, 1);
});

test('other errors have no place', () => {
  assert.equal(scriptError(undefined), undefined);
  assert.equal(scriptError('the plugin ran for more than 1 s'), undefined);
});
