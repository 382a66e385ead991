// @ts-check
// The difference between two texts by line, as their longest common subsequence leaves it.

/** @typedef {{kind: 'same' | 'removed' | 'added', text: string}} DiffLine */

const maxCells = 4e6; // of the table below, which has a cell for each pair of lines

/**
 * diffLines returns the lines of both texts in order, or null if the texts are too long to compare.
 *
 * @param {string} before
 * @param {string} after
 * @returns {DiffLine[] | null}
 */
export function diffLines(before, after) {
  const a = before.split('\n');
  const b = after.split('\n');

  // Long texts mostly share their start and their end, which need no table.
  const shorter = Math.min(a.length, b.length);
  let start = 0;
  while (start < shorter && a[start] === b[start]) start++;
  let end = 0;
  while (start + end < shorter && a.at(-1 - end) === b.at(-1 - end)) end++;

  /** @type {(text: string) => DiffLine} */
  const same = text => ({kind: 'same', text});
  const middle = diffByTable(a.slice(start, a.length - end), b.slice(start, b.length - end));
  return middle && [...a.slice(0, start).map(same), ...middle, ...a.slice(a.length - end).map(same)];
}

/** @type {(a: string[], b: string[]) => DiffLine[] | null} */
function diffByTable(a, b) {
  if (a.length * b.length > maxCells) return null;
  // common[i][j] is the length of the longest common subsequence of a[i:] and b[j:].
  const common = Array.from({length: a.length + 1}, () => new Uint32Array(b.length + 1));
  for (let i = a.length - 1; i >= 0; i--)
    for (let j = b.length - 1; j >= 0; j--) {
      common[i][j] = a[i] === b[j] ? common[i + 1][j + 1] + 1 : Math.max(common[i + 1][j], common[i][j + 1]);
    }
  /** @type {DiffLine[]} */
  const lines = [];
  let i = 0,
    j = 0;
  while (i < a.length || j < b.length) {
    if (i < a.length && j < b.length && a[i] === b[j]) {
      lines.push({kind: 'same', text: a[i]});
      i++;
      j++;
    } else if (j >= b.length || (i < a.length && common[i + 1][j] >= common[i][j + 1])) {
      lines.push({kind: 'removed', text: a[i++]});
    } else {
      lines.push({kind: 'added', text: b[j++]});
    }
  }
  return lines;
}

const context = 3; // unchanged lines that are shown beside a change

/**
 * foldUnchanged replaces long runs of unchanged lines by their number.
 *
 * @param {DiffLine[]} lines
 * @returns {(DiffLine | {kind: 'folded', count: number})[]}
 */
export function foldUnchanged(lines) {
  const isNear = lines.map(() => false);
  lines.forEach(({kind}, i) => {
    if (kind !== 'same') isNear.fill(true, Math.max(0, i - context), i + context + 1);
  });
  /** @type {(DiffLine | {kind: 'folded', count: number})[]} */
  const shown = [];
  for (let i = 0; i < lines.length;) {
    const next = isNear.indexOf(true, i);
    const count = (next < 0 ? lines.length : next) - i;
    if (count > 1) shown.push({kind: 'folded', count});
    else shown.push(lines[i]);
    i += Math.max(1, count);
  }
  return shown;
}

const maxRemoved = 8; // more removed lines would push a new text out of sight

/**
 * foldLines returns the lines that are shown at first. If most of the old text is gone, these are the lines of the new
 * text, after the number of removed lines.
 *
 * @param {DiffLine[]} lines
 * @returns {(DiffLine | {kind: 'folded', count: number, areRemoved?: boolean})[]}
 */
export function foldLines(lines) {
  const after = lines.filter(({kind}) => kind !== 'removed'),
    count = lines.length - after.length,
    kept = after.filter(({kind}) => kind === 'same').length;
  if (count <= Math.max(maxRemoved, kept)) return foldUnchanged(lines);
  return [{kind: 'folded', count, areRemoved: true}, ...after];
}
