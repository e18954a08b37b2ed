import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromText, preview } from '../bytes.ts';
import { describeEdit } from './describe-edits.ts';
import { shorten } from './key-file-source.ts';

test('a shortened value has no half characters, wherever it is cut', () => {
  for (const character of ['é', '語', '😀']) {
    for (const padding of ['', 'a', 'ab', 'abc']) {
      const value = fromText(padding + character.repeat(200) + padding);
      const before = { key: 'k', value: `${value}1${value}`, modRevision: 1, isLeased: false };
      const [, ...lines] = describeEdit({ key: 'k', before, after: `${value}2${value}` });
      for (const text of [preview(value), shorten(value), ...lines]) assert.match(text, /^[^\\]{40,}…$/);
    }
  }
  assert.equal(preview('\x80'.repeat(200)), `${'\\x80'.repeat(160)}…`);
});

function linesOf(before: string, after: string): string[] {
  const stored = { key: 'k', value: before, modRevision: 1, isLeased: false };
  return describeEdit({ key: 'k', before: stored, after }).slice(1);
}

test('an update shows every difference, however far apart and however many', () => {
  const [gap, near] = ['x'.repeat(400), 'x'.repeat(80)];
  assert.deepEqual(linesOf(`A${gap}B`, `C${gap}D`), [
    `    - A${near}… …${near}B`,
    `    + C${near}… …${near}D`,
  ]);
  assert.deepEqual(linesOf(`A\n${'same\n'.repeat(50)}B`, `${'same\n'.repeat(50)}C\nD`), [
    '    - A',
    '    - B',
    '    + C',
    '    + D',
  ]);
  for (const count of [30, 1000]) {
    for (const separator of ['\n', gap]) {
      const [before, after] = [...'OW'].map((mark) => Array(count).fill(mark).join(separator));
      const shown = linesOf(before!, after!).join();
      assert.deepEqual([shown.match(/O/g)?.length, shown.match(/W/g)?.length], [count, count]);
    }
  }
});
