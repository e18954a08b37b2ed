import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bytes, fromKey, noEnd, query } from './testing/fixtures.ts';
import { smallStore } from './testing/small-store.ts';
import { MvccErrorKind, type SlicedWriteTxn } from './types.ts';

const key = bytes('a');

test('each operation is counted, and more than one make a txn', async () => {
  const cases: [(write: SlicedWriteTxn) => unknown, object][] = [
    [(write) => write.put(key, bytes('vv'), 0n, false), { puts: 1, putBytes: 3 }],
    [(write) => write.put(key, bytes(''), 0n, true), { puts: 1, putBytes: 1, ranges: 1, txns: 1 }],
    [(write) => write.deleteRange(key, fromKey, true), { deletes: 1, ranges: 1, txns: 1 }],
    [
      (write) => [3, 3].map((limit) => write.deleteFirst(key, fromKey, limit, { wantPrev: false })),
      { deletes: 1 },
    ],
    [(write) => assert.equal([...write.deleteLeaseKeys('edzcba', 3)].length, 2), { deletes: 5, txns: 1 }],
    [
      (write) => [write.get(key), write.range(query(key, noEnd)), write.openScan(key, noEnd, 0, 0, false)],
      { ranges: 3, txns: 1 },
    ],
  ];
  for (const [operate, expected] of cases) {
    const { store, put } = await smallStore();
    const zeros = { ...store.counters };
    put('abcde');
    Object.assign(store.counters, zeros);
    const write = store.beginSlicedWrite!();
    operate(write);
    write.end();
    assert.deepEqual({ ...store.counters }, { ...zeros, ...expected });
  }
});

test('a txn reads from the compacted revision up to its own, and returns previous values within a limit', async () => {
  const { clock, store, put } = await smallStore();
  for (const keys of ['z', 'abcd']) put(keys);
  await clock.until(store.compact(3));
  const write = store.beginWrite();
  const countAt = (revision: number): number => write.range(query(key, fromKey, { revision })).count;
  assert.throws(() => countAt(2), { kind: MvccErrorKind.compacted });
  assert.throws(() => countAt(4), { kind: MvccErrorKind.futureRevision });
  const limit = 2 * write.get(key)!.length;
  assert.equal(write.deleteRange(key, bytes('c'), true, limit).prevKvs?.length, 2);
  assert.equal(write.deleteRange(key, bytes('e'), true, limit - 1).prevKvs, undefined);
  assert.deepEqual(
    [countAt(3), countAt(4), write.get(key), write.get(bytes('x'))],
    [5, 1, undefined, undefined],
  );
});
