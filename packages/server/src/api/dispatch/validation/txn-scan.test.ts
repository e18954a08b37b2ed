import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  Compare,
  CompareResult,
  CompareTarget,
  RangeRequest,
  RequestOp,
  SortOrder,
  SortTarget,
  TxnRequest,
} from '@quorate/proto';
import type { MvccStore } from '@quorate/storage';
import { logTxnScanLimit } from '../limits.ts';
import { checkScans, txnScansTooMuch } from './txn-scan.ts';

const all = { key: Buffer.from('\0'), rangeEnd: Buffer.from('\0') };
const someKeys = logTxnScanLimit.keys / 10;
/** Every range covers all its keys, and no single key exists. */
const storeOf = (keyCount: number) =>
  ({
    keyCount,
    estimateCount: () => keyCount,
    countingWork: () => 0,
    range: () => ({ kvs: [] }),
    counters: {},
  }) as unknown as MvccStore;

const compared = (count: number, init: Partial<Compare> = {}): Compare[] =>
  Array.from({ length: count }, () =>
    Compare.create({
      ...all,
      target: CompareTarget.VERSION,
      result: CompareResult.GREATER,
      version: 0,
      ...init,
    }),
  );
const read = (count: number, init: Partial<RangeRequest>): RequestOp[] =>
  Array.from({ length: count }, () =>
    RequestOp.create({ requestRange: RangeRequest.create({ ...all, ...init }) }),
  );
const sorted = { limit: 1, sortOrder: SortOrder.DESCEND, sortTarget: SortTarget.MOD };
const refusedRead = (init: Partial<TxnRequest>, keys = someKeys): boolean =>
  checkScans(TxnRequest.create(init), storeOf(keys)) === txnScansTooMuch;
/** With a put in one branch. */
const refused = (init: Partial<TxnRequest>, keys = someKeys): boolean =>
  refusedRead(
    { ...init, failure: [...(init.failure ?? []), RequestOp.from({ requestPut: { key: 'k' } })] },
    keys,
  );

test('the ranges of a txn may cover so many keys together', () => {
  assert.equal(refused({ compare: compared(10) }), false);
  assert.equal(refused({ compare: compared(11) }), true);
  assert.equal(refused({ success: read(10, sorted), failure: read(10, sorted) }), false);
  assert.equal(refused({ compare: compared(5), success: read(6, sorted) }), true);
  const nested = RequestOp.create({ requestTxn: TxnRequest.create({ compare: compared(11) }) });
  assert.equal(refused({ success: [nested] }), true);
});

test('a scan that ends at the first keys is free', () => {
  assert.equal(refused({ compare: compared(128, { result: CompareResult.EQUAL }) }), false);
  assert.equal(refused({ compare: compared(128, { rangeEnd: Buffer.alloc(0) }) }), false);
  assert.equal(refused({ success: read(128, { countOnly: true }) }), false);
  assert.equal(refused({ success: read(128, { limit: 100 }) }), false);
  assert.equal(refused({ success: read(128, { countOnly: true, revision: 5 }) }), true);
});

test('a store of any size may be scanned a few times, and more often by a read-only txn', () => {
  const listing = (passes: number) => ({ compare: compared(1), success: read(passes - 1, {}) });
  for (const keys of [260_000, 2_600_000]) {
    assert.deepEqual(
      [2, 4, 5].map((passes) => refused(listing(passes), keys)),
      [false, false, true],
    );
    assert.deepEqual(
      [2, 16, 20].map((passes) => refusedRead(listing(passes), keys)),
      [false, false, true],
    );
  }
  assert.equal(refusedRead(listing(128), 30_000), false);
});

test('a branch that is not taken is limited only if apply might yet take it', () => {
  const compare = [Compare.from({ key: 'missing' })];
  assert.equal(refusedRead({ compare, failure: read(128, {}) }), false);
  assert.equal(refused({ compare, failure: read(100, {}) }), false);
  assert.equal(refused({ compare, failure: read(101, {}) }), true);
  assert.equal(refused({ compare: compared(1), failure: read(10, {}) }), true);
});
