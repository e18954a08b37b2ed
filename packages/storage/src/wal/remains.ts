// Reads what is left of a damaged WAL, including the records after the damage. It changes no file.
import type { Disk } from '@quorate/base';
import type { Entry, HardState } from '@quorate/proto';
import { WalError } from './errors.ts';
import { listSegments } from './names.ts';
import { isPossible, NO_HARD_STATE } from './read.ts';
import { decodeEntry, decodeHardState, decodeSnapshotRecord } from './record-decode.ts';
import { RecordReader } from './record-reader.ts';
import { RecordType } from './record-type.ts';
import type { WalSnapshotRecord } from './types.ts';

export class WalRemains {
  metadata: Uint8Array | undefined;
  hardState: HardState = NO_HARD_STATE;
  /** By index, with gaps where entries are purged or unreadable. */
  readonly entries: Entry[] = [];
  readonly snapshots: WalSnapshotRecord[] = [];
  /** What follows the last entry. `torn` is a single half-written record, as a crash leaves it. */
  tail: 'clean' | 'torn' | 'damaged' = 'clean';

  /** @throws WalError METADATA_CONFLICT, DiskError */
  constructor(disk: Disk, directory: string) {
    const segments = listSegments(disk, directory);
    const reader = new RecordReader(disk, directory, segments);
    try {
      for (const _ of segments) {
        reader.openNext();
        if (this.tail === 'torn') this.tail = 'damaged';
        this.#readToDamage(reader);
        while (reader.skipDamage()) {
          this.tail = 'damaged';
          this.#readToDamage(reader);
        }
      }
    } finally {
      reader.close();
    }
  }

  #readToDamage(reader: RecordReader): void {
    try {
      while (reader.nextInSegment()) if (!this.#take(reader)) this.tail = 'damaged';
    } catch (error) {
      if (!(error instanceof WalError) || error.code === 'METADATA_CONFLICT') throw error;
      this.tail = error.code === 'TORN_TAIL' && this.tail === 'clean' ? 'torn' : 'damaged';
    }
  }

  /** @returns false if the record's type, which its checksum does not cover, cannot be right */
  #take({ type, bytes, dataStart, dataEnd, path }: RecordReader): boolean {
    if (type === RecordType.entry) {
      const entry = decodeEntry(bytes, dataStart, dataEnd);
      if (entry === undefined || !isPossible(entry) || !Number.isSafeInteger(entry.term)) return false;
      this.#truncateAfter(entry.index - 1);
      this.entries.push(entry);
      this.tail = 'clean';
    } else if (type === RecordType.state) {
      const state = decodeHardState(bytes, dataStart, dataEnd);
      if (state === undefined || state.term < this.hardState.term) return false;
      this.hardState = state;
    } else if (type === RecordType.snapshot) {
      const snapshot = decodeSnapshotRecord(bytes, dataStart, dataEnd);
      if (snapshot === undefined) return false;
      // A leader's snapshot replaces the uncommitted entries.
      const entry = this.entries.findLast(({ index }) => index <= snapshot.index);
      if (snapshot.index > this.hardState.commit && entry?.term !== snapshot.term)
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
    while ((this.entries.at(-1)?.index ?? Number.NEGATIVE_INFINITY) > index) this.entries.pop();
  }
}
