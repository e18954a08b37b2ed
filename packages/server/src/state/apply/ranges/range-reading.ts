// Reads one range in short steps, at one revision: count, read, filter, sort and encode. Range requests, read-only txns and
// committed txns all use it, each at its own pace.
import { type RangeRequest, SortTarget } from '@quorate/proto';
import type { MvccStore, OnCold, RangeScan } from '@quorate/storage';
import type { SlicedSort } from '../../tables/sliced-sort.ts';
import { COUNT_STEP_KEYS, LOOKED_UP_KEYS, RANGE_STEP_BYTES } from '../limits.ts';
import { type ChunkSource, RangeBody } from './range-body.ts';
import { isInKeyOrder, readLimit } from './range-order.ts';
import { RangeRows } from './range-rows.ts';

export interface RangeReadingOptions {
  readonly store: Pick<MvccStore, 'openScan'>;
  readonly chunks: ChunkSource;
  /** Keys that one step reads or encodes. */
  readonly stepKeys: number;
  /** Called when records must be fetched from disk. Without it, a step blocks on the disk. */
  readonly onCold?: OnCold;
}

export class RangeReading {
  /** The encoded `kvs` fields so far. */
  readonly body: RangeBody;
  /** The `count` and `more` fields of the response. The last step sets them. */
  count = 0;
  more = false;
  readonly #request: RangeRequest;
  readonly #options: RangeReadingOptions;
  readonly #scan: RangeScan;
  /** True if a few keys are selected from many. The rows then hold no values, and only the selected keys are looked up. */
  readonly #looksUpValues: boolean;
  #phase: 'count' | 'read' | 'sort' | 'layOut' = 'count';
  #laidOut = 0;
  /** The rows to filter and sort. Unused if keys go straight into the response. */
  #rows: RangeRows | undefined;
  #sort: SlicedSort | undefined;

  /** The caller must call `release` when it is done. @throws MvccError compacted, futureRevision */
  constructor(request: RangeRequest, options: RangeReadingOptions) {
    const { key, rangeEnd, revision, keysOnly, sortTarget, limit } = request;
    this.#request = request;
    this.#options = options;
    this.body = new RangeBody(options.chunks);
    // Sorting by value needs the values, so they are stripped later, during encoding.
    const needsValues = sortTarget === SortTarget.VALUE;
    const picksFew = !isInKeyOrder(request) && limit > 0 && limit <= LOOKED_UP_KEYS;
    this.#looksUpValues = picksFew && !keysOnly && !needsValues;
    const withoutValues = this.#looksUpValues || (keysOnly && !needsValues);
    this.#scan = options.store.openScan(key, rangeEnd, revision, readLimit(request), withoutValues);
    this.#scan.hold();
    if (options.onCold !== undefined) this.#scan.pauseWhenCold(options.onCold);
  }

  get heldBytes(): number {
    return this.body.heldBytes + (this.#rows?.heldBytes ?? 0);
  }

  /** @returns false when the result is complete @throws MvccError compacted, if a compaction has overtaken it */
  step(): boolean {
    switch (this.#phase) {
      case 'count':
        return this.#countSome();
      case 'read':
        return this.#read();
      case 'sort':
        if (!(this.#sort as SlicedSort).step()) this.#phase = 'layOut';
        return true;
      case 'layOut':
        return this.#layOut(this.#rows as RangeRows);
    }
  }

  release(): void {
    this.#scan.close();
    this.#rows?.release();
    this.body.release();
  }

  #countSome(): boolean {
    if (this.#scan.countSome(COUNT_STEP_KEYS)) return true;
    this.count = this.#scan.count;
    if (this.#request.countOnly) {
      this.#scan.close();
      return false;
    }
    if (!isInKeyOrder(this.#request))
      this.#rows = new RangeRows(this.#request, this.count, this.#options.chunks);
    this.#phase = 'read';
    return true;
  }

  #read(): boolean {
    const rows = this.#rows;
    const { stepKeys } = this.#options;
    const kvs = this.#scan.borrowNext(stepKeys, RANGE_STEP_BYTES);
    for (const kv of kvs) {
      if (rows !== undefined) rows.add(kv);
      else {
        this.body.append(kv);
        this.#laidOut++;
      }
    }
    if (!this.#scan.done) return true;
    if (rows === undefined) return this.#finish(this.count);
    this.#sort = rows.sort();
    this.#phase = this.#sort === undefined ? 'layOut' : 'sort';
    return true;
  }

  #layOut(rows: RangeRows): boolean {
    const order = this.#sort?.sorted;
    const { limit } = this.#request;
    const end = limit > 0 ? Math.min(limit, rows.count) : rows.count;
    const stepEnd = Math.min(this.#laidOut + this.#options.stepKeys, end);
    const stepSize = this.body.size + RANGE_STEP_BYTES;
    for (; this.#laidOut < stepEnd && this.body.size < stepSize; this.#laidOut++) {
      const row = order === undefined ? this.#laidOut : (order[this.#laidOut] as number);
      if (this.#looksUpValues && this.#scan.pausesFor(rows.keyOf(row))) break;
      if (this.#looksUpValues) this.body.append(this.#scan.lookUp(rows.keyOf(row)));
      else rows.copyTo(this.body, row);
    }
    if (this.#laidOut < end) return true;
    rows.release();
    return this.#finish(rows.count);
  }

  /** `available` is the number of key-values that match without the limit. */
  #finish(available: number): false {
    this.#scan.close();
    this.more = this.#request.limit > 0 && available > this.#laidOut;
    return false;
  }
}
