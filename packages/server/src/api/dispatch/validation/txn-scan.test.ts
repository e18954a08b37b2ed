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
import { maxTxnScanKeys } from '../limits.ts';
import { checkScans, txnScansTooMuch } from './txn-scan.ts';

const all = { key: Buffer.from('\0'), rangeEnd: Buffer.from('\0') };
const someKeys = maxTxnScanKeys / 10;
const store = { keyCount: someKeys, estimateCount: () => someKeys };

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
const refused = (init: Partial<TxnRequest>): boolean =>
  checkScans(TxnRequest.create(init), store) === txnScansTooMuch;

test('the ranges of a txn may cover so many keys together', () => {
  assert.equal(refused({ compare: compared(10) }), false);
  assert.equal(refused({ compare: compared(11) }), true);
  assert.equal(refused({ success: read(10, sorted), failure: read(10, sorted) }), false);
  assert.equal(refused({ compare: compared(5), success: read(6, sorted) }), true);
  const nested = RequestOp.create({ requestTxn: TxnRequest.create({ compare: compared(11) }) });
  assert.equal(refused({ failure: [nested] }), true);
});

test('a scan that ends at the first keys is free, and the whole store may be scanned once', () => {
  assert.equal(refused({ compare: compared(128, { result: CompareResult.EQUAL }) }), false);
  assert.equal(refused({ compare: compared(128, { rangeEnd: Buffer.alloc(0) }) }), false);
  assert.equal(refused({ success: read(128, { countOnly: true }) }), false);
  assert.equal(refused({ success: read(128, { limit: 100 }) }), false);
  assert.equal(refused({ success: read(128, { countOnly: true, revision: 5 }) }), true);
  const large = { keyCount: 2 * maxTxnScanKeys, estimateCount: () => 2 * maxTxnScanKeys };
  assert.equal(checkScans(TxnRequest.create({ compare: compared(1) }), large), undefined);
  assert.equal(checkScans(TxnRequest.create({ compare: compared(2) }), large), txnScansTooMuch);
});
