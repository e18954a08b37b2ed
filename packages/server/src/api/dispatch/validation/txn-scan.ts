// How many keys a txn may look at. A short request can repeat a huge range thousands of times.
import { EtcdError, GrpcCode } from '@quorate/base';
import {
  type Compare,
  CompareResult,
  CompareTarget,
  type RangeRequest,
  type TxnRequest,
} from '@quorate/proto';
import type { MvccStore } from '@quorate/storage';
import { readLimit } from '../../../state/apply/ranges/range-order.ts';
import {
  costOfTxn,
  forecast,
  type Predict,
  type TxnCosts,
  unpredictable,
} from '../../../state/apply/txn-forecast.ts';
import { logTxnScanLimit, readTxnScanLimit } from '../limits.ts';
import { isReadOnlyTxn } from './request-shape.ts';

/** The cost of counting a key, relative to reading it. */
const countedKeyCost = 0.2;

type Keys = Pick<MvccStore, 'estimateCount'>;

export const txnScansTooMuch = new EtcdError(
  GrpcCode.InvalidArgument,
  'etcdserver: the ranges in the txn cover too many keys',
);

const scanned: TxnCosts<Keys> = {
  ofCompare: scannedByCompare,
  ofOp: ({ requestRange }, store) => (requestRange === undefined ? 0 : scannedByRange(requestRange, store)),
};

/** Refuses a txn whose ranges, read or compared, cover too many keys as of now. */
export function checkScans(request: TxnRequest, store: MvccStore): EtcdError | undefined {
  const fits = ({ keys, passes }: typeof logTxnScanLimit, predict: Predict): boolean =>
    costOfTxn(request, store, scanned, predict) <= Math.max(keys, passes * store.keyCount);
  if (fits(logTxnScanLimit, unpredictable)) return undefined;
  // A txn that goes through the log may take its other branch when it is applied, and can no longer be refused then. So its worst
  // case must also stay within the larger limit for read-only txns.
  const isAllowed = isReadOnlyTxn(request)
    ? fits(readTxnScanLimit, forecast(store))
    : fits(logTxnScanLimit, forecast(store)) && fits(readTxnScanLimit, unpredictable);
  return isAllowed ? undefined : txnScansTooMuch;
}

function scannedByRange(request: RangeRequest, store: Keys): number {
  if (request.rangeEnd.length === 0) return 0;
  const keys = store.estimateCount(request.key, request.rangeEnd);
  // Counting the keys at another revision requires visiting all of them.
  const counted = request.revision === 0 ? 0 : keys * countedKeyCost;
  return Math.max(counted, request.countOnly ? 0 : Math.min(keys, readLimit(request) || keys));
}

function scannedByCompare(compare: Compare, store: Keys): number {
  if (compare.rangeEnd.length === 0 || asksWhetherEmpty(compare)) return 0;
  return store.estimateCount(compare.key, compare.rangeEnd);
}

/** Whether the comparison tests that the range is empty (version or revision equals 0). The first key decides the result. */
function asksWhetherEmpty({ result, target, createRevision, modRevision, version }: Compare): boolean {
  const isNumber = target !== CompareTarget.VALUE && target !== CompareTarget.LEASE;
  return isNumber && result === CompareResult.EQUAL && !(createRevision || modRevision || version);
}
