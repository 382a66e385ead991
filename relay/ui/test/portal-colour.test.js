import {test} from 'node:test';
import assert from 'node:assert/strict';
import {contrast, readable} from '../assets/portal/portal-colour.js';

test('contrast is that of WCAG 2', () => {
  assert.equal(contrast('#000000', '#ffffff'), 21);
  assert.equal(contrast('#777777', '#ffffff').toFixed(2), '4.48');
});

test('a colour that can be read stays', () => {
  assert.equal(readable('#0055cc', 'light'), '#0055cc');
  assert.equal(readable('#ffcc00', 'dark'), '#ffcc00');
});

// The mixture of two colours, as the style sheet makes it for the open row of a table.
const mix = (a, b, share) =>
  '#' +
  [1, 3, 5]
    .map(i =>
      Math.round(share * parseInt(a.slice(i, i + 2), 16) + (1 - share) * parseInt(b.slice(i, i + 2), 16)),
    )
    .map(part => part.toString(16).padStart(2, '0'))
    .join('');

test('every colour can be read on every background, and so can the text of a button', () => {
  const parts = ['00', '33', '66', '99', 'cc', 'ff'];
  const all = parts.flatMap(r => parts.flatMap(g => parts.map(b => '#' + r + g + b)));
  const pages = {light: ['#f7f7fa', '#ffffff', '#f3f3f7'], dark: ['#0e0f13', '#16181e', '#1e2028']};
  const onButton = {light: '#ffffff', dark: '#10101c'};
  for (const mode of /** @type {const} */ (['light', 'dark']))
    for (const colour of all) {
      const shown = readable(colour, mode);
      for (const background of [...pages[mode], onButton[mode], mix(shown, pages[mode][1], 0.1)])
        assert.ok(contrast(shown, background) >= 4.5, `${colour} is ${shown} on ${background}, ${mode}`);
    }
});
