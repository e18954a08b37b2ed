// The keys whose records a request may read. This only decides what is fetched beforehand, so an estimate is enough.
import { emptyBytes } from '@quorate/base';
import {
  type Compare,
  type DeleteRangeRequest,
  type PutRequest,
  type RangeRequest,
  type RequestOp,
  SortTarget,
  type TxnRequest,
} from '@quorate/proto';
import type { ReadSpan } from '@quorate/storage';
import { needsRecord } from './compares.ts';
import { UNFETCHED_PICKED_KEYS } from './limits.ts';
import { readLimit } from './ranges/range-order.ts';
import { branchesOf, type Predict } from './txn-forecast.ts';

/** Who needs the records that a request reads: its client, or watchers of previous values. */
export interface Readers {
  /** A client waits for the result. */
  readonly wantResult: boolean;
  readonly isPreviousWatched: boolean;
}

export function spanOfRange(range: RangeRequest): ReadSpan {
  const { key, rangeEnd, revision } = range;
  return { key, rangeEnd, revision, limit: readLimit(range) };
}

export function* spansOfPut(put: PutRequest, readers: Readers): Generator<ReadSpan> {
  const span = { key: put.key, rangeEnd: emptyBytes };
  if (put.prevKv || put.ignoreValue || put.ignoreLease) yield span;
  if (readers.isPreviousWatched) yield { ...span, ifWatched: true };
}

export function* spansOfDelete(
  { key, rangeEnd, prevKv }: DeleteRangeRequest,
  readers: Readers,
): Generator<ReadSpan> {
  if (prevKv && readers.wantResult) yield { key, rangeEnd };
  if (readers.isPreviousWatched) yield { key, rangeEnd, ifWatched: true };
}

export function* spansOfTxn(txn: TxnRequest, readers: Readers, predict: Predict): Generator<ReadSpan> {
  yield* spansOfCompares(txn.compare);
  for (const op of branchesOf(txn, predict).flat())
    yield* op.requestTxn === undefined
      ? spansOfOps([op], readers)
      : spansOfTxn(op.requestTxn, readers, predict);
}

export function spansOfCompares(compares: readonly Compare[]): ReadSpan[] {
  return compares.filter(needsRecord).map(({ key, rangeEnd }) => ({ key, rangeEnd }));
}

/** Nested txns are left out. */
export function* spansOfOps(ops: Iterable<RequestOp>, readers: Readers): Generator<ReadSpan> {
  for (const { requestRange, requestPut, requestDeleteRange } of ops) {
    if (requestPut !== undefined) yield* spansOfPut(requestPut, readers);
    else if (requestDeleteRange !== undefined) yield* spansOfDelete(requestDeleteRange, readers);
    else if (requestRange !== undefined && readers.wantResult && readsRecords(requestRange))
      yield spanOfRange(requestRange);
  }
}

/**
 * Whether a range's records are worth prefetching. A range that selects a few keys by revision, as locks do, reads only those.
 */
function readsRecords(range: RangeRequest): boolean {
  const { countOnly, keysOnly, revision, sortTarget, limit } = range;
  const picksFew = limit > 0 && limit <= UNFETCHED_PICKED_KEYS && readLimit(range) === 0;
  return !countOnly && (revision > 0 || sortTarget === SortTarget.VALUE || !(keysOnly || picksFew));
}
