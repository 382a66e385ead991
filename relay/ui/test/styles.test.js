import {test} from 'node:test';
import assert from 'node:assert/strict';
import {readFileSync, readdirSync} from 'node:fs';

const assets = new URL('../assets/', import.meta.url);
const read = name => readFileSync(new URL(name, assets), 'utf8');

const composed = ['c0', 'c1', 'c2', 'c3', 'c4']; // attempt.js makes these names
const ofLibrary = ['uplot'];

test('every class in the style sheets is used by a script', () => {
  const scripts = readdirSync(assets, {recursive: true})
    .filter(name => name.endsWith('.js') && !name.startsWith('lib/'))
    .map(read)
    .join('\n');
  const words = new Set(scripts.match(/[a-zA-Z][\w-]*/g));
  const unused = readdirSync(new URL('styles/', assets)).flatMap(name => {
    const selectors = read('styles/' + name).replace(/\/\*.*?\*\/|\{[^{}]*\}/gs, '');
    const classes = selectors.match(/(?<=\.)[a-zA-Z][\w-]*/g) || [];
    return classes.filter(c => !words.has(c) && !composed.includes(c) && !ofLibrary.includes(c));
  });
  assert.deepEqual(unused, []);
});

test('styles.css has every style sheet', () => {
  const imported = read('styles.css').match(/(?<=@import 'styles\/)[^']+/g);
  assert.deepEqual(imported.toSorted(), readdirSync(new URL('styles/', assets)).toSorted());
});
