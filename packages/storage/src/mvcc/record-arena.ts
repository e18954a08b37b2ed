// A cache of recently written and read records, in segments. Each record has an 8-byte header with its slot and its length.
//
// A put encodes its record here, and lends it to the backend and the watch hub. An evicted segment is reused once both have
// moved past its last revision, unless a reader was given a view of it.
import { type Allocator, BufferPool, copyBytes } from '@quorate/base';
import {
  initialRecordCacheBytes,
  maxCopiedSegmentShare,
  maxPooledRecordShare,
  recordSegmentBytes,
} from './limits.ts';
import { none, type SlotTable } from './slot-table.ts';

const HEADER_BYTES = 8;

class Segment {
  readonly buffer: Buffer;
  readonly words: Int32Array;
  end = 0;
  /** The revision of the newest record that a txn wrote here. */
  lastRevision = 0;
  /** The bytes that readers may still copy out. Once it is negative, they get views instead, and the buffer is never reused. */
  copyAllowanceBytes: number;

  constructor(buffer: Buffer, copyAllowanceBytes: number) {
    this.buffer = buffer;
    this.words = new Int32Array(buffer.buffer);
    this.copyAllowanceBytes = copyAllowanceBytes;
  }
}

export class RecordArena {
  private readonly slots: SlotTable;
  private readonly maxBytes: number;
  private readonly oldestBorrowedRevision: () => number;
  private readonly pool: BufferPool;
  private newest = new Segment(Buffer.alloc(0), -1);
  private readonly segments: Segment[] = [];
  /** The evicted segments that are still borrowed. They are held weakly, because nothing checks them once the writes stop. */
  private evicted: { readonly buffer: WeakRef<Buffer>; readonly lastRevision: number }[] = [];
  private firstSegment = 0;
  private bytes = 0;
  /** Grows with cache misses, so records that are written and never read take little memory. */
  private budgetBytes: number;

  /** @param oldestBorrowedRevision the records of earlier revisions are no longer lent to anybody */
  constructor(slots: SlotTable, maxBytes: number, oldestBorrowedRevision: () => number) {
    this.slots = slots;
    this.maxBytes = maxBytes;
    this.oldestBorrowedRevision = oldestBorrowedRevision;
    this.budgetBytes = Math.min(maxBytes, initialRecordCacheBytes);
    this.pool = new BufferPool(aligned(Math.min(recordSegmentBytes, maxBytes / 2)));
  }

  /** Memory being filled; a put encodes into it between `begin` and `finish`. */
  get buffer(): Buffer {
    return this.newest.buffer;
  }

  /** Makes room for a record of up to `bound` bytes. @returns where in `buffer` it begins */
  begin(bound: number): number {
    const start = aligned(this.newest.end) + HEADER_BYTES;
    if (start + bound <= this.buffer.length) return start;
    this.addSegment(bound + HEADER_BYTES);
    return HEADER_BYTES;
  }

  /** Ends the record begun last, which is lent under `revision`. With a slot it becomes the slot's newest record. */
  finish(start: number, end: number, slot: number, revision: number): void {
    const { newest } = this;
    const header = (start - HEADER_BYTES) >> 2;
    newest.words[header] = slot;
    newest.words[header + 1] = end - start;
    newest.end = end;
    newest.lastRevision = revision;
    if (slot !== none) this.slots.setRecord(slot, this.firstSegment + this.segments.length - 1, start);
  }

  /** A copy of a record read from elsewhere becomes the slot's newest record. */
  add(slot: number, record: Uint8Array): void {
    this.budgetBytes = Math.min(this.maxBytes, this.budgetBytes + HEADER_BYTES + record.length);
    const start = this.begin(record.length);
    this.buffer.set(record, start);
    this.finish(start, start + record.length, slot, this.newest.lastRevision);
  }

  /** The slot's newest record, or undefined when it is not here. It is the caller's to keep, unless it is in `memory`. */
  read(slot: number, memory?: Allocator): Uint8Array | undefined {
    const number = this.slots.segment(slot);
    if (number === none) return undefined;
    const segment = this.segments[number - this.firstSegment] as Segment;
    const start = this.slots.offset(slot);
    const length = segment.words[(start >> 2) - 1] as number;
    const view = segment.buffer.subarray(start, start + length);
    if (segment.copyAllowanceBytes >= 0) segment.copyAllowanceBytes -= length;
    return segment.copyAllowanceBytes < 0 ? view : copyBytes(view, memory);
  }

  private addSegment(recordBytes: number): void {
    const { bufferBytes } = this.pool;
    const isPooled = recordBytes <= bufferBytes * maxPooledRecordShare;
    const bytes = isPooled
      ? bufferBytes
      : aligned(Math.max(1, Math.floor(bufferBytes / recordBytes)) * recordBytes);
    this.bytes += bytes;
    while (this.bytes > this.budgetBytes && this.segments.length > 0) this.evictOldest();
    this.reclaim();
    this.newest = isPooled
      ? new Segment(this.pool.take(), Math.floor(bytes * maxCopiedSegmentShare))
      : new Segment(Buffer.allocUnsafeSlow(bytes), -1);
    this.segments.push(this.newest);
  }

  private evictOldest(): void {
    const { buffer, words, end, lastRevision, copyAllowanceBytes } = this.segments.shift() as Segment;
    const { slots } = this;
    for (let at = 0; at < end;) {
      const slot = words[at >> 2] as number;
      const length = words[(at >> 2) + 1] as number;
      const start = at + HEADER_BYTES;
      if (slot !== none && slots.segment(slot) === this.firstSegment && slots.offset(slot) === start) {
        slots.setRecord(slot, none, 0);
      }
      at = aligned(start + length);
    }
    this.firstSegment++;
    this.bytes -= buffer.length;
    if (copyAllowanceBytes >= 0) this.evicted.push({ buffer: new WeakRef(buffer), lastRevision });
  }

  private reclaim(): void {
    const borrowedFrom = this.oldestBorrowedRevision();
    for (const { buffer, lastRevision } of this.evicted) {
      const free = lastRevision < borrowedFrom ? buffer.deref() : undefined;
      if (free !== undefined) this.pool.give(free);
    }
    this.evicted = this.evicted.filter(({ lastRevision }) => lastRevision >= borrowedFrom);
  }
}

function aligned(bytes: number): number {
  return (bytes + 3) & ~3;
}
