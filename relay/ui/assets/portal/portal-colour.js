// @ts-check
// The colours of the portal: a company's colour, made as light or dark as people need to read it.

// The background on which a text in the company's colour is hardest to read, of those in styles/base.css.
const backgrounds = {light: '#eaeaf2', dark: '#242733'};
const minContrast = 4.5; // WCAG 2 AA

// Colours are red, green and blue, from 0 to 255.
/** @type {(hex: string) => number[]} */
const parse = hex => [1, 3, 5].map(i => parseInt(hex.slice(i, i + 2), 16));
/** @type {(colour: number[]) => string} */
const write = colour => '#' + colour.map(part => Math.round(part).toString(16).padStart(2, '0')).join('');

/** @type {(colour: number[]) => number} */
function luminance(colour) {
  const [red, green, blue] = colour.map(part =>
    part <= 10 ? part / 255 / 12.92 : ((part / 255 + 0.055) / 1.055) ** 2.4,
  );
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
}

/**
 * contrast returns the contrast of two colours, from 1 to 21.
 * @type {(a: string, b: string) => number}
 */
export function contrast(a, b) {
  const [dark, light] = [luminance(parse(a)), luminance(parse(b))].sort((x, y) => x - y);
  return (light + 0.05) / (dark + 0.05);
}

/**
 * readable returns a colour that can be read in light or dark mode: the same one if possible, otherwise the nearest
 * darker or lighter one.
 * @type {(colour: string, mode: 'light' | 'dark') => string}
 */
export function readable(colour, mode) {
  const from = parse(colour),
    to = mode === 'light' ? 0 : 255;
  for (let share = 0; share < 1; share += 0.02) {
    const mixed = write(from.map(part => part + (to - part) * share));
    if (contrast(mixed, backgrounds[mode]) >= minContrast) return mixed;
  }
  return write([to, to, to]);
}

/**
 * showColour sets the colour of links and buttons. The content security policy allows that to scripts only.
 * @param {string} colour #rrggbb
 */
export function showColour(colour) {
  const {style} = document.documentElement;
  style.setProperty('--accent', `light-dark(${readable(colour, 'light')}, ${readable(colour, 'dark')})`);
  style.setProperty('--accent-soft', 'color-mix(in srgb, var(--accent) 10%, var(--panel))');
}
