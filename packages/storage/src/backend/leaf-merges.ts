// Removes revisions so that their leaves stay full. LMDB merges a leaf only when it is under a quarter full, and rather moves a
// record into it from its neighbour, so a compaction would leave each survivor of over 1 KiB alone in its page.
//
// Example: three leaves hold [a x x] [x b x] [x x c], and each x is removed. All records are removed from the right, until LMDB has
// only the leaf [a] left. Then b and c are put back, in the same transaction, which gives [a b c].
//
// The pages only suggest what to move. A survivor is put back exactly as LMDB returned it, so a wrong suggestion costs only time.
import { coverageMark } from '@quorate/base';
import { headBytes } from '../pages/format.ts';
import { readNewestMeta } from '../pages/packer.ts';
import { isDamage } from '../pages/scan.ts';
import {
  compareRevisions,
  type LeafGroup,
  type LeafRecord,
  type Revision,
  SparseLeaves,
} from '../pages/sparse-leaves.ts';
import { maxRemovedBytesPerTransaction } from './limits.ts';
import type { LmdbEnvironment } from './lmdb-environment.ts';
import { revisionKeyBytes, tombstoneKeyBytes, writeRevisionKey } from './revision-key.ts';
import { databaseName } from './store-format.ts';
import { pieceKey } from './value-pieces.ts';

const tombstoneKey = Buffer.alloc(tombstoneKeyBytes);
const putKey = tombstoneKey.subarray(0, revisionKeyBytes);

/** Valid until the next call. */
function keyOf({ main, subMark }: Revision): Uint8Array {
  const isTombstone = (subMark & 1) === 1;
  writeRevisionKey(tombstoneKey, main, subMark >> 1, isTombstone);
  return isTombstone ? tombstoneKey : putKey;
}

/** Valid until the next call. */
function recordKeyOf(record: LeafRecord): Uint8Array {
  return record.piece === undefined ? keyOf(record) : pieceKey(keyOf(record), record.piece);
}

/**
 * Divides the removals of a commit, in ascending order, among as many transactions as their size needs.
 * @param packed as in a `CommitRequest`
 */
export function divideRemovals(
  environment: LmdbEnvironment,
  packed: ArrayLike<number>,
): { earlier: Removals[]; last: Removals } {
  const revisions: Revision[] = [];
  for (let at = 0; at < packed.length; at += 2)
    revisions.push({ main: packed[at] as number, subMark: packed[at + 1] as number });
  const earlier: Removals[] = [];
  let start = 0;
  let sum = 0;
  for (const [at, revision] of revisions.sort(compareRevisions).entries()) {
    const bytes = environment.bytesInPieces(keyOf(revision));
    if (sum > 0 && bytes > 0 && sum + bytes > maxRemovedBytesPerTransaction) {
      earlier.push(new Removals(environment, revisions.slice(start, at)));
      [start, sum] = [at, 0];
    }
    sum += bytes;
  }
  return { earlier, last: new Removals(environment, revisions.slice(start)) };
}

/** The removals of one transaction. Call `merge` first in it, and `finish` after its appends. */
export class Removals {
  readonly #environment: LmdbEnvironment;
  readonly #revisions: readonly Revision[];
  readonly #done = new Set<Revision>();
  /** For revisions of which `merge` has removed some pieces: a number above all of those. */
  readonly #removedPieces = new Map<Revision, number>();

  /** @param revisions in ascending order */
  constructor(environment: LmdbEnvironment, revisions: readonly Revision[]) {
    this.#environment = environment;
    this.#revisions = revisions;
  }

  /** Performs them in a transaction of their own. */
  commit(): void {
    this.#environment.write(0, () => {
      this.merge();
      this.finish();
    });
  }

  /** Performs the removals that allow leaves to be merged, and merges those. */
  merge(): void {
    if (this.#revisions.length === 0) return;
    const roomBytes = this.#environment.pageBytes - headBytes;
    for (const group of this.#groups()) this.#mergeGroup(group, roomBytes);
  }

  /** Performs all other removals. */
  finish(): void {
    for (const revision of this.#revisions)
      if (!this.#done.has(revision))
        this.#environment.remove('key', keyOf(revision), this.#removedPieces.get(revision));
  }

  #groups(): LeafGroup[] {
    const { descriptor, format } = this.#environment.openFile;
    try {
      const leaves = new SparseLeaves(descriptor, readNewestMeta(descriptor));
      return leaves.groups(databaseName('key', format), this.#revisions);
    } catch (error) {
      // Merge nothing instead of failing: the damaged page may be a neighbour that the commit does not need. A read, a hash or
      // the next start reports the damage.
      if (isDamage(error)) return [];
      throw error;
    }
  }

  #mergeGroup({ leaves, records }: LeafGroup, roomBytes: number): void {
    const environment = this.#environment;
    const mergedLeaves = environment.revisionLeaves - leaves + 1;
    const taken: { readonly record: LeafRecord; readonly stored: Uint8Array }[] = [];
    /** The size of the group's records that are in the tree. */
    let bytes = records.reduce((sum, record) => sum + record.bytes, 0);
    const remove = (record: LeafRecord | undefined): void => {
      if (record?.removal === undefined) return;
      const { removal, piece } = record;
      environment.bucket('key').removeSync(recordKeyOf(record));
      if (piece === undefined) this.#done.add(removal);
      else this.#removedPieces.set(removal, Math.max(piece + 1, this.#removedPieces.get(removal) ?? 0));
      bytes -= record.bytes;
    };
    // One more removal than needed would make the merged leaf take a record from its neighbour.
    let left = records.length;
    while (left > 1 && (bytes > roomBytes || environment.revisionLeaves > mergedLeaves)) {
      const record = records[--left] as LeafRecord;
      remove(record);
      // Moving a long value would write all its pages again.
      if (record.removal !== undefined || record.isLong) continue;
      const stored = environment.takeRecord(recordKeyOf(record));
      if (stored !== undefined) taken.push({ record, stored });
      bytes -= record.bytes;
    }
    for (const { record, stored } of taken.reverse()) {
      coverageMark('real member: a compaction moves a revision to merge leaves');
      while (left > 0 && bytes + record.bytes > roomBytes) remove(records[--left]);
      environment.putBackRecord(recordKeyOf(record), stored);
      bytes += record.bytes;
    }
    while (left > 0) remove(records[--left]);
  }
}
