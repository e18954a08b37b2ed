// How many keys a request reads or deletes, judged by the keys that exist now.
import type { DeleteRangeRequest, RangeRequest, RequestOp, TxnRequest } from '@quorate/proto';
import type { MvccStore } from '@quorate/storage';
import { readLimit } from '../../state/apply/ranges/range-order.ts';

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

/** The comparisons and the larger branch. */
export function byTxn({ compare, success, failure }: TxnRequest, keys: StoredKeys): number {
  let count = Math.max(byBranch(success, keys), byBranch(failure, keys));
  for (const range of compare) count += byDelete(range, keys);
  return count;
}

function byBranch(ops: readonly RequestOp[], keys: StoredKeys): number {
  let count = 0;
  for (const { requestRange, requestDeleteRange, requestTxn } of ops) {
    if (requestRange !== undefined) count += byRange(requestRange, keys);
    else if (requestDeleteRange !== undefined) count += byDelete(requestDeleteRange, keys);
    else if (requestTxn !== undefined) count += byTxn(requestTxn, keys);
  }
  return count;
}
