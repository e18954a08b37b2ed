/** Takes a damaged store's lost records from other copies, where that is provably right. See "Other copies" in DESIGN.md. */
import { latin1Key, StringMap } from '@quorate/base';
import { crc32c } from '@quorate/host';
import {
  type BucketName,
  decodeKeyValue,
  isTombstoneKey,
  mainOf,
  recordCount,
  type Salvage,
  type StoreRemains,
  salvageStore,
} from '@quorate/storage';

export type RecordVisitor = (bucket: BucketName, key: Buffer, value: Buffer) => void;

/** The member's store as it was at another time, or as another member has it. */
export interface Copy {
  /** For example "the backup". */
  readonly name: string;
  /** The last entry that it has applied. */
  readonly index: number;
  /** The v2 store at that entry. */
  readonly v2?: Uint8Array | undefined;
  /** The copy is complete up to this revision, except for records that a compaction removed. */
  readonly wholeUpTo: number;
  /** The revision of its last finished compaction, or 0. */
  readonly compacted: number;
  /** Why it may be wrong. */
  readonly unproven: string | undefined;
  /** Visits its revisions in any order, and the other buckets if they are whole. */
  read(visit: RecordVisitor): void;
}

export const bytesOf = (id: string): Buffer => Buffer.from(id, 'latin1');
export const keyIdOf = (keyValue: Uint8Array): string => latin1Key(decodeKeyValue(keyValue).key);

/** The last commit of a store, which may be damaged. Undefined if its records may be outdated or have no checksums. */
export function storeCopy(name: string, store: StoreRemains, unproven?: string): Copy | undefined {
  const [commit] = store.commits;
  if (commit === undefined || store.format === 1) return undefined;
  const salvage = salvageStore(store, commit);
  const { position, compaction, doubtful, damagedBuckets } = salvage;
  if (position === undefined || salvage.lostRecords === undefined) return undefined;
  const read = (visit: RecordVisitor): void => {
    const take: RecordVisitor = (bucket, key, value) => {
      if (!damagedBuckets.includes(bucket)) visit(bucket, key, value);
    };
    salvageStore(store, commit, { builder: { append: take, put: take } });
  };
  let revision = 0;
  read((bucket, key) => {
    if (bucket === 'key') revision = Math.max(revision, mainOf(key));
  });
  const wholeUpTo = doubtful[0] === undefined ? revision : doubtful[0].first - 1;
  const compacted = compaction.isFinished ? compaction.revision : 0;
  return { name, index: position.index, wholeUpTo, compacted, unproven, read };
}

/** A revision for which the two stores have different records, as after a fork. */
export function firstDifference(a: StoreRemains, b: StoreRemains): number | undefined {
  const checksums = new Map<string, number>();
  for (const { key, value } of a.revisions()) checksums.set(latin1Key(key), crc32c(value));
  for (const { key, value } of b.revisions()) {
    const checksum = checksums.get(latin1Key(key));
    if (checksum !== undefined && checksum !== crc32c(value)) return mainOf(key);
  }
  return undefined;
}

export interface Spares {
  /** The lost revisions that the store certainly had. */
  readonly proven: ReadonlySet<string>;
  /**
   * A superset of the other lost revisions up to the compaction revision. It is exact if the store's record count then matches.
   */
  readonly possible: ReadonlySet<string> | undefined;
}

/** Finds the spares: records in the copies that can replace lost ones. `salvage` is the result of a salvage without spares. */
export function findSpares(store: StoreRemains, salvage: Salvage, copies: readonly Copy[]): Spares {
  const { position, compaction, holes, lostRecords } = salvage;
  const proven = new Set<string>();
  let possible: Set<string> | undefined;
  if (position === undefined) return { proven, possible };
  for (const copy of copies) {
    // A copy that is newer than this commit may have revisions that the commit never had. From such a copy, take only revisions
    // that lie in a hole with an upper bound.
    const end =
      copy.index > position.index && holes.at(-1)?.last === Number.POSITIVE_INFINITY
        ? (holes.at(-1)?.first ?? 0)
        : Number.POSITIVE_INFINITY;
    copy.read((bucket, key) => {
      if (bucket === 'key' && mainOf(key) > compaction.revision && mainOf(key) <= end && salvage.lacks(key))
        proven.add(latin1Key(key));
    });
    const candidates = mayHaveSurvived(store, salvage, copy);
    if (Math.max(copy.wholeUpTo, copy.compacted) >= compaction.revision) {
      for (const id of candidates) proven.add(id);
    } else if (compaction.isFinished && lostRecords !== undefined) {
      const later = holes.filter(({ last }) => last > copy.wholeUpTo);
      if (later.length === 0 && recordsOf(store, copy, candidates) === lostRecords)
        for (const id of candidates) proven.add(id);
      else if (later.length > 0 && later.every(({ first }) => first > compaction.revision))
        possible = new Set(candidates);
    }
  }
  return { proven, possible };
}

/** The number of records that these revisions of the copy would take in the store. */
function recordsOf(store: StoreRemains, copy: Copy, ids: readonly string[]): number {
  const left = new Set(ids);
  let records = 0;
  copy.read((bucket, key, value) => {
    if (bucket === 'key' && left.delete(latin1Key(key))) records += recordCount(value.length, store);
  });
  return records;
}

/**
 * The copy's revisions that lie in the store's holes and appear to have survived the store's compaction. One of them may still be
 * obsolete, if the compaction also removed every trace of a later change to its key.
 */
function mayHaveSurvived(store: StoreRemains, salvage: Salvage, copy: Copy): string[] {
  const { revision } = salvage.compaction;
  const newest = new StringMap<string>();
  copy.read((bucket, key, value) => {
    if (bucket !== 'key' || mainOf(key) > revision || !salvage.lacks(key)) return;
    const name = keyIdOf(value);
    if (latin1Key(key) > (newest.get(name) ?? '')) newest.set(name, latin1Key(key));
  });
  if (newest.size === 0) return [];
  const dropReplaced: RecordVisitor = (bucket, key, value) => {
    if (bucket !== 'key' || mainOf(key) > revision) return;
    const name = keyIdOf(value);
    if (latin1Key(key) > (newest.get(name) ?? '')) newest.delete(name);
  };
  copy.read(dropReplaced);
  for (const { key, value } of store.revisions()) dropReplaced('key', key, value);
  // A compaction keeps a tombstone only at its own revision.
  return [...newest.values()].filter(
    (id) => !isTombstoneKey(bytesOf(id)) || mainOf(bytesOf(id)) === revision,
  );
}

/** Every change to a user or a role raises the auth revision, so a copy with the same one has the same users and roles. */
export function findAuthCopy(
  authRevision: Buffer | undefined,
  lost: BucketName,
  copies: readonly Copy[],
): Copy | undefined {
  return copies.find((copy) => {
    let [isSame, hasBucket] = [false, false];
    copy.read((bucket, key, value) => {
      hasBucket ||= bucket === lost;
      isSame ||= bucket === 'auth' && String(key) === 'authRevision' && authRevision?.equals(value) === true;
    });
    return isSame && hasBucket;
  });
}
