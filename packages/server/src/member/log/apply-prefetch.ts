// Apply cannot be interrupted, so what an entry will read is fetched beforehand: previous values, compared values and a txn's
// ranges. Later entries wait, as they must, but heartbeats, renewals and serializable reads do not.

import { emptyBytes, FatalError, keyFromLatin1, type Steps } from '@quorate/base';
import type { TxnRequest } from '@quorate/proto';
import { type Entry, EntryType } from '@quorate/raft';
import type { MvccStore, Prefetcher, ReadSpan } from '@quorate/storage';
import { decodeEntry } from '../../state/apply/entry-decode.ts';
import { type LogOp, toLogOp } from '../../state/apply/internal-op.ts';
import { type Readers, spansOfDelete, spansOfPut, spansOfTxn } from '../../state/apply/read-spans.ts';
import { forecast, hasWideBranch, type Predict, unpredictable } from '../../state/apply/txn-forecast.ts';
import type { Lessor } from '../../state/lease/lessor.ts';
import { NARROW_TXN_OPS, PREFETCHED_ENTRIES } from '../limits.ts';
import type { ApplyLoop } from './apply-loop.ts';

export class ApplyPrefetch {
  readonly #kv: MvccStore;
  readonly #prefetcher: Prefetcher;
  readonly #lessor: Lessor;
  readonly #loop: ApplyLoop;
  /** The records of the entries up to this index have been fetched. */
  #fetchedIndex = 0;

  constructor(kv: MvccStore, prefetcher: Prefetcher, lessor: Lessor, loop: ApplyLoop) {
    this.#kv = kv;
    this.#prefetcher = prefetcher;
    this.#lessor = lessor;
    this.#loop = loop;
  }

  /** @returns the remaining steps, or undefined if the entry can be applied at once */
  begin(op: LogOp, index: number, wantResult: boolean): Steps | undefined {
    const prefetcher = this.#prefetcher;
    if (index <= this.#fetchedIndex) return undefined;
    const { isPreviousWatched } = prefetcher;
    if (!prefetcher.isCold && !isWide(op, isPreviousWatched)) return undefined;
    const spans = this.#spansFrom(op, index, { wantResult, isPreviousWatched });
    const steps = prefetcher.steps(spans, this.#loop.onCold);
    return steps.next().done === true ? undefined : steps;
  }

  /**
   * Also fetches for the following entries, because one round trip to the fetching thread per entry would limit the write rate.
   */
  *#spansFrom(op: LogOp, index: number, readers: Readers): Generator<ReadSpan> {
    let isReading = false;
    for (const span of this.#spansOf(op, readers, forecast(this.#kv))) {
      isReading = true;
      yield span;
    }
    if (!isReading || !this.#prefetcher.isCold) return;
    for (const entry of this.#loop.entriesAfter(index, PREFETCHED_ENTRIES)) {
      const next = opOf(entry);
      if (next === undefined || isWide(next, readers.isPreviousWatched)) return;
      this.#fetchedIndex = entry.index;
      // Do not predict a later txn's branch, because the entries before it may change its outcome.
      yield* this.#spansOf(next, { ...readers, wantResult: true }, unpredictable);
    }
  }

  *#spansOf(op: LogOp, readers: Readers, predict: Predict): Generator<ReadSpan> {
    if (op.kind === 'put') yield* spansOfPut(op.request, readers);
    else if (op.kind === 'deleteRange') yield* spansOfDelete(op.request, readers);
    else if (op.kind === 'txn') yield* spansOfTxn(op.request, readers, predict);
    else if (op.kind === 'leaseRevoke' && readers.isPreviousWatched) {
      for (const key of this.#lessor.get(op.request.ID)?.keys() ?? [])
        yield { key: keyFromLatin1(key), rangeEnd: emptyBytes, ifWatched: true };
    }
  }
}

function opOf({ type, data, index }: Entry): LogOp | undefined {
  if (type !== EntryType.EntryNormal || data.length === 0) return undefined;
  try {
    const { v3 } = decodeEntry(data, index);
    return v3 && toLogOp(v3, index);
  } catch (error) {
    // The error is reported once the entries before this one have been applied.
    if (error instanceof FatalError) return undefined;
    throw error;
  }
}

/** Whether a request may read many records. */
function isWide(op: LogOp, isPreviousWatched: boolean): boolean {
  if (op.kind === 'txn') return isWideTxn(op.request);
  return op.kind === 'deleteRange' ? isRange(op.request) : op.kind === 'leaseRevoke' && isPreviousWatched;
}

function isWideTxn(txn: TxnRequest): boolean {
  const { compare, success, failure } = txn;
  return (
    compare.length + success.length + failure.length > NARROW_TXN_OPS ||
    compare.some(isRange) ||
    hasWideBranch(txn)
  );
}

function isRange({ rangeEnd }: { readonly rangeEnd: Uint8Array }): boolean {
  return rangeEnd.length > 0;
}
