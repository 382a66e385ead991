import {test} from 'node:test';
import assert from 'node:assert/strict';
import {diffLines, foldLines, foldUnchanged} from '../assets/text/diff.js';

const shown = (before, after) =>
  diffLines(before, after).map(({kind, text}) => ({same: ' ', removed: '-', added: '+'})[kind] + text);

test('unchanged lines stay between removed and added ones', () => {
  assert.deepEqual(shown('{\n"email": "a@b"\n}', '{\n"email": "***"\n}'), [
    ' {',
    '-"email": "a@b"',
    '+"email": "***"',
    ' }',
  ]);
});

test('lines at the ends are found', () => {
  assert.deepEqual(shown('a\nb\nc', 'b\nc\nd'), ['-a', ' b', ' c', '+d']);
  assert.deepEqual(shown('same', 'same'), [' same']);
});

test('the lines of each side are its text', () => {
  const before = 'a\nb\na\nc\nb',
    after = 'b\na\nb\nb\nc';
  const of = kind =>
    diffLines(before, after)
      .filter(line => line.kind === 'same' || line.kind === kind)
      .map(line => line.text)
      .join('\n');
  assert.deepEqual([of('removed'), of('added')], [before, after]);
});

test('very long texts that differ throughout are not compared', () => {
  assert.equal(diffLines('a\n'.repeat(3000), 'b\n'.repeat(3000)), null);
});

test('unchanged lines are shown beside a change only', () => {
  const before = 'a b c d e f g h i j'.split(' ');
  const folded = after =>
    foldUnchanged(diffLines(before.join('\n'), after.join('\n'))).map(l => l.count || l.text);
  assert.deepEqual(folded(before), [10]);
  assert.deepEqual(folded(before.with(0, 'new')), ['a', 'new', 'b', 'c', 'd', 6]);
  assert.deepEqual(folded(before.with(5, 'new')), [2, 'c', 'd', 'e', 'f', 'new', 'g', 'h', 'i', 'j']);
  assert.deepEqual(folded(before.with(4, 'new')), ['a', 'b', 'c', 'd', 'e', 'new', 'f', 'g', 'h', 2]);
});

test('a text that replaces most of the old one is shown without the removed lines', () => {
  const before = 'a b c d e f g h i j k l m n o p q r s t'.split(' ');
  const folded = after =>
    foldLines(diffLines(before.join('\n'), after.join('\n'))).map(l => l.count || l.text);
  assert.deepEqual(folded(['a', 'new', 't']), [18, 'a', 'new', 't']);
  assert.deepEqual(folded(before.slice(9)), [...before.slice(0, 12), 8]);
});

test('a small change in a long script is found', () => {
  const lines = Array.from({length: 5000}, (_, i) => 'line ' + i);
  const changed = diffLines(lines.join('\n'), lines.with(2500, 'new').join('\n')).filter(
    l => l.kind !== 'same',
  );
  assert.deepEqual(changed, [
    {kind: 'removed', text: 'line 2500'},
    {kind: 'added', text: 'new'},
  ]);
});
