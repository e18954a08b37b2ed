// How many keys a request reads or deletes, judged by the keys that exist now.
import type { DeleteRangeRequest, RangeRequest, TxnRequest } from '@quorate/proto';
import type { MvccStore } from '@quorate/storage';
import { readLimit } from '../../state/apply/ranges/range-order.ts';
import { costOfTxn, type Predict, type TxnCosts, unpredictable } from '../../state/apply/txn-forecast.ts';

export type StoredKeys = Pick<MvccStore, 'estimateCount' | 'keyCount'>;

/** A count is taken from the index and reads no key. */
export function byRange(request: RangeRequest, keys: StoredKeys): number {
  if (request.countOnly) return 0;
  const count = byDelete(request, keys);
  return Math.min(count, readLimit(request) || count);
}

export function byDelete(
  { key, rangeEnd }: Pick<DeleteRangeRequest, 'key' | 'rangeEnd'>,
  keys: StoredKeys,
): number {
  return rangeEnd.length === 0 ? 1 : keys.estimateCount(key, rangeEnd);
}

/** The keys of the comparisons plus those of the predicted branch, or of the larger branch if there is no prediction. */
export function byTxn(request: TxnRequest, keys: StoredKeys, predict: Predict = unpredictable): number {
  return costOfTxn(request, keys, scanned, predict);
}

const scanned: TxnCosts<StoredKeys> = {
  ofCompare: byDelete,
  ofOp({ requestRange, requestDeleteRange }, keys) {
    if (requestRange !== undefined) return byRange(requestRange, keys);
    return requestDeleteRange === undefined ? 0 : byDelete(requestDeleteRange, keys);
  },
};
