// What a compaction does to the size of a real store's file.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { systemClock as clock, type LimitValues, seededRandom, withProbes } from '@quorate/base';
import { testDirectory } from '@quorate/base/testing';
import { LmdbBackend } from '../backend/index.ts';
import { maxRemovedBytesPerTransaction } from '../backend/limits.ts';
import { storeFilePath } from '../backend/store-directory.ts';
import { markerKey } from '../backend/store-format.ts';
import { leafPage, pagesOf, readCount } from '../pages/format.ts';
import { bucketsOf, nodeOf, readNewestMeta } from '../pages/packer.ts';
import { keyAt } from '../pages/remains.ts';
import { pageBytes } from '../testing/page-size.ts';
import { openMvccStore } from './store.ts';
import { bytes, noLeases, throwError as onError } from './testing/fixtures.ts';

const WRITES = 24_000;

async function openStore(t: TestContext, limits: LimitValues = {}, { hashCompactions = true } = {}) {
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
      hashCompactions,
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

/** Each transaction whose pages are still in the file, oldest first. */
function transactionsOf(directory: string) {
  const file = readFileSync(storeFilePath(directory));
  const pageAt = (number: number): Buffer => file.subarray(number * pageBytes, (number + 1) * pageBytes);
  return Array.from({ length: file.length / pageBytes }, (_, number) => pageAt(number))
    .filter((page) => page.readUInt16LE(18) === leafPage && keyAt(page, nodeOf(page, 0)).equals(markerKey))
    .map((page) => {
      const trees = new Map(bucketsOf(page).map(({ name, tree }) => [name, tree]));
      const meta = trees.get('meta')?.root ?? -1;
      const holds = (key: string): boolean => meta >= 0 && pageAt(meta).includes(key);
      return { id: readCount(page, 8), revisionPages: pagesOf(trees.get('key')!), holds };
    })
    .sort((a, b) => a.id - b.id);
}

for (const latestBytes of [2 ** 20, 1]) {
  test(`no transaction of a compaction frees many more pages than lmdb can load at once, if the latest value has ${latestBytes} bytes`, async (t) => {
    const { backend, store, put } = await openStore(t, {}, { hashCompactions: false });
    for (let n = 0; n < (2.5 * maxRemovedBytesPerTransaction) / 2 ** 20; n++) put('key', 2 ** 20);
    put('key', latestBytes);
    // It keeps the pages of every later transaction in the file.
    const snapshot = await backend.snapshot();
    const first = readNewestMeta(backend.openFile.descriptor).transaction;
    await store.compact(store.revision);
    snapshot.close();
    const transactions = transactionsOf(backend.directory).filter(({ id }) => id >= first);
    for (const [at, { revisionPages, holds }] of transactions.slice(1).entries()) {
      const freedBytes = (transactions[at]!.revisionPages - revisionPages) * pageBytes;
      assert.ok(freedBytes < 1.1 * maxRemovedBytesPerTransaction, `${freedBytes}`);
      assert.ok(freedBytes <= 0 || holds('scheduledCompactRev'), 'a crash would resume the compaction');
      assert.ok(!holds('finishedCompactRev') || revisionPages * pageBytes < 2 ** 21, 'it ends last');
    }
    assert.ok(transactions.at(-1)?.holds('finishedCompactRev'));
    assert.ok(backend.size().bytesInUse < 2 ** 21);
  });
}

test("a key's large latest value does not make a compaction of its small ones commit often", async (t) => {
  const { backend, store, put } = await openStore(t);
  for (let n = 0; n < 3000; n++) put('key', 100);
  put('key', 2 ** 20);
  await backend.forceCommit();
  const before = backend.counters.commits;
  await store.compact(store.revision);
  assert.ok(backend.counters.commits - before < 20, `${backend.counters.commits - before} commits`);
});
