import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeKeyValue } from './key-value.ts';
import { heldScanGraceMs, scanGraceMs } from './limits.ts';
import type { ScanSource, StoreRangeScan } from './range-scan.ts';
import { bytes, fromKey, noEnd, query, text } from './testing/fixtures.ts';
import { smallStore } from './testing/small-store.ts';
import { MvccErrorKind, SortOrder, SortTarget } from './types.ts';

const COMPACTED = { kind: MvccErrorKind.compacted };

test('a scan of an old revision skips newer keys, and reads no record beyond its limit', async (t) => {
  const { store, put } = await smallStore();
  put('acdefghi', 1);
  put('b');
  const { mock } = t.mock.method((store as unknown as ScanSource).ranges, 'page');
  for (const keysOnly of [false, true]) {
    const scan = store.openScan(bytes('a'), fromKey, 2, 3, keysOnly);
    assert.deepEqual(
      [1, 2, 3].map(() => scan.countSome(3)),
      [true, true, false],
    );
    const [first] = scan.next(9, 0);
    const rest = [scan.next(9, first!.length), scan.next(9, 100)].map((kvs) =>
      kvs.map((kv) => text(decodeKeyValue(kv).key)),
    );
    assert.deepEqual(
      [rest, scan.count, scan.done, decodeKeyValue(first!).value.length],
      [[['c'], ['d']], 8, true, keysOnly ? 0 : 1],
    );
  }
  assert.deepEqual(
    mock.calls.map(({ result }) => result?.length),
    [3, 3],
  );
});

test('a compaction waits for a scan below it until its grace period is over', async () => {
  for (const graceMs of [scanGraceMs, heldScanGraceMs]) {
    const { clock, store, put } = await smallStore({ compactionSleepIntervalMs: 1000 });
    for (const keys of ['ab', 'ab']) put(keys);
    const open = (revision: number) =>
      store.openScan(bytes('a'), fromKey, revision, 0, false) as StoreRangeScan;
    const [slow, finished, current] = [open(2), open(2), open(0)];
    if (graceMs === heldScanGraceMs) slow.hold();
    finished.next(9, 100);
    await clock.until(store.compact(2));
    assert.equal(decodeKeyValue(finished.lookUp(bytes('a'))).modRevision, 2);
    void store.compact(3);
    await clock.advance(graceMs - 1);
    assert.throws(() => finished.lookUp(bytes('a')), COMPACTED);
    assert.equal(decodeKeyValue(slow.lookUp(bytes('a'))).modRevision, 2);
    await clock.advance(1);
    assert.throws(() => slow.countSome(1), COMPACTED);
    assert.deepEqual([store.compacting, current.next(9, 100).length, finished.outrun], [false, 2, false]);
  }
});

test('every read is counted, and may take exactly its byte limit', async () => {
  const { store, put } = await smallStore();
  for (const keys of ['ab', 'c']) put(keys, 10);
  const limit = 2 * store.get(bytes('a'))!.length;
  for (const more of [
    {},
    { revision: 2 },
    { sortOrder: SortOrder.descend },
    { sortTarget: SortTarget.value },
  ]) {
    const both = query(bytes('a'), bytes('c'), more);
    assert.equal(store.range(both, limit).kvs.length, 2);
    assert.throws(() => store.range(both, limit - 1), { kind: MvccErrorKind.tooLarge });
  }
  assert.equal(store.openScan(bytes('a'), fromKey, 0, 0, false).next(9, 1000).length, 3);
  assert.equal(store.counters.ranges, 10);
  const work = (end: Uint8Array) =>
    [0, 3, 2].map((revision) => store.countingWork(bytes('a'), end, revision, 2));
  assert.deepEqual(
    [work(fromKey), work(noEnd)],
    [
      [0, 0, 2],
      [0, 0, 1],
    ],
  );
});
