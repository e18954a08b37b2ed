// Buffers the applied entries that may not be archived yet, in encoded form. It never blocks: at its limit, it drops the oldest.
import type { Clock } from '@quorate/base';
import type { Entry } from '@quorate/raft';
import { type Point, RECORD_HEADER_BYTES, splitRun, writeRecord } from '../format/records.ts';
import { BUFFER_BYTES, CLOCK_TOLERANCE_MS, OBJECT_BYTES, SEGMENT_BYTES, SPARE_SEGMENTS } from '../limits.ts';
import { withoutToken } from './without-token.ts';

interface Segment {
  readonly after: Point;
  readonly bytes: Buffer;
  length: number;
  lastIndex: number;
  /** The offset and index of the last record with data. The fingerprint of a later `Point` can be computed from there on. */
  anchorAt: number;
  anchorIndex: number;
}

export interface Batch {
  /** Views of the buffer, valid until the next `add`. */
  readonly records: readonly Buffer[];
  readonly sizeBytes: number;
  readonly last: Point;
}

export interface EntryBufferOptions {
  /**
   * The `Point` at which the member last stopped. After a restart, the member needs
   * its fingerprint to recognize and continue its archive span.
   */
  readonly stoppedAt?: Point | undefined;
  readonly limitBytes?: number;
  readonly segmentBytes?: number;
}

const UNKNOWN = { term: 0, revision: 0, wallMs: 0, fingerprint: 0 };

export class EntryBuffer {
  readonly #clock: Clock;
  readonly #options: EntryBufferOptions;
  readonly #segments: Segment[] = [];
  /** Memory of released segments, for reuse. New memory would cost page faults and garbage collections. */
  readonly #spare: Buffer[] = [];
  #sizeBytes = 0;
  #wallMs = 0;

  constructor(clock: Clock, options: EntryBufferOptions = {}) {
    this.#clock = clock;
    this.#options = options;
  }

  get lastIndex(): number {
    return this.#segments.at(-1)?.lastIndex ?? 0;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** Takes entries in order. @param revision the store's revision after the entry, or 0 if it is unknown */
  add(applied: Entry, revision: number): void {
    const entry = withoutToken(applied);
    const sizeBytes = RECORD_HEADER_BYTES + entry.data.length;
    let segment = this.#segments[this.#segments.length - 1];
    if (segment === undefined || segment.length + sizeBytes > segment.bytes.length) {
      segment = this.#addSegment(entry.index - 1, sizeBytes);
    }
    // Keep timestamps monotonic, unless the clock went back by more than the
    // tolerance, which means that a wrong clock was corrected.
    const nowMs = Math.floor(this.#clock.wallMs());
    if (nowMs > this.#wallMs || nowMs < this.#wallMs - CLOCK_TOLERANCE_MS) this.#wallMs = nowMs;
    if (entry.data.length > 0) {
      segment.anchorAt = segment.length;
      segment.anchorIndex = entry.index;
    }
    segment.length = writeRecord(segment.bytes, segment.length, entry, revision, this.#wallMs);
    segment.lastIndex = entry.index;
  }

  /** Undefined unless the entries after `index` are all here. */
  pointAt(index: number): Point | undefined {
    const segment = this.#segments.find(({ lastIndex }) => lastIndex >= index);
    return segment === undefined || index < segment.after.index ? undefined : split(segment, index).after;
  }

  /** About one object's worth of the entries after `index`. Undefined if there are none, or if the first has been dropped. */
  after(index: number): Batch | undefined {
    const records: Buffer[] = [];
    let [sizeBytes, lastIndex] = [0, index];
    for (const segment of this.#segments) {
      if (segment.lastIndex <= lastIndex) continue;
      if (segment.after.index > lastIndex || sizeBytes >= OBJECT_BYTES) break;
      const { bytes } = split(segment, lastIndex);
      records.push(bytes);
      sizeBytes += bytes.length;
      lastIndex = segment.lastIndex;
    }
    return sizeBytes === 0 ? undefined : { records, sizeBytes, last: this.pointAt(lastIndex) as Point };
  }

  /** Frees entries up to `index`. */
  release(index: number): void {
    while (this.#segments.length > 1 && (this.#segments[0] as Segment).lastIndex <= index) this.#dropOldest();
  }

  #addSegment(afterIndex: number, neededBytes: number): Segment {
    const { stoppedAt, limitBytes = BUFFER_BYTES, segmentBytes = SEGMENT_BYTES } = this.#options;
    const after =
      this.pointAt(afterIndex) ??
      (stoppedAt?.index === afterIndex ? stoppedAt : { ...UNKNOWN, index: afterIndex });
    const bytes =
      neededBytes > segmentBytes
        ? Buffer.allocUnsafeSlow(neededBytes)
        : (this.#spare.pop() ?? Buffer.allocUnsafeSlow(segmentBytes));
    const segment = {
      after,
      bytes,
      length: 0,
      lastIndex: afterIndex,
      anchorAt: 0,
      anchorIndex: afterIndex + 1,
    };
    this.#segments.push(segment);
    this.#sizeBytes += bytes.length;
    while (this.#sizeBytes > limitBytes && this.#segments.length > 1) this.#dropOldest();
    return segment;
  }

  #dropOldest(): void {
    const { bytes } = this.#segments.shift() as Segment;
    this.#sizeBytes -= bytes.length;
    if (bytes.length === (this.#options.segmentBytes ?? SEGMENT_BYTES) && this.#spare.length < SPARE_SEGMENTS)
      this.#spare.push(bytes);
  }
}

function split(segment: Segment, index: number): { after: Point; bytes: Buffer } {
  const { after, bytes, length, anchorAt, anchorIndex } = segment;
  if (index === after.index) return { after, bytes: bytes.subarray(0, length) };
  const [at, afterIndex] = index < anchorIndex ? [0, after.index] : [anchorAt, anchorIndex - 1];
  return splitRun({ after: { ...after, index: afterIndex }, bytes: bytes.subarray(at, length) }, index);
}
