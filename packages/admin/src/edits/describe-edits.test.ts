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
