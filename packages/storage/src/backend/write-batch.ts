// The writes of one commit. They are collected, serve reads until the commit is reported, and are packed for the writer thread.
import { keyFromLatin1, latin1Key } from '@quorate/base';
import type { CommitMemory } from './commit-memory.ts';
import { PendingRemovals } from './pending-removals.ts';
import { PendingRevisions } from './pending-revisions.ts';
import { type BucketName, bucketNames } from './types.ts';

/** See CommitRequest in lmdb-protocol.ts. */
export interface PackedBatch {
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly appends: Float64Array<ArrayBuffer>;
  readonly removals: Float64Array<ArrayBuffer>;
  readonly changes: Float64Array<ArrayBuffer>;
}

/** Writes of one commit, held until it is reported. */
export class Batch {
  readonly revisions = new PendingRevisions();
  readonly removed = new PendingRemovals();
  readonly changes = new Map<BucketName, Map<string, Uint8Array | undefined>>();
  records = 0;
  /** Of keys and values. */
  bytes = 0;
  /** Notified when the commit is done. If there are any, the commit is flushed. */
  waiters: { resolve: () => void; reject: (error: Error) => void }[] = [];

  change(bucket: BucketName, key: Uint8Array, value: Uint8Array | undefined): void {
    let changes = this.changes.get(bucket);
    if (changes === undefined) {
      changes = new Map();
      this.changes.set(bucket, changes);
    }
    changes.set(latin1Key(key), value);
    this.records++;
    this.bytes += key.length + (value?.length ?? 0);
  }

  /** All writes in the form in which they go to the writer. */
  pack(memory: CommitMemory): PackedBatch {
    let extra = 0;
    let count = 0;
    for (const changes of this.changes.values()) {
      count += changes.size;
      for (const [key, value] of changes) extra += key.length + (value?.length ?? 0);
    }
    const { revisions, removed } = this;
    const end = revisions.packedBytes;
    const tableBytes = (revisions.count * 4 + removed.size * 2 + count * 5) * Float64Array.BYTES_PER_ELEMENT;
    const buffer = memory.take(tableBytes + end + extra);
    const appends = new Float64Array(buffer, 0, revisions.count * 4);
    const removals = new Float64Array(buffer, appends.byteLength, removed.size * 2);
    const changes = new Float64Array(buffer, appends.byteLength + removals.byteLength, count * 5);
    const bytes = new Uint8Array(buffer, tableBytes, end + extra);
    revisions.packInto(bytes, appends);
    let at = 0;
    let offset = end;
    for (const [name, records] of this.changes) {
      const bucket = bucketNames.indexOf(name);
      for (const [key, value] of records) {
        changes[at++] = bucket;
        changes[at++] = offset;
        changes[at++] = key.length;
        bytes.set(keyFromLatin1(key), offset);
        offset += key.length;
        changes[at++] = value === undefined ? -1 : offset;
        changes[at++] = value?.length ?? 0;
        if (value !== undefined) {
          bytes.set(value, offset);
          offset += value.length;
        }
      }
    }
    removed.packInto(removals);
    return { bytes, appends, removals, changes };
  }

  clear(): void {
    this.revisions.clear();
    this.removed.clear();
    this.changes.clear();
    this.records = 0;
    this.bytes = 0;
    this.waiters = [];
  }
}
