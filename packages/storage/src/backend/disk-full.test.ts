import assert from 'node:assert/strict';
import { test } from 'node:test';
import { removalsPerCommit, removalsThatFit } from './disk-full.ts';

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

test('the removals of a commit do not grow with a large store, but keep up with its appends', () => {
  const allowed = (gigabytes: number, appends = 0): number => {
    const bytes = gigabytes * 2 ** 30;
    return removalsPerCommit({ bytes, bytesInUse: bytes / 2, quotaBytes: 0 }, 4096, appends);
  };
  assert.deepEqual([allowed(1), allowed(8), allowed(8, 5000)], [3000, 3000, 10_000]);
});
