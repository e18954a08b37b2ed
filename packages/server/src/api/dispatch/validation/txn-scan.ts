// How many keys a txn may look at. It runs in one go, and one that writes runs so on every member at the same time: a short
// request over many keys would keep the whole cluster from doing anything else, heartbeats included.
import { EtcdError, GrpcCode } from '@quorate/base';
import {
  type Compare,
  CompareResult,
  CompareTarget,
  type RangeRequest,
  type RequestOp,
  type TxnRequest,
} from '@quorate/proto';
import type { MvccStore } from '@quorate/storage';
import { readLimit } from '../../../state/apply/ranges/range-order.ts';
import { maxTxnScanKeys } from '../limits.ts';

/** What it costs to count a key, beside reading it. */
const countedKeyCost = 0.2;

type Keys = Pick<MvccStore, 'estimateCount' | 'keyCount'>;

export const txnScansTooMuch = new EtcdError(
  GrpcCode.InvalidArgument,
  'etcdserver: the ranges in the txn cover too many keys',
);

/** Refuses a txn whose ranges, read or compared, cover too many keys as of now. To look at the whole store once is always allowed. */
export function checkScans(request: TxnRequest, store: Keys): EtcdError | undefined {
  const keys = scannedByTxn(request, store);
  return keys > maxTxnScanKeys && keys > store.keyCount ? txnScansTooMuch : undefined;
}

function scannedByTxn({ compare, success, failure }: TxnRequest, store: Keys): number {
  let keys = 0;
  for (let at = 0; at < compare.length; at++) keys += scannedByCompare(compare[at]!, store);
  return keys + Math.max(scannedByOps(success, store), scannedByOps(failure, store));
}

function scannedByOps(ops: readonly RequestOp[], store: Keys): number {
  let keys = 0;
  for (let at = 0; at < ops.length; at++) {
    const { requestRange, requestTxn } = ops[at]!;
    if (requestRange !== undefined) keys += scannedByRange(requestRange, store);
    else if (requestTxn !== undefined) keys += scannedByTxn(requestTxn, store);
  }
  return keys;
}

function scannedByRange(request: RangeRequest, store: Keys): number {
  if (request.rangeEnd.length === 0) return 0;
  const keys = store.estimateCount(request.key, request.rangeEnd);
  // How many there were at another revision is found by walking over all of them.
  const counted = request.revision === 0 ? 0 : keys * countedKeyCost;
  return Math.max(counted, request.countOnly ? 0 : Math.min(keys, readLimit(request) || keys));
}

function scannedByCompare(compare: Compare, store: Keys): number {
  if (compare.rangeEnd.length === 0 || asksWhetherEmpty(compare)) return 0;
  return store.estimateCount(compare.key, compare.rangeEnd);
}

/** Whether the range is compared with the numbers of a missing key: the first key settles it. */
function asksWhetherEmpty({ result, target, createRevision, modRevision, version }: Compare): boolean {
  const isNumber = target !== CompareTarget.VALUE && target !== CompareTarget.LEASE;
  return isNumber && result === CompareResult.EQUAL && !(createRevision || modRevision || version);
}
