// Estimates how much work a range or a txn is, in logarithmic or bounded time, to decide whether it is read in steps.
import type { RangeRequest, TxnRequest } from '@quorate/proto';
import type { MvccStore } from '@quorate/storage';
import { compareWork } from '../compares.ts';
import { COUNTED_KEYS_PER_KEY } from '../limits.ts';
import { costOfTxn, forecast, type TxnCosts } from '../txn-forecast.ts';
import { readLimit } from './range-order.ts';

/** The work, measured in key reads. A result above `threshold` may be far too low. */
export function rangeWork(request: RangeRequest, store: MvccStore, threshold: number): number {
  const { key, rangeEnd, revision } = request;
  if (rangeEnd.length === 0) return 0;
  const walked = store.countingWork(key, rangeEnd, revision, (threshold + 1) * COUNTED_KEYS_PER_KEY);
  const counting = Math.floor(walked / COUNTED_KEYS_PER_KEY);
  if (request.countOnly) return counting;
  const limit = readLimit(request) || Number.POSITIVE_INFINITY;
  return Math.max(counting, Math.min(limit, walked || store.estimateCount(key, rangeEnd)));
}

/** Whether a txn may now compare, read or delete more than `threshold` keys. Single keys do not count: the request size bounds them. */
export function txnWorkExceeds(txn: TxnRequest, store: MvccStore, threshold: number): boolean {
  return costOfTxn(txn, { store, threshold }, WORK, forecast(store)) > threshold;
}

const WORK: TxnCosts<{ readonly store: MvccStore; readonly threshold: number }> = {
  ofCompare: (compare, { store, threshold }) => compareWork(compare, store, threshold),
  ofOp({ requestRange, requestDeleteRange: deletion }, { store, threshold }) {
    if (requestRange !== undefined) return rangeWork(requestRange, store, threshold);
    return deletion === undefined || deletion.rangeEnd.length === 0
      ? 0
      : store.estimateCount(deletion.key, deletion.rangeEnd);
  },
};
