import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TURN_BUDGET_MS } from '@quorate/base';
import { indexStepKeys, defaultCompactionSleepIntervalMs as SLEEP_MS } from './limits.ts';
import { openTestStore } from './testing/fixtures.ts';
import { smallStore } from './testing/small-store.ts';
import { MvccErrorKind } from './types.ts';

test('compactions run one at a time, in batches, and report their work', async () => {
  const reports: number[][] = [];
  const { clock, store, put } = await smallStore({
    compactionBatchLimit: 2,
    onCompacted: (...report) => reports.push(report),
  });
  const observed = new Set<string>();
  const observer = (name: string) => (durationMs: number) => observed.add(`${name} ${durationMs}`);
  store.setObserver({
    indexSlice: observer('index'),
    removalSlice: observer('removal'),
    compacted: observer('all'),
    hashedByRevision: observer('hash'),
  });
  for (const keys of ['abc', 'abc', 'abc']) put(keys);
  const finished = [3, 4].map((revision) => store.compact(revision).then(() => reports.length));
  for (const removed of [0, 2, 3, 5]) {
    assert.deepEqual([store.counters.compactedRevisions, store.compacting], [removed, true]);
    await clock.advance(SLEEP_MS);
  }
  assert.deepEqual([store.counters.lastCompactionMs, store.compacting], [clock.wallMs(), false]);
  assert.deepEqual(await clock.until(Promise.all(finished)), [1, 2]);
  assert.deepEqual(reports, [
    [3, 2 * SLEEP_MS],
    [4, 2 * SLEEP_MS],
  ]);
  await clock.until(store.hashByRevision(0));
  assert.deepEqual([...observed], ['index 0', 'removal 0', `all ${2 * SLEEP_MS}`, 'hash 0']);
});

test('closing interrupts a compaction without a failure, and each start resumes it until it is complete', async (t) => {
  const { clock, backend, store, put } = await smallStore();
  for (const key of 'aa') put(key);
  const interrupted = store.compact(3);
  store.close();
  await assert.rejects(interrupted, { kind: MvccErrorKind.closed });
  const [onError, releaseMemory] = [t.mock.fn(() => {}), t.mock.method(backend, 'releaseMemory')];
  for (const [isCompacting, runMs] of [
    [true, 0],
    [true, SLEEP_MS],
    [false, 0],
  ] as const) {
    await clock.advance(1000);
    const reopened = await openTestStore(clock, backend, { onError });
    assert.deepEqual([reopened.compacting, reopened.compactRevision], [isCompacting, 3]);
    await clock.advance(runMs);
    reopened.close();
  }
  assert.equal(onError.mock.callCount(), 0);
  assert.equal(releaseMemory.mock.callCount(), 0, 'a small store keeps its pages');
});

test('a failure of the backend during a compaction is reported', async () => {
  const error = new Error('EIO');
  for (const [fault, outcome] of [
    [{ deleteRevision: () => assert.fail(error) }, []],
    [{ forceCommit: () => Promise.reject(error) }, [error]],
  ] as const) {
    const { clock, backend, store, failures, put } = await smallStore();
    for (const key of 'aa') put(key);
    Object.assign(backend, fault);
    const rejections: unknown[] = [];
    store.compact(3).catch((thrown) => rejections.push(thrown));
    await clock.advance(SLEEP_MS);
    assert.deepEqual([failures, rejections], [[error], outcome]);
  }
});

test('only the first batch goes while the hash pins pages, and a waiting request expedites the hash', async (t) => {
  const { clock, backend, store, put } = await smallStore({ compactionBatchLimit: 2, hashCompactions: true });
  const hashes: { resolve(hash: number): void; reject(error: Error): void }[] = [];
  const expediteHashes = t.mock.fn();
  const hashRevisions = () => new Promise((resolve, reject) => hashes.push({ resolve, reject }));
  Object.assign(backend, { hashRevisions, expediteHashes });
  const progress = async (): Promise<unknown[]> => {
    expediteHashes.mock.resetCalls();
    await clock.advance(10 * SLEEP_MS);
    return [store.counters.compactedRevisions, store.preparesCompaction, expediteHashes.mock.callCount() > 0];
  };
  for (let n = 0; n < 4; n++) put('abcde');
  store.expediteCompaction();
  const finished = [store.compact(3), store.compact(4)];
  assert.deepEqual(await progress(), [2, true, false]);
  hashes[0]?.resolve(1);
  assert.deepEqual(
    await progress(),
    [5 + 2, true, false],
    'a later hash does not delay the first compaction',
  );
  store.expediteCompaction();
  assert.deepEqual(await progress(), [5 + 2, true, true]);
  hashes[1]?.reject(new Error('damaged'));
  assert.deepEqual(await progress(), [10, false, false]);
  await clock.until(Promise.all(finished));
  void store.compact(5);
  assert.deepEqual(await progress(), [10 + 2, true, false]);
});

test('a request waits for the hash of a small compaction only if that has freed much, or if hashes pile up', async () => {
  for (const [isPhysical, valueBytes, compactions, waits] of [
    [true, 2 ** 21, 1, true],
    [true, 10, 2, true],
    [true, 10, 1, false],
    [false, 2 ** 21, 2, false],
  ] as const) {
    const { clock, backend, store } = await smallStore({ hashCompactions: true });
    const hashes: ((hash: number) => void)[] = [];
    Object.assign(backend, { hashRevisions: () => new Promise((resolve) => hashes.push(resolve)) });
    let finished = 0;
    for (let round = 0; round < compactions; round++) {
      for (const bytes of [valueBytes, 1]) {
        const write = store.beginWrite();
        write.put(Buffer.from('a'), new Uint8Array(bytes), 0n, false);
        write.end();
      }
      void store.compact(store.revision).then(() => finished++);
      if (isPhysical) store.expediteCompaction();
      await clock.advance(10 * SLEEP_MS);
    }
    assert.equal(finished, compactions - Number(waits), `${[isPhysical, valueBytes, compactions]}`);
    const { recordsCommitted } = backend.counters;
    for (const end of hashes) end(1);
    await clock.advance(SLEEP_MS);
    assert.equal(finished, compactions);
    assert.equal(backend.counters.recordsCommitted > recordsCommitted, waits, 'a commit releases the pages');
  }
});

test('closing between two slices of a batch stops its removals', async (t) => {
  const { clock, backend, store, put } = await smallStore();
  for (let n = 0; n < 3 * indexStepKeys; n++) put('a');
  let nowMs = clock.nowMs();
  // Every look at the clock ends a slice.
  t.mock.method(clock, 'nowMs', () => (nowMs += TURN_BUDGET_MS));
  const removals = t.mock.method(backend, 'deleteRevision', () => queueMicrotask(() => store.close()));
  await assert.rejects(clock.until(store.compact(store.revision)), { kind: MvccErrorKind.closed });
  await clock.advance(SLEEP_MS);
  assert.equal(removals.mock.callCount(), indexStepKeys);
});
