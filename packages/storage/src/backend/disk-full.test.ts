import assert from 'node:assert/strict';
import { test } from 'node:test';
import { removalsThatFit } from './disk-full.ts';

const MIB = 2 ** 20;
const fit = (diskMib: number, storeMib: number, longReaders = 0) =>
  removalsThatFit({ diskBytes: diskMib * MIB, storeBytes: storeMib * MIB }, 4096, longReaders);

test('the pages that a compaction has freed make its next steps larger', () => {
  assert.equal(fit(64, 64), 2 * fit(64, 0));
});

test('three steps fit the disk even if LMDB reuses no free page', () => {
  for (const diskMib of [0.5, 1, 64]) assert.ok(3 * fit(diskMib, 10_000) * 2 * 4096 < diskMib * MIB);
});

test('free pages do not count while a reader may hold them', () => {
  assert.equal(fit(256, 256, 1), fit(256, 0));
});
