// HashKV equals Go etcd's for the same history: expected numbers come from a real one (scripts/hash-vectors.mjs).
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { MAX_SLICE_STEPS, TURN_BUDGET_MS } from '@quorate/base';
import { indexStepKeys } from './limits.ts';
import { bytes, ManualClock, memoryBackend, openTestStore } from './testing/fixtures.ts';
import { smallStore } from './testing/small-store.ts';
import type { MvccStore } from './types.ts';

type Op =
  | { readonly put: { readonly key: string; readonly value: string; readonly lease: number } }
  | { readonly delete: { readonly key: string; readonly end: string } };
type Step =
  | { readonly txn: readonly Op[]; readonly revision: number }
  | { readonly compact: number }
  | {
      readonly hash: number;
      readonly at: number;
      readonly compactRevision: number;
      readonly currentRevision: number;
    };

const vectors = JSON.parse(
  readFileSync(new URL('../../testdata/hash-vectors.json', import.meta.url), 'utf8'),
) as { readonly etcd: string; readonly steps: readonly Step[] };

async function replay(waitForCompaction: boolean): Promise<void> {
  const clock = new ManualClock();
  const store = await openTestStore(clock, memoryBackend(clock), { compactionBatchLimit: 3 });
  for (const [at, step] of vectors.steps.entries()) {
    if ('txn' in step) {
      const txn = store.beginWrite();
      for (const op of step.txn) {
        if ('put' in op) txn.put(bytes(op.put.key), bytes(op.put.value), BigInt(op.put.lease), false);
        else txn.deleteRange(bytes(op.delete.key), bytes(op.delete.end), false);
      }
      assert.equal(txn.end(), step.revision, `revision after step ${at}`);
    } else if ('compact' in step) {
      const done = store.compact(step.compact);
      if (waitForCompaction) await clock.until(done);
      else done.catch(() => {});
    } else {
      const found = await clock.until(store.hashByRevision(step.at));
      assert.deepEqual(
        found,
        {
          hash: step.hash,
          compactRevision: step.compactRevision,
          hashRevision: step.at === 0 ? step.currentRevision : step.at,
          currentRevision: step.currentRevision,
        },
        `hash at step ${at}`,
      );
    }
  }
}

test(`hashes of a long history equal those of etcd ${vectors.etcd}`, () => replay(true));

test('a compaction that is still removing revisions makes no difference to the hash', () => replay(false));

test('the hash excludes the revisions that a running compaction will remove, at any stage', async () => {
  const clock = new ManualClock();
  const store = await openTestStore(clock, memoryBackend(clock), { compactionBatchLimit: 1 });
  for (let n = 0; n < 10; n++) {
    const txn = store.beginWrite();
    txn.put(bytes('a'), bytes(`${n}`), 0n, false);
    txn.end();
  }
  let isDone = false;
  const done = store.compact(9).then(() => {
    isDone = true;
  });
  const hashes = new Set<number>();
  for (let looks = 0; !isDone && looks < 1000; looks++) {
    hashes.add((await clock.until(store.hashByRevision(11))).hash);
    clock.step(clock.nowMs() + 100);
    await Promise.resolve();
  }
  await clock.until(done);
  hashes.add((await clock.until(store.hashByRevision(11))).hash);
  assert.equal(hashes.size, 1);
});

test('a hash below the compact revision or above the current one is refused', async () => {
  const clock = new ManualClock();
  const store = await openTestStore(clock, memoryBackend(clock));
  for (let n = 0; n < 4; n++) {
    const txn = store.beginWrite();
    txn.put(bytes('a'), bytes('b'), 0n, false);
    txn.end();
  }
  await clock.until(store.compact(3));
  await assert.rejects(store.hashByRevision(2), { name: 'MvccError', kind: 'compacted', compactRevision: 3 });
  await assert.rejects(store.hashByRevision(6), { name: 'MvccError', kind: 'futureRevision' });
  const atCompact = await clock.until(store.hashByRevision(3));
  assert.equal(atCompact.hashRevision, 3);
});

test('concurrent requests for one hash share its computation', async () => {
  const clock = new ManualClock();
  const store = await openTestStore(clock, memoryBackend(clock));
  let made = 0;
  const ignore = (): void => {};
  store.setObserver({
    indexSlice: ignore,
    removalSlice: ignore,
    compacted: ignore,
    hashedByRevision: () => made++,
  });
  const write = (): void => {
    const txn = store.beginWrite();
    txn.put(bytes('a'), bytes('b'), 0n, false);
    txn.end();
  };
  write();
  const first = store.hashByRevision(0);
  const second = store.hashByRevision(2);
  write();
  const other = store.hashByRevision(0);
  const found = await clock.until(Promise.all([first, second, other]));
  assert.deepEqual(found[1], found[0]);
  assert.notEqual(found[2].hash, found[0].hash);
  assert.equal(made, 2);
  await clock.until(store.hashByRevision(0));
  assert.equal(made, 3, 'what is asked later is looked at anew');
});

test('a compaction is hashed as it was before it took effect, on request', async () => {
  const clock = new ManualClock();
  const write = (store: MvccStore, key: string): void => {
    const txn = store.beginWrite();
    txn.put(bytes(key), bytes('b'), 0n, false);
    txn.end();
  };
  const store = await openTestStore(clock, memoryBackend(clock), { hashCompactions: true });
  for (const key of ['a', 'b', 'a', 'c']) write(store, key);
  const first = await clock.until(store.hashByRevision(4));
  await clock.until(store.compact(4));
  write(store, 'd');
  assert.deepEqual(await clock.until(store.hashByRevision(4)), { ...first, currentRevision: 6 });
  const second = await clock.until(store.hashByRevision(6));
  assert.equal(second.compactRevision, 4);
  await clock.until(store.compact(6));
  assert.deepEqual(await clock.until(store.hashByRevision(6)), second);
  assert.deepEqual(await clock.until(store.hashByRevision(4)), { ...first, currentRevision: 6 });
  assert.deepEqual(store.compactionHashRevisions(), [6, 4]);
  for (let revision = 7; revision < 20; revision++) {
    write(store, 'e');
    await clock.until(store.compact(revision));
  }
  assert.deepEqual(store.compactionHashRevisions(), [19, 18, 17, 16, 15, 14, 13, 12, 11, 10]);
  await assert.rejects(store.hashByRevision(6), { name: 'MvccError', kind: 'compacted' });

  const plain = await openTestStore(clock, memoryBackend(clock));
  for (const key of ['a', 'b', 'a', 'c']) write(plain, key);
  await clock.until(plain.compact(4));
  assert.equal((await clock.until(plain.hashByRevision(4))).compactRevision, 4);
  assert.deepEqual(plain.compactionHashRevisions(), []);
});

test('a hash under way at the close is refused, be it at the index or at the backend', async (t) => {
  const clock = new ManualClock();
  for (const where of ['index', 'backend'] as const) {
    const backend = memoryBackend(clock);
    const store = await openTestStore(clock, backend);
    for (let n = 0; n < 2_000; n++) {
      const txn = store.beginWrite();
      txn.put(bytes(`${n}`), bytes(''), 0n, false);
      txn.end();
    }
    await clock.until(store.compact(1_000));
    let nowMs = 0;
    // Every look at the clock ends a slice.
    if (where === 'index') t.mock.method(clock, 'nowMs', () => (nowMs += TURN_BUDGET_MS));
    else t.mock.method(backend, 'hashRevisions', () => Promise.reject(new Error('the backend is closed')));
    const hash = store.hashByRevision(0);
    store.close();
    const refused = assert.rejects(hash, { name: 'MvccError', kind: 'closed' });
    await clock.advance(1_000);
    await refused;
    t.mock.restoreAll();
  }
});

test('a hash yields after as many keys as a compaction does, however little time they took', async (t) => {
  const { clock, store, put } = await smallStore();
  put(Array.from({ length: 2 * MAX_SLICE_STEPS * indexStepKeys + 1 }, (_, n) => `${n}`));
  await clock.until(store.compact(2));
  const defer = t.mock.method(clock, 'defer');
  await clock.until(store.hashByRevision(0));
  assert.ok(defer.mock.callCount() >= 2, `it yielded ${defer.mock.callCount()} times`);
});

test('a compaction at revision 0 does not freeze the current hash', async () => {
  const clock = new ManualClock();
  const store = await openTestStore(clock, memoryBackend(clock), { hashCompactions: true });
  await clock.until(store.compact(0));
  const txn = store.beginWrite();
  txn.put(bytes('a'), bytes('b'), 0n, false);
  txn.end();
  assert.equal((await clock.until(store.hashByRevision(0))).hashRevision, 2);
});

test('the hash of a compaction that leaves no key equals that of etcd 3.7.5', async () => {
  const clock = new ManualClock();
  const store = await openTestStore(clock, memoryBackend(clock), { hashCompactions: true });
  for (const [key, value] of ['a1', 'b1', 'a2']) {
    const txn = store.beginWrite();
    txn.put(bytes(key as string), bytes(value as string), 0n, false);
    txn.end();
  }
  await clock.until(store.compact(3));
  const txn = store.beginWrite();
  txn.deleteRange(bytes('a'), bytes('c'), false);
  await clock.until(store.compact(txn.end()));
  assert.equal((await clock.until(store.hashByRevision(5))).hash, 3609536258);
});

// A wrong hash would raise a CORRUPT alarm for a sound store.
test('a compaction removes nothing while a hash scans the index, and goes on afterwards', async (t) => {
  const { clock, backend, store, put } = await smallStore({
    compactionSleepIntervalMs: 0,
    compactionBatchLimit: 1,
  });
  const keys = Array.from({ length: 10 * indexStepKeys }, (_, n) => `${n}`);
  put(keys);
  put(keys);
  let nowMs = 0;
  // Every look at the clock ends a slice.
  t.mock.method(clock, 'nowMs', () => (nowMs += TURN_BUDGET_MS));
  const removals = t.mock.method(backend, 'deleteRevision').mock;
  const hashRevisions = backend.hashRevisions.bind(backend);
  let removedAtView = 0;
  t.mock.method(backend, 'hashRevisions', (...query: Parameters<typeof hashRevisions>) => {
    removedAtView = removals.callCount();
    return hashRevisions(...query);
  });
  const compacting = store.compact(store.revision);
  const hashes = new Set<number>();
  for (const removed of [1, 100]) {
    while (removals.callCount() < removed) await clock.until(new Promise<void>((done) => clock.defer(done)));
    const removedAtStart = removals.callCount();
    hashes.add((await clock.until(store.hashByRevision(0))).hash);
    assert.ok(removedAtStart < keys.length);
    assert.equal(removedAtView, removedAtStart);
  }
  await clock.until(compacting);
  hashes.add((await clock.until(store.hashByRevision(0))).hash);
  assert.deepEqual([hashes.size, removals.callCount()], [1, keys.length]);
});
