// Reads a large range in batches at one revision. Compaction waits for an open scan, up to a grace period.
import { type Allocator, assert, emptyBytes, Scratch } from '@quorate/base';
import { keyOf } from './key-value.ts';
import { countStepKeys, scanStepKeys } from './limits.ts';
import type { RangeReader } from './range.ts';
import { rangeBound } from './range.ts';
import {
  MvccError,
  MvccErrorKind,
  type OnCold,
  type Prefetcher,
  type RangeScan,
  type ReadSpan,
  SortOrder,
  SortTarget,
} from './types.ts';

/** What a scan needs of its store. */
export interface ScanSource {
  readonly revision: number;
  /** The newest revision in the index: ahead of `revision` while a `SlicedWriteTxn` is open. */
  readonly indexRevision: number;
  readonly compactRevision: number;
  readonly ranges: RangeReader;
  readonly prefetcher?: Prefetcher | undefined;
  unpin(scan: StoreRangeScan): void;
}

const scratch = /* @__PURE__ */ new Scratch();

const ONE_KEY = {
  rangeEnd: emptyBytes,
  limit: 0,
  countOnly: false,
  keysOnly: false,
  sortOrder: SortOrder.none,
  sortTarget: SortTarget.key,
  minModRevision: 0,
  maxModRevision: 0,
  minCreateRevision: 0,
  maxCreateRevision: 0,
};

export class StoreRangeScan implements RangeScan {
  readonly revision: number;
  private readonly source: ScanSource;
  private readonly rangeEnd: Uint8Array;
  private readonly keysOnly: boolean;
  private nextKey: Uint8Array;
  private readonly limit: number;
  private counted = 0;
  /** Where counting continues; undefined once it is complete. */
  private uncountedKey: Uint8Array | undefined;
  private left = 0;
  private ended = false;
  private closed = false;
  private readonly held: Uint8Array[] = [];
  private onCold: OnCold | undefined;
  /** The fetch for the next read. */
  private prefetch: Generator<void, void> | undefined;
  /** Set when a compaction stops waiting for this scan, so its revision may be gone. */
  outrun = false;
  isHeld = false;

  constructor(
    source: ScanSource,
    key: Uint8Array,
    rangeEnd: Uint8Array,
    revision: number,
    limit: number,
    keysOnly: boolean,
  ) {
    this.source = source;
    this.revision = revision > 0 ? revision : source.revision;
    this.rangeEnd = rangeEnd;
    this.keysOnly = keysOnly;
    this.nextKey = key;
    this.limit = limit;
    if (this.revision === source.indexRevision)
      this.addCount(source.ranges.countLive(key, rangeEnd), undefined);
    else this.uncountedKey = key;
  }

  /** Whether it is known to have nothing to read. */
  get isEmpty(): boolean {
    return this.ended;
  }

  get count(): number {
    this.finishCount();
    return this.counted;
  }

  get done(): boolean {
    this.finishCount();
    return this.ended;
  }

  countSome(maxKeys: number): boolean {
    if (this.uncountedKey === undefined || this.closed) return false;
    this.checkOutrun();
    const { count, nextKey } = this.source.ranges.countFirst(
      this.uncountedKey,
      this.rangeEnd,
      this.revision,
      maxKeys,
    );
    this.addCount(count, nextKey);
    return nextKey !== undefined;
  }

  hold(): void {
    this.isHeld = true;
  }

  pauseWhenCold(onCold: OnCold): void {
    this.onCold = onCold;
  }

  pausesFor(key: Uint8Array): boolean {
    if (this.prefetch === undefined && this.source.prefetcher?.isCold !== true) return false;
    return this.prefetchStep({ key, rangeEnd: emptyBytes });
  }

  lookUp(key: Uint8Array): Uint8Array {
    const { revision, source } = this;
    this.checkOutrun();
    if (this.closed && revision < source.compactRevision)
      throw new MvccError(MvccErrorKind.compacted, source.compactRevision);
    const { kvs } = source.ranges.range({ ...ONE_KEY, key, revision }, source.indexRevision);
    assert(kvs[0] !== undefined, 'a key that a scan has returned exists at its revision');
    return kvs[0];
  }

  next(maxKeys: number, maxBytes: number): Uint8Array[] {
    return this.read(maxKeys, maxBytes, undefined);
  }

  borrowNext(maxKeys: number, maxBytes: number): Uint8Array[] {
    scratch.release();
    const kvs = this.read(maxKeys, maxBytes, scratch);
    // What was read ahead is needed in a later step.
    if (this.held.length > 0) scratch.keep();
    return kvs;
  }

  private read(maxKeys: number, maxBytes: number, memory: Allocator | undefined): Uint8Array[] {
    this.finishCount();
    const out: Uint8Array[] = [];
    let bytes = 0;
    while (!this.ended && out.length < maxKeys && (out.length === 0 || bytes < maxBytes)) {
      if (this.held.length === 0 && !this.fillUnlessCold(Math.min(scanStepKeys, this.left), memory)) break;
      const kv = this.held.pop() as Uint8Array;
      out.push(kv);
      bytes += kv.length;
      this.left--;
      if (this.left === 0) this.ended = true;
    }
    if (this.ended && !this.isHeld) this.close();
    return out;
  }

  close(): void {
    if (this.closed) return;
    this.closed = true;
    this.ended = true;
    this.held.length = 0;
    this.source.unpin(this);
  }

  private finishCount(): void {
    while (this.countSome(countStepKeys));
  }

  private addCount(count: number, nextKey: Uint8Array | undefined): void {
    this.counted += count;
    this.uncountedKey = nextKey;
    if (nextKey !== undefined) return;
    this.left = this.limit > 0 ? Math.min(this.limit, this.counted) : this.counted;
    if (this.left === 0) this.close();
  }

  private checkOutrun(): void {
    if (!this.outrun) return;
    this.close();
    throw new MvccError(MvccErrorKind.compacted, this.source.compactRevision);
  }

  /** @returns false once the span's records can be read */
  private prefetchStep(span: ReadSpan): boolean {
    const { onCold, revision, source } = this;
    this.checkOutrun();
    this.prefetch ??= onCold && source.prefetcher?.steps([{ ...span, revision }], onCold);
    if (this.prefetch?.next().done === false) return true;
    this.prefetch = undefined;
    return false;
  }

  /** @returns false if the scan pauses instead */
  private fillUnlessCold(limit: number, memory: Allocator | undefined): boolean {
    const { prefetcher } = this.source;
    if (this.onCold !== undefined && prefetcher !== undefined) {
      if (this.prefetch === undefined && prefetcher.attempt(() => this.fill(limit, memory)) !== null)
        return true;
      if (this.prefetchStep({ key: this.nextKey, rangeEnd: this.rangeEnd, limit })) return false;
    }
    this.fill(limit, memory);
    return true;
  }

  /** Reads ahead a little; what was read is held in reverse. */
  private fill(keys: number, memory: Allocator | undefined): void {
    this.checkOutrun();
    const { revision, source } = this;
    const live = revision === source.indexRevision;
    const found = source.ranges.page(
      this.nextKey,
      this.rangeEnd,
      live ? 0 : revision,
      keys,
      this.keysOnly,
      memory,
    );
    const last = found[found.length - 1] as Uint8Array;
    if (rangeBound(this.rangeEnd) !== null) {
      const lastKey = keyOf(last);
      const next = Buffer.alloc(lastKey.length + 1);
      next.set(lastKey);
      this.nextKey = next;
    }
    for (let at = found.length - 1; at >= 0; at--) this.held.push(found[at] as Uint8Array);
  }
}
