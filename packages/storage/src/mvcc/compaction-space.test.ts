// What a compaction does to the size of a real store's file.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { systemClock as clock, seededRandom } from '@quorate/base';
import { testDirectory } from '@quorate/base/testing';
import { LmdbBackend } from '../backend/index.ts';
import { openMvccStore } from './store.ts';
import { bytes, noLeases, throwError as onError } from './testing/fixtures.ts';

const WRITES = 24_000;
const VALUE = new Uint8Array(1024);

for (const [share, keys] of [
  ['most', WRITES / 5],
  ['a third', WRITES],
] as const) {
  test(`a compaction that removes ${share} of the revisions enlarges the file by less than a sixth`, async (t) => {
    const backend = new LmdbBackend({ clock, directory: join(testDirectory(t), 'db.lmdb'), onError });
    const random = seededRandom(1);
    const store = await openMvccStore({
      backend,
      clock,
      random,
      onError,
      leases: noLeases,
      hashCompactions: true,
      compactionBatchLimit: 250,
      compactionSleepIntervalMs: 1,
    });
    // The store's timers do not keep the process alive.
    const keepAlive = setInterval(() => {}, 1000);
    try {
      for (let n = 0; n < WRITES; n++) {
        const write = store.beginWrite();
        write.put(bytes(`${random.nextBelow(keys)}`), VALUE, 0n, false);
        write.end();
      }
      const { hash } = await store.hashByRevision(0);
      const before = backend.size().bytes;
      await store.compact(store.revision);
      const growth = backend.size().bytes / before - 1;
      assert.ok(growth < 1 / 6, `it grew by ${Math.round(100 * growth)}%`);
      assert.equal(store.counters.compactedRevisions, WRITES - store.keyCount);
      assert.equal((await store.hashByRevision(store.revision)).hash, hash);
    } finally {
      clearInterval(keepAlive);
      store.close();
      await backend.close();
    }
  });
}
