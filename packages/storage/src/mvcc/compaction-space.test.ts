// What a compaction does to the size of a real store's file.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { systemClock as clock, type LimitValues, seededRandom, withProbes } from '@quorate/base';
import { testDirectory } from '@quorate/base/testing';
import { LmdbBackend } from '../backend/index.ts';
import { pageBytes } from '../testing/page-size.ts';
import { maxRemovedBytesPerCommit } from './limits.ts';
import { openMvccStore } from './store.ts';
import { bytes, noLeases, throwError as onError } from './testing/fixtures.ts';

const WRITES = 24_000;

async function openStore(t: TestContext, limits: LimitValues = {}) {
  const directory = join(testDirectory(t), 'db.lmdb');
  const backend = withProbes(
    { limits, marks: new Set() },
    () => new LmdbBackend({ clock, directory, onError }),
  );
  const random = seededRandom(1);
  const open = () =>
    openMvccStore({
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
  const opened = {
    backend,
    random,
    store: await open(),
    put(key: string, valueBytes: number): void {
      const write = opened.store.beginWrite();
      write.put(bytes(key), Buffer.allocUnsafe(valueBytes).fill(1), 0n, false);
      write.end();
    },
    async rebuildIndex(): Promise<void> {
      await backend.forceCommit();
      opened.store.close();
      opened.store = await open();
    },
  };
  t.after(() => {
    clearInterval(keepAlive);
    opened.store.close();
    return backend.close();
  });
  return opened;
}

for (const [share, keys] of [
  ['most', WRITES / 5],
  ['a third', WRITES],
] as const) {
  test(`a compaction that removes ${share} of the revisions enlarges the file by less than a sixth`, async (t) => {
    const { backend, store, random, put } = await openStore(t);
    for (let n = 0; n < WRITES; n++) put(`${random.nextBelow(keys)}`, 1024);
    const { hash } = await store.hashByRevision(0);
    const before = backend.size().bytes;
    await store.compact(store.revision);
    const growth = backend.size().bytes / before - 1;
    assert.ok(growth < 1 / 6, `it grew by ${Math.round(100 * growth)}%`);
    assert.equal(store.counters.compactedRevisions, WRITES - store.keyCount);
    assert.equal((await store.hashByRevision(store.revision)).hash, hash);
  });
}

const [SMALL_KEYS, BURST_PAGES] = [2000, 1200];

// Each compaction frees several times as many single pages as a commit searches.
for (const { pages, smallBefore = 0, deletes = false, restarts = false } of [
  { pages: 60 },
  { pages: 6 },
  { pages: 60, smallBefore: SMALL_KEYS / 2 },
  { pages: 60, deletes: true, restarts: true },
]) {
  const history = JSON.stringify({ pages, smallBefore, deletes, restarts });
  test(`a burst of large values reuses the pages of an earlier one: ${history}`, async (t) => {
    const opened = await openStore(t, { maxLoadedFreeEntries: 200 });
    const { backend, random, put } = opened;
    const putSmall = async (count: number): Promise<void> => {
      for (let n = 0; n < count; n++) put(`${random.nextBelow(SMALL_KEYS)}`, Math.round(0.8 * pageBytes));
      if (count > 0) await backend.forceCommit();
    };
    await putSmall(2 * SMALL_KEYS);
    const filePages: number[] = [];
    for (let round = 0; round < 6; round++) {
      await putSmall(smallBefore);
      if (deletes) {
        const write = opened.store.beginWrite();
        write.deleteRange(bytes('large/'), bytes('large0'), false);
        write.end();
      }
      for (let n = 0; n < BURST_PAGES / pages; n++)
        put(`large/${deletes ? round : 0}/${n}`, pages * pageBytes - 200);
      await backend.forceCommit();
      await putSmall(SMALL_KEYS - smallBefore);
      if (restarts) await opened.rebuildIndex();
      await opened.store.compact(opened.store.revision);
      filePages.push(backend.size().bytes / pageBytes);
    }
    assert.ok(filePages[5]! - filePages[2]! < BURST_PAGES / 2, `${filePages}`);
  });
}

test('no commit of a compaction frees many more pages than lmdb can load at once', async (t) => {
  const { backend, store, put } = await openStore(t);
  const valueBytes = 2 ** 20;
  for (let n = 0; n < (2.5 * maxRemovedBytesPerCommit) / valueBytes; n++) put('key', valueBytes);
  await backend.forceCommit();
  const sizes: number[] = [];
  const ignore = (): void => {};
  // It is called before the size is updated.
  const committed = (): void => void sizes.push(backend.size().bytesInUse);
  backend.setObserver({
    committed,
    defragmentBegan: ignore,
    defragmentEnded: ignore,
    snapshotClosed: ignore,
    hashed: ignore,
  });
  await store.compact(store.revision);
  committed();
  const freed = sizes.slice(1).map((bytes, at) => (sizes[at] as number) - bytes);
  assert.ok(Math.max(...freed) < 1.1 * maxRemovedBytesPerCommit, `${freed}`);
  assert.ok(backend.size().bytesInUse < 2 * valueBytes);
});

test("a key's large latest value does not make a compaction of its small ones commit often", async (t) => {
  const { backend, store, put } = await openStore(t);
  for (let n = 0; n < 3000; n++) put('key', 100);
  put('key', 2 ** 20);
  await backend.forceCommit();
  const before = backend.counters.commits;
  await store.compact(store.revision);
  assert.ok(backend.counters.commits - before < 20, `${backend.counters.commits - before} commits`);
});
