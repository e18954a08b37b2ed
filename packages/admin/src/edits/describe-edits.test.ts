import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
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

test('a large change leaves out the text before and after it', () => {
  const [gap, near, block] = ['x'.repeat(5000), 'x'.repeat(80), 'N'.repeat(600)];
  assert.deepEqual(linesOf(`${gap}O${gap}`, gap + block + gap), [
    `    - …${near}O${near}…`,
    `    + …${near}${block}${near}…`,
  ]);
  const same = 'same\n'.repeat(5000);
  assert.deepEqual(linesOf(same + same, same + 'N\n'.repeat(600) + same), Array(600).fill('    + N'));
});

test('replaced tokens are described without a quadratic comparison', () => {
  const token = (seed: number): string =>
    createHash('shake256', { outputLength: 225 }).update(`${seed}`).digest('base64');
  const start = process.cpuUsage();
  for (let seed = 1; seed <= 2000; seed++) linesOf(token(seed), token(-seed));
  // This takes about 0.2 s, and over 10 s if every pair is compared in full.
  assert.ok(process.cpuUsage(start).user < 3_000_000);
});
