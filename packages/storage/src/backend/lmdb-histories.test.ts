// What a history of appends and removals leaves in a real store. The tests count pages, and none measures time.
import assert from 'node:assert/strict';
import { closeSync, existsSync, openSync, readFileSync, statSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { type LimitValues, seededRandom, systemClock, withProbes } from '@quorate/base';
import { FakeClock, testDirectory, until } from '@quorate/base/testing';
import { pageCensus } from '../testing/page-census.ts';
import { pageBytes } from '../testing/page-size.ts';
import { defaultCommitRecords, maxCommitDelayMs } from './limits.ts';
import { LmdbBackend } from './lmdb-backend.ts';
import { copyDirectory, storeFilePath } from './store-directory.ts';
import type { BackendOptions } from './types.ts';

const ALL = Number.POSITIVE_INFINITY;
const TINY_FREE_LIST = { maxLoadedFreeEntries: 20 };

type Schedule = Pick<BackendOptions, 'clock' | 'commitIntervalMs'>;
const ONLY_FORCED: Schedule = { clock: systemClock, commitIntervalMs: 3_600_000 };

function openStore(t: TestContext, limits: LimitValues = {}, schedule: Schedule = ONLY_FORCED) {
  const directory = join(testDirectory(t), 'db.lmdb');
  const options = { ...schedule, directory, onError: assert.ifError };
  const backend = withProbes({ limits, marks: new Set() }, () => new LmdbBackend(options));
  t.after(() => backend.close());
  /** The size of each stored revision's value. Every seventh is a tombstone, and five share a main revision. */
  const sizes = new Map<number, number>();
  const keyOf = (id: number) => [Math.floor(id / 5), id % 5, id % 7 === 0] as const;
  const bytesOf = (id: number) => Buffer.alloc(sizes.get(id) ?? 0, `${id} `);
  let next = 5;
  return {
    backend,
    path: storeFilePath(directory),
    ids: () => [...sizes.keys()],
    append(count: number, bytes: () => number): number[] {
      return Array.from({ length: count }, () => {
        sizes.set(next, Math.floor(bytes()));
        const value = bytesOf(next);
        backend.appendRevision(...keyOf(next), value, 0, value.length);
        return next++;
      });
    },
    remove(ids: readonly number[]): void {
      for (const id of ids) {
        sizes.delete(id);
        backend.deleteRevision(...keyOf(id));
      }
    },
    async check(): Promise<void> {
      await backend.forceCommit();
      const stored = backend.readRevisions(0, 0, Number.MAX_SAFE_INTEGER, ALL, ALL);
      assert.equal(stored.length, sizes.size);
      for (const [at, id] of [...sizes.keys()].entries()) {
        const { main, sub, tombstone, value } = stored[at]!;
        assert.deepEqual([main, sub, tombstone], keyOf(id));
        assert.ok(bytesOf(id).equals(value), `the value of ${id}`);
      }
      assert.deepEqual(pageCensus(storeFilePath(directory)), { lost: 0, listedAgain: 0 });
    },
  };
}

// Small records are moved only out of leaves that are under a quarter full.
for (const { share, every, maxSlack } of [
  { share: 0.03, every: 5, maxSlack: 0.55 },
  { share: 0.27, every: 3, maxSlack: 0.35 },
  { share: 0.4, every: 2, maxSlack: 0.35 },
]) {
  test(`the survivors of a compaction share their pages, if each takes ${share} of one`, async (t) => {
    const { backend, append, remove, check } = openStore(t);
    const ids = append(Math.round(400 / share), () => share * pageBytes);
    await backend.forceCommit();
    remove(ids.filter((id) => id % every !== 0));
    await check();
    assert.ok((await backend.slackBytes()) < 0.2 * backend.size().bytesInUse);
  });

  test(`so do those that lose their neighbours one by one, if each takes ${share} of a page`, async (t) => {
    const { backend, append, remove, ids, check } = openStore(t);
    const random = seededRandom(1);
    append(Math.round(300 / share), () => share * pageBytes);
    for (let compaction = 0; compaction < 25; compaction++) {
      await backend.forceCommit();
      remove(ids().filter(() => random.nextBelow(20) === 0));
    }
    await check();
    const slackShare = (await backend.slackBytes()) / backend.size().bytesInUse;
    assert.ok(slackShare < maxSlack, `${slackShare}`);
  });
}

for (const seed of [1, 2, 3, 4]) {
  test(`every revision survives a drawn history, and every page is used or free once: seed ${seed}`, async (t) => {
    const { backend, append, remove, ids, check } = openStore(t, seed % 2 === 0 ? TINY_FREE_LIST : {});
    const random = seededRandom(seed);
    for (let period = 0; period < 8; period++) {
      const most = pageBytes * ([0.02, 0.2, 0.6, 4][random.nextBelow(4)] as number);
      const share = random.nextFloat();
      append(random.nextBelow(600), () => random.nextFloat() * most);
      // Otherwise one commit both appends and removes them.
      if (random.nextBelow(4) > 0) await backend.forceCommit();
      const removed = ids().filter(() => random.nextFloat() < share);
      // A compaction of very many keys removes them in several passes.
      remove([...removed.filter((id) => id % 2 === 0), ...removed.filter((id) => id % 2 === 1)]);
      append(random.nextBelow(20), () => random.nextFloat() * most);
      await check();
    }
  });
}

test('a damaged neighbour does not keep revisions from being removed', async (t) => {
  const { backend, path, append, remove } = openStore(t);
  const ids = append(30, () => 0.27 * pageBytes);
  await backend.forceCommit();
  const file = openSync(path, 'r+');
  const at = readFileSync(path).indexOf(`${ids[15]} ${ids[15]} `);
  writeSync(file, Buffer.alloc(pageBytes), 0, pageBytes, at - (at % pageBytes));
  closeSync(file);
  remove([ids[12]!]);
  await backend.forceCommit();
});

/** Leaves many single free pages, between pages that are in use. */
async function scatter({ backend, append, remove }: ReturnType<typeof openStore>, freePages: number) {
  const ids = append(2 * freePages, () => 0.8 * pageBytes).filter((id) => id % 2 === 0);
  do {
    await backend.forceCommit();
    remove(ids.splice(0, freePages / 20));
  } while (ids.length > 0);
  await backend.forceCommit();
}

test('a commit works on a small part of a long list of free pages', async (t) => {
  const store = openStore(t, { maxLoadedFreeEntries: 200 });
  await scatter(store, 5000);
  const before = readFileSync(store.path);
  // Only revisions are cut into pieces. No free run fits this value, so lmdb loads all that it may, and writes it back.
  store.backend.put('authRoles', Buffer.from('role'), Buffer.alloc(50 * pageBytes));
  await store.backend.forceCommit();
  const after = readFileSync(store.path);
  let rewritten = 0;
  for (let at = 0; at < before.length; at += pageBytes)
    if (after.compare(before, at, at + pageBytes, at, at + pageBytes) !== 0) rewritten++;
  assert.ok(rewritten <= 14, `${rewritten} pages were rewritten`);
  await store.check();
});

test('the first commit after a defragmentation can free more pages than one record of the free list holds', async (t) => {
  const store = openStore(t);
  const ids = store.append(3000, () => 0.8 * pageBytes);
  await store.backend.forceCommit();
  await store.backend.defragment();
  store.remove(ids.filter((id) => id % 2 === 0));
  await store.check();
});

test('large values reuse their own pages beside many small free ones', async (t) => {
  const store = openStore(t, TINY_FREE_LIST);
  const { backend, append, remove } = store;
  await scatter(store, 400);
  const sizes: number[] = [];
  for (let round = 0; round < 6; round++) {
    const ids = append(20, () => 15 * pageBytes);
    await backend.forceCommit();
    remove(ids);
    for (let commit = 0; commit < 3; commit++) {
      append(1, () => 10);
      await backend.forceCommit();
    }
    sizes.push(backend.size().bytes);
  }
  assert.ok(sizes[5]! - sizes[0]! < 20 * 15 * pageBytes, `${sizes}`);
  await store.check();
});

/** Writes every 100 ms of the fake clock, as often as commits are normally due. @returns the number of commits */
async function writeFor(
  { backend, append }: ReturnType<typeof openStore>,
  clock: FakeClock,
  ms: number,
  bytes: number,
) {
  let commits = 0;
  backend.setBeforeCommit(() => commits++);
  const before = backend.counters.commits;
  for (const endMs = clock.nowMs() + ms; clock.nowMs() < endMs;) {
    append(1, () => bytes);
    await clock.advanceTo(clock.nowMs() + 100, () => nextTurn());
    while (backend.counters.commits < before + commits) await nextTurn();
  }
  backend.setBeforeCommit(() => {});
  return commits;
}

test('a snapshot that stays open costs few pages, and delays no large commit', async (t) => {
  const clock = new FakeClock();
  const store = openStore(t, {}, { clock });
  const snapshot = await store.backend.snapshot();
  await writeFor(store, clock, 50_000, 10);
  const before = store.backend.size().bytes;
  assert.equal(await writeFor(store, clock, 60_000, 10), 60_000 / maxCommitDelayMs);
  const pages = (store.backend.size().bytes - before) / pageBytes;
  assert.ok(pages < 120, `600 writes took ${pages} pages`);
  assert.equal(await writeFor(store, clock, 500, 2 ** 20), 5);
  snapshot.close();
  assert.equal(await writeFor(store, clock, 2000, 10), 20);
  await store.check();
});

test('no commit is delayed beyond the batch limit', async (t) => {
  const clock = new FakeClock();
  const store = openStore(t, {}, { clock });
  const snapshot = await store.backend.snapshot();
  await clock.advanceTo(60_000, () => nextTurn());
  await store.backend.forceCommit();
  const commits = [await writeFor(store, clock, 100, 10)];
  store.append(defaultCommitRecords - 2, () => 1);
  commits.push(await writeFor(store, clock, 100, 1));
  snapshot.close();
  assert.deepEqual(commits, [0, 1]);
});

for (const [commitIntervalMs, gapMs] of [
  [2000, 4000],
  [3000, 3000],
  [4000, 4000],
  [6000, 6000],
] as const) {
  test(`a snapshot stretches a batch interval of ${commitIntervalMs} ms to ${gapMs} ms`, async (t) => {
    const clock = new FakeClock();
    const store = openStore(t, {}, { clock, commitIntervalMs });
    const snapshot = await store.backend.snapshot();
    await clock.advanceTo(clock.nowMs() + 60_000, () => nextTurn());
    await store.backend.forceCommit();
    const commits = await writeFor(store, clock, 24_000, 10);
    snapshot.close();
    assert.equal(commits, 24_000 / gapMs);
  });
}

test('a negative batch interval delays no commit', async (t) => {
  const store = openStore(t, {}, { clock: systemClock, commitIntervalMs: -3_600_000 });
  await store.backend.forceCommit();
  store.append(1, () => 10);
  await until(() => store.backend.pendingBytes === 0);
});

test('large values reuse single free pages, however many of them there are', async (t) => {
  const store = openStore(t, TINY_FREE_LIST);
  const { backend, append } = store;
  await scatter(store, 800);
  const { bytes } = backend.size();
  for (let commit = 0; commit < 40; commit++) {
    append(1, () => 15 * pageBytes);
    await backend.forceCommit();
  }
  assert.ok(backend.size().bytes - bytes < 15 * pageBytes, `${backend.size().bytes - bytes}`);
  await store.check();
});

/** A store whose automatic defragmentation has just begun to write its copy. A snapshot keeps it from finishing. */
async function defragmentingStore(t: TestContext, mergesPages: boolean) {
  const store = openStore(t, { defragmentSliceRecords: 5 });
  const { backend } = store;
  store.append(500, () => pageBytes);
  const snapshot = await backend.snapshot();
  const automatic = backend.defragment({ mergesPages, isAutomatic: true });
  const copy = storeFilePath(copyDirectory(backend.directory));
  await until(() => (statSync(copy, { throwIfNoEntry: false })?.size ?? 0) > 20 * pageBytes, 60_000);
  return { ...store, snapshot, automatic, copy };
}

for (const mergesPages of [false, true]) {
  const kind = `an automatic defragmentation by ${mergesPages ? 'records' : 'pages'}`;

  test(`closing the store aborts ${kind}`, async (t) => {
    const { backend, path, snapshot, automatic, copy } = await defragmentingStore(t, mergesPages);
    const { ino } = statSync(path);
    snapshot.close();
    await Promise.all([backend.close(), assert.rejects(automatic, /aborted/)]);
    assert.deepEqual([statSync(path).ino, existsSync(copy)], [ino, false]);
  });

  test(`a request during ${kind} frees what was removed since that began`, async (t) => {
    const { backend, remove, ids, check, snapshot, automatic } = await defragmentingStore(t, mergesPages);
    remove(ids().slice(10));
    await backend.forceCommit();
    snapshot.close();
    await Promise.all([backend.defragment(), automatic]);
    assert.ok(backend.size().bytes < 100 * pageBytes);
    await check();
  });
}

test('closing the store waits for a requested defragmentation', async (t) => {
  const { backend, path, snapshot } = await defragmentingStore(t, false);
  const { ino } = statSync(path);
  snapshot.close();
  await Promise.all([backend.defragment(), backend.close()]);
  assert.notEqual(statSync(path).ino, ino);
});

test('closing the store aborts an automatic defragmentation that has not reached the writer', async (t) => {
  const { backend } = openStore(t);
  await Promise.all([assert.rejects(backend.defragment({ isAutomatic: true }), /aborted/), backend.close()]);
});
