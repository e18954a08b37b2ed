// Reads what is left of a damaged WAL, including the records after the damage. It changes no file.
// A WAL can be larger than the memory of a small device, so this only notes where the entries are, and reads them again on demand.
import type { Disk } from '@quorate/base';
import { type Entry, EntryType, type HardState } from '@quorate/proto';
import { WalError } from './errors.ts';
import { SEGMENT_BYTES } from './limits.ts';
import { listSegments, type SegmentName } from './names.ts';
import { isPossible, NO_HARD_STATE } from './read.ts';
import { decodeEntry, decodeHardState, decodeSnapshotRecord } from './record-decode.ts';
import { RecordReader } from './record-reader.ts';
import { RecordType } from './record-type.ts';
import type { WalSnapshotRecord } from './types.ts';

/** Consecutive entries of one term, in one undamaged stretch of a segment. */
interface Run {
  readonly first: number;
  last: number;
  readonly term: number;
  readonly stretch: Stretch;
  /** The reader's state before the first entry. */
  readonly offset: number;
  readonly crc: number;
}

/** The records between two damaged places. Stretches are compared by identity. */
interface Stretch {
  readonly segment: SegmentName;
}

export class WalRemains {
  metadata: Uint8Array | undefined;
  hardState: HardState = NO_HARD_STATE;
  readonly confChanges: Entry[] = [];
  readonly snapshots: WalSnapshotRecord[] = [];
  /** What follows the last entry. `torn` is a single half-written record, as a crash leaves it. */
  tail: 'clean' | 'torn' | 'damaged' = 'clean';
  /** If true, a later segment was probably deleted, because a member begins the next segment as soon as one is full. */
  readonly endsWithFullSegment: boolean;
  readonly #disk: Disk;
  readonly #directory: string;
  /** By index, with gaps where entries are purged or unreadable. */
  readonly #runs: Run[] = [];
  /** The run that the next entry may extend: the last one, unless it was truncated. */
  #growing: Run | undefined;
  /** The offset after the last readable record of the current segment. */
  #recordsEnd = 0;

  /** @throws WalError METADATA_CONFLICT, DiskError */
  constructor(
    disk: Disk,
    directory: string,
    segments: readonly SegmentName[] = listSegments(disk, directory),
  ) {
    this.#disk = disk;
    this.#directory = directory;
    const reader = new RecordReader(disk, directory, segments);
    try {
      for (const segment of segments) {
        reader.openNext();
        if (this.tail === 'torn') this.tail = 'damaged';
        this.#readToDamage(reader, { segment });
        while (reader.skipDamage()) {
          this.tail = 'damaged';
          this.#readToDamage(reader, { segment });
        }
      }
      this.endsWithFullSegment = this.#recordsEnd >= SEGMENT_BYTES;
    } finally {
      reader.close();
    }
  }

  /** Reads the copy that a start kept of the last segment. @throws DiskError */
  static ofBrokenTail(disk: Disk, directory: string): WalRemains {
    const copies = listSegments(disk, directory)
      .slice(-1)
      .map((segment) => ({ ...segment, name: `${segment.name}.broken` }));
    return new WalRemains(
      disk,
      directory,
      copies.filter(({ name }) => disk.list(directory).includes(name)),
    );
  }

  /** The index of the last entry, or 0. */
  get lastIndex(): number {
    return this.#runs.at(-1)?.last ?? 0;
  }

  termAt(index: number): number | undefined {
    return this.#runs.find(({ first, last }) => first <= index && index <= last)?.term;
  }

  /** The ranges of indexes above `after`, and up to `last`, for which there is no entry. */
  gaps(after: number, last: number): { first: number; last: number }[] {
    const gaps = [];
    let next = after + 1;
    for (const run of this.#runsIn(after, last)) {
      if (run.first > next) gaps.push({ first: next, last: run.first - 1 });
      next = run.last + 1;
    }
    return next > last ? gaps : [...gaps, { first: next, last }];
  }

  /** The readable entries above `after`, and up to `last`. @throws WalError if a file has changed, DiskError */
  *entries(after: number, last: number): Generator<Entry> {
    for (const run of this.#runsIn(after, last)) {
      const reader = new RecordReader(this.#disk, this.#directory, [run.stretch.segment]);
      try {
        reader.openNext();
        reader.endOffset = run.offset;
        reader.crc = run.crc;
        for (let next = run.first; next <= Math.min(run.last, last);) {
          if (!reader.nextInSegment())
            throw new WalError('CORRUPT', `entry ${next} is no longer readable`, { file: reader.path });
          const entry = entryOf(reader);
          if (entry !== undefined && next++ > after) yield entry;
        }
      } finally {
        reader.close();
      }
    }
  }

  #runsIn(after: number, last: number): Run[] {
    return this.#runs.filter((run) => Math.max(run.first, after + 1) <= Math.min(run.last, last));
  }

  #readToDamage(reader: RecordReader, stretch: Stretch): void {
    try {
      for (;;) {
        const { endOffset, crc } = reader;
        this.#recordsEnd = endOffset;
        if (!reader.nextInSegment()) return;
        const entry = entryOf(reader);
        if (entry !== undefined) this.#add(entry, stretch, endOffset, crc);
        else if (!this.#take(reader)) this.tail = 'damaged';
      }
    } catch (error) {
      if (!(error instanceof WalError) || error.code === 'METADATA_CONFLICT') throw error;
      this.tail = error.code === 'TORN_TAIL' && this.tail === 'clean' ? 'torn' : 'damaged';
    }
  }

  #add(entry: Entry, stretch: Stretch, offset: number, crc: number): void {
    const { index, term } = entry;
    const run = this.#growing;
    if (run?.stretch === stretch && run.term === term && run.last === index - 1) run.last = index;
    else {
      this.#truncateAfter(index - 1);
      this.#growing = { first: index, last: index, term, stretch, offset, crc };
      this.#runs.push(this.#growing);
    }
    if (entry.type === EntryType.EntryConfChange)
      this.confChanges.push({ ...entry, data: Uint8Array.from(entry.data) });
    this.tail = 'clean';
  }

  /** @returns false if the record's type, which its checksum does not cover, cannot be right */
  #take({ type, bytes, dataStart, dataEnd, path }: RecordReader): boolean {
    if (type === RecordType.entry) return false;
    if (type === RecordType.state) {
      const state = decodeHardState(bytes, dataStart, dataEnd);
      if (state === undefined || state.term < this.hardState.term) return false;
      this.hardState = state;
    } else if (type === RecordType.snapshot) {
      const snapshot = decodeSnapshotRecord(bytes, dataStart, dataEnd);
      if (snapshot === undefined) return false;
      // A leader's snapshot replaces the uncommitted entries.
      const run = this.#runs.findLast(({ first }) => first <= snapshot.index);
      if (snapshot.index > this.hardState.commit && run?.term !== snapshot.term)
        this.#truncateAfter(this.hardState.commit);
      this.snapshots.push(snapshot);
    } else if (type === RecordType.metadata) {
      const metadata = bytes.subarray(dataStart, dataEnd);
      this.metadata ??= metadata;
      if (Buffer.compare(this.metadata, metadata) !== 0)
        throw new WalError('METADATA_CONFLICT', 'segments were written by different members or clusters', {
          file: path,
        });
    }
    return true;
  }

  #truncateAfter(index: number): void {
    this.#growing = undefined;
    while ((this.confChanges.at(-1)?.index ?? Number.NEGATIVE_INFINITY) > index) this.confChanges.pop();
    while ((this.#runs.at(-1)?.first ?? Number.NEGATIVE_INFINITY) > index) this.#runs.pop();
    const run = this.#runs.at(-1);
    if (run !== undefined) run.last = Math.min(run.last, index);
  }
}

function entryOf({ type, bytes, dataStart, dataEnd }: RecordReader): Entry | undefined {
  const entry = type === RecordType.entry ? decodeEntry(bytes, dataStart, dataEnd) : undefined;
  return entry !== undefined && isPossible(entry) && Number.isSafeInteger(entry.term) ? entry : undefined;
}
