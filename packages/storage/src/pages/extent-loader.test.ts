// Counts the reads of a modelled disk.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { test } from 'node:test';
import { systemClock } from '@quorate/base';
import { testDirectory } from '@quorate/base/testing';
import { LmdbBackend, storeFilePath } from '../backend/index.ts';
import { pageBytes } from '../testing/page-size.ts';
import { bucketRuns } from './bucket-runs.ts';
import { ExtentLoader } from './extent-loader.ts';
import { extentBytes, pieceBytes } from './limits.ts';
import { readNewestMeta } from './packer.ts';
import { checkStoreFile } from './scan.ts';

/** Runs a pass on a disk on which each read of an uncached page takes `missMs`. */
function countReads(pass: () => unknown, missMs: number, onLargeRead = (): void => {}) {
  const counts = { misses: 0, large: 0 };
  const cached = new Set<number>();
  const { readSync } = fs;
  const read = (file: number, into: Buffer, start: number, length: number, position: number): number => {
    if (length === pieceBytes && ++counts.large > 0) onLargeRead();
    const before = cached.size;
    for (let at = position; at < position + length; at += pageBytes) cached.add(at);
    if (cached.size > before) counts.misses++;
    return readSync(file, into, start, length, position);
  };
  Object.assign(fs, { readSync: read });
  Object.assign(performance, { now: () => counts.misses * missMs });
  syncBuiltinESMExports();
  try {
    pass();
    return counts;
  } finally {
    Object.assign(fs, { readSync });
    Reflect.deleteProperty(performance, 'now');
    syncBuiltinESMExports();
  }
}

test('a pass over a store that is not cached needs a few large reads, unless they would be wasted', async (t) => {
  const directory = join(testDirectory(t), 'db.lmdb');
  const backend = new LmdbBackend({ clock: systemClock, directory, onError: assert.ifError });
  const value = Buffer.alloc(pageBytes / 4);
  const records = extentBytes / value.length;
  for (let main = 1; main <= records; main++) backend.appendRevision(main, 0, false, value, 0, value.length);
  await backend.forceCommit();
  // Every other leaf moves to the end of the file.
  for (let main = 1; main <= records; main += 6) backend.deleteRevision(main, 0, false);
  await backend.close();
  const file = fs.openSync(storeFilePath(directory), 'r');
  t.after(() => fs.closeSync(file));
  const meta = readNewestMeta(file);

  for (const pass of [
    () => checkStoreFile(storeFilePath(directory)),
    () => [...bucketRuns(file, meta, { bucket: 'key', format: 2, withValues: true })],
  ]) {
    const cached = countReads(pass, 0);
    assert.equal(cached.large, 0);
    assert.ok(countReads(pass, 1).misses < cached.misses / 8);
    assert.equal(countReads(pass, 1, () => assert.fail('a bad sector in a free page')).misses, cached.misses);
  }
  const { lastPage } = meta;
  assert.ok(ExtentLoader.forPass(file, meta, lastPage, 2 * lastPage * pageBytes));
  assert.equal(
    ExtentLoader.forPass(file, meta, lastPage, lastPage * pageBytes),
    undefined,
    'too little memory',
  );
  assert.equal(
    ExtentLoader.forPass(file, { ...meta, lastPage: 20 * lastPage }, lastPage),
    undefined,
    'mostly free',
  );
});
