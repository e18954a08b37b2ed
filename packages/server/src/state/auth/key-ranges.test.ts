import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Key } from '@quorate/base';
import * as fc from 'fast-check';
import { isValidRange, type KeyRange, KeyRanges } from './key-ranges.ts';
import { unionOf } from './range-table.ts';

const ALPHABET = [0, 1, 2, 255];
const key = fc.array(fc.constantFrom(...ALPHABET), { maxLength: 2 }).map((bytes) => Uint8Array.from(bytes));
const range = fc.record({ key, rangeEnd: key });
/** One byte longer than any bound, so that every gap between two ranges contains one. */
const universe = ALPHABET.flatMap((a) => [
  [a],
  ...ALPHABET.flatMap((b) => [
    [a, b],
    [a, b, 0],
  ]),
]).map((bytes) => Buffer.from(bytes));

function contains({ key, rangeEnd }: KeyRange, candidate: Buffer): boolean {
  if (key.length === 0 || rangeEnd.length === 0) return candidate.equals(key);
  return candidate.compare(key) >= 0 && (String(rangeEnd) === '0' || candidate.compare(rangeEnd) < 0);
}

test('a range is covered exactly if each of its keys is in some permission', async () => {
  await fc.assert(
    fc.property(fc.array(range, { maxLength: 6 }), range.filter(isValidRange), (held, asked) => {
      const expected = universe.every(
        (one) => !contains(asked, one) || held.some((grant) => contains(grant, one)),
      );
      for (const ranges of [new KeyRanges(held), new KeyRanges(unionOf(held))]) {
        assert.equal(ranges.covers(asked.key, asked.rangeEnd), expected);
        if (asked.rangeEnd.length === 0) assert.equal(ranges.has(latin1Key(asked.key)), expected);
      }
    }),
    { numRuns: 3000 },
  );
});

test('a long common prefix changes nothing', async () => {
  const prefixed = (bytes: Uint8Array): Buffer => Buffer.concat([Buffer.alloc(62, 1), bytes, bytes]);
  const long = range.map(({ key, rangeEnd }) => ({
    key: prefixed(key),
    rangeEnd: rangeEnd.length === 2 ? prefixed(rangeEnd) : Buffer.alloc(0),
  }));
  await fc.assert(
    fc.property(fc.array(long, { maxLength: 30, size: 'max' }), (held) => {
      const ranges = new KeyRanges(unionOf(held));
      for (const one of universe.map(prefixed))
        assert.equal(
          ranges.has(latin1Key(one)),
          held.some((grant) => contains(grant, one)),
        );
    }),
  );
});
