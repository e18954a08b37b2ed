import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DeleteRangeRequest, PutRequest, TxnRequest } from '@quorate/proto';
import type { RaftOp } from '../../contracts/member-api.ts';
import { KEY_OVERHEAD_BYTES, LEASE_OVERHEAD_BYTES } from '../../state/apply/limits.ts';
import { byTxn } from './keys-scanned.ts';
import { bytesPerUnit, keysPerUnit, maxWriteUnits } from './limits.ts';
import { diskCostOf, memoryOf, storeCostOf, unitsOf } from './write-cost.ts';

const RANGE_KEYS = 10 * keysPerUnit;
const keys = { keyCount: RANGE_KEYS, estimateCount: () => RANGE_KEYS };
const range = { key: 'a', rangeEnd: 'z' };

test('a write costs units, memory, store and disk by its bytes, operations and keys', () => {
  const costs = (kind: string, request: object, length = 0): number[] => {
    const op = { kind, request, raw: { length } } as RaftOp;
    return [unitsOf(op, keys), memoryOf(op), storeCostOf(op), diskCostOf(op)];
  };
  const requestPut = PutRequest.from({ key: 'k', value: 'vv' });
  const stored = KEY_OVERHEAD_BYTES + 3;
  assert.deepEqual(costs('put', requestPut, 2.5 * bytesPerUnit), [3, 2.5 * bytesPerUnit, stored, stored]);
  assert.equal(costs('put', requestPut, 2 ** 30)[0], maxWriteUnits);
  assert.deepEqual(costs('deleteRange', DeleteRangeRequest.from(range)), [11, 0, 0, 0]);
  assert.deepEqual(costs('leaseGrant', {}), [1, 0, LEASE_OVERHEAD_BYTES, LEASE_OVERHEAD_BYTES]);
  const nested = { requestTxn: { failure: [{ requestPut }, { requestPut }] } };
  const txn = TxnRequest.from({ compare: [range], success: [nested, { requestPut }], failure: [nested] });
  assert.deepEqual(costs('txn', txn, 7), [13, 7 + 8 * 256, 3 * stored, 3 * stored]);
  for (const [method, disk] of Object.entries({ PUT: 5, POST: 5, DELETE: 0 }))
    assert.deepEqual(costs('v2', { method, path: '/k', val: 'abc' }), [1, 20, 0, disk]);
});

test('a txn scans the keys of its comparisons and of its larger branch', () => {
  const failure = [
    { requestRange: { ...range, countOnly: true } },
    { requestRange: range },
    { requestRange: { ...range, limit: 10 * RANGE_KEYS } },
    { requestTxn: { success: [{ requestDeleteRange: range }] } },
  ];
  assert.equal(
    byTxn(TxnRequest.from({ compare: [{ key: 'k' }], success: [{ requestRange: range }], failure }), keys),
    1 + 3 * RANGE_KEYS,
  );
});
