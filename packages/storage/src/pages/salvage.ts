// Reads one commit out of a damaged store file, and accounts for every record that it lacks. See "Salvage" in DESIGN.md.
import { maxKeyBytes } from '../backend/limits.ts';
import { mainOf, subOf } from '../backend/revision-key.ts';
import { databaseName } from '../backend/store-format.ts';
import { type BucketName, bucketNames } from '../backend/types.ts';
import { isPieceKey, PieceJoiner, pieceNumber, recordCount } from '../backend/value-pieces.ts';
import { readPosition, type StorePosition } from '../interchange/position.ts';
import { branchPage, headBytes, leafPage, nodeHeadBytes, readChild, readCount } from './format.ts';
import { maxDepth } from './limits.ts';
import {
  isRevisionKey,
  joinRecord,
  keyAt,
  keyIn,
  type LeafRecord,
  nodesOf,
  type StoreCommit,
  type StoreRemains,
  unlessDamaged,
} from './remains.ts';

export interface RevisionRange {
  readonly first: number;
  /** Infinity if the end is unknown. */
  readonly last: number;
}

export interface Salvage {
  /** Undefined if the bucket `meta` is damaged. */
  readonly position: StorePosition | undefined;
  /** The buckets other than `key` whose records may be missing or outdated. */
  readonly damagedBuckets: readonly BucketName[];
  /** How many records the bucket `key` had, if that is known, and how many were read. Each piece of a whole revision counts. */
  readonly expectedRecords: number | undefined;
  readonly foundRecords: number;
  /** The difference between the two counts. Undefined unless all records that were read certainly belong to this commit. */
  readonly lostRecords: number | undefined;
  /** The last compaction. Its revision is 1 if there was none, and Infinity if it is unknown. */
  readonly compaction: { readonly revision: number; readonly isFinished: boolean };
  /**
   * The revision ranges in which the tree of the bucket `key` was unreadable, ascending. Their records may have been found in
   * other pages.
   */
  readonly holes: readonly RevisionRange[];
  /** Whether that key of the bucket `key` would be in a hole, and was not found elsewhere. */
  lacks(key: Buffer): boolean;
  /** The revision ranges in which the bucket `key` may differ from the commit, ascending. Outside of them it is exact. */
  readonly doubtful: readonly RevisionRange[];
  /** The keys that damaged records appear to have. */
  readonly damagedKeys: readonly Buffer[];
}

export interface SalvageOptions {
  /** Takes the records. Without it they are only counted. */
  readonly builder?: Record<'append' | 'put', (bucket: BucketName, key: Buffer, value: Buffer) => void>;
  /** Offers revisions from another source, such as a backup. The caller vouches that the commit had them. */
  readonly spares?: ((offer: (key: Buffer, value: Buffer) => void) => void) | undefined;
}

/** Unreadable records between two readable ones, or at an end of the bucket. */
interface Hole {
  readonly after: Buffer | undefined;
  before: Buffer | undefined;
  /** The keys that were found elsewhere, in Latin-1. */
  readonly filled: Set<string>;
}

interface BucketRead {
  readonly expected: number | undefined;
  readonly holes: Hole[];
  readonly damaged: LeafRecord[];
  found: number;
  /**
   * Whether the records may be from an earlier commit, for example because one of the pages is free or also belongs to another
   * tree.
   */
  mayBeOutdated: boolean;
}

/** @param commit undefined to take the revisions of all pages, and nothing else */
export function salvageStore(
  remains: StoreRemains,
  commit: StoreCommit | undefined,
  options: SalvageOptions = {},
): Salvage {
  const from = commit ?? { transaction: Number.POSITIVE_INFINITY, trees: new Map(), free: undefined };
  const meta = new Map<string, Buffer>();
  const owners = new Map<number, BucketRead>();
  const read = (bucket: BucketName, compacted = Number.POSITIVE_INFINITY): BucketRead =>
    readBucket({ remains, commit: from, owners, compacted }, bucket, (key, value) => {
      options.builder?.append(bucket, key, value);
      if (bucket === 'meta') meta.set(key.toString(), value);
    });
  const reads = new Map(
    bucketNames.filter((bucket) => bucket !== 'key').map((bucket) => [bucket, read(bucket)]),
  );
  const readOf = (bucket: Exclude<BucketName, 'key'>): BucketRead => reads.get(bucket) as BucketRead;
  const position = readPosition((key) => meta.get(key.toString()));
  // A write that the disk dropped leaves an earlier version of the page, with valid checksums.
  readOf('meta').mayBeOutdated ||= remains.applied.some(
    ({ index, transaction }) => transaction <= from.transaction && index > position.index,
  );
  const hasMeta = isWhole(readOf('meta'));
  const marks = ['scheduledCompactRev', 'finishedCompactRev'].flatMap((name) => meta.get(name) ?? []);
  const compacted = hasMeta ? Math.max(1, ...marks.map((mark) => mainOf(mark))) : Number.POSITIVE_INFINITY;
  const revisions = read('key', compacted);
  const mayHaveExtra = revisions.holes.length > 0 && fillHoles(remains, from, revisions, compacted, options);
  const isExact = isWhole(revisions) && !mayHaveExtra;
  const isFilled = (key: Buffer): boolean =>
    revisions.holes.some(({ filled }) => filled.has(key.toString('latin1')));
  const { expected, found, holes, mayBeOutdated } = revisions;
  const finished = meta.get('finishedCompactRev');
  return {
    position: hasMeta ? position : undefined,
    damagedBuckets: bucketNames.filter((bucket) => bucket !== 'key' && !isWhole(readOf(bucket))),
    expectedRecords: expected,
    foundRecords: found,
    lostRecords: expected === undefined || mayBeOutdated || mayHaveExtra ? undefined : expected - found,
    compaction: { revision: compacted, isFinished: compacted === (finished ? mainOf(finished) : 1) },
    holes: holes.map(rangeOf),
    lacks: (key) => holeOf(revisions, key)?.filled.has(key.toString('latin1')) === false,
    doubtful: isExact ? [] : doubtfulRanges(revisions, compacted),
    damagedKeys: revisions.damaged
      .flatMap(({ key, value }) => (isFilled(key) ? [] : (keyIn(value) ?? [])))
      .filter((key) => key.length > 0),
  };
}

const isWhole = ({ found, expected, mayBeOutdated }: BucketRead): boolean =>
  found === expected && !mayBeOutdated;

const holeOf = ({ holes }: BucketRead, key: Buffer): Hole | undefined =>
  holes.find(
    ({ after, before }) => (!after || key.compare(after) > 0) && (!before || key.compare(before) < 0),
  );

const rangeOf = ({ after, before }: Hole): RevisionRange => ({
  first: after === undefined ? 1 : mainOf(after),
  last: before === undefined ? Number.POSITIVE_INFINITY : mainOf(before) - Number(subOf(before) === 0),
});

interface Walk {
  readonly remains: StoreRemains;
  readonly commit: StoreCommit;
  /** The bucket whose tree has reached each page. */
  readonly owners: Map<number, BucketRead>;
  /** The compact revision. The revisions after it are consecutive. */
  readonly compacted: number;
}

const follows = (key: Buffer, last: Buffer): boolean =>
  mainOf(key) === mainOf(last)
    ? subOf(key) === subOf(last) + 1
    : mainOf(key) === mainOf(last) + 1 && subOf(key) === 0;

function readBucket(
  { remains, commit: { trees, transaction, free }, owners, compacted }: Walk,
  bucket: BucketName,
  take: (key: Buffer, value: Buffer) => void,
): BucketRead {
  const named = trees.get(databaseName(bucket, remains.format));
  // A zeroed description would otherwise pass for an empty bucket.
  const tree =
    named && named.records >= 0 && (named.records === 0) === (named.root === -1) ? named : undefined;
  const read: BucketRead = {
    expected: tree?.records,
    holes: [],
    damaged: [],
    found: 0,
    mayBeOutdated: false,
  };
  const wasFree = remains.commits.find((commit) => commit.transaction === transaction - 1)?.free;
  let last: Buffer | undefined;
  let open: Hole | undefined;
  const lose = (): void => {
    if (open !== undefined) return;
    open = { after: last, before: undefined, filled: new Set() };
    read.holes.push(open);
  };
  const visit = (record: LeafRecord, records: number): void => {
    const { key, value, isIntact } = record;
    const isInOrder = !last || key.compare(last) > 0;
    if (isIntact && isInOrder && key.length <= maxKeyBytes && isRevisionKey(key) === (bucket === 'key')) {
      if (bucket === 'key' && last && mainOf(last) > compacted && !follows(key, last)) lose();
      if (open !== undefined) open.before = key;
      [open, last] = [undefined, key];
      read.found += records;
      take(key, value);
    } else {
      if (!isIntact) read.damaged.push(record);
      lose();
    }
  };
  // Damaged pieces are joined too, because their value may still name its key.
  const joiner = new PieceJoiner(lose);
  let pieces: LeafRecord[] = [];
  const visitStored = (record: LeafRecord, low: Buffer | undefined, high: Buffer | undefined): void => {
    const { key, isIntact } = record;
    if (isIntact && ((low && key.compare(low) < 0) || (high && key.compare(high) >= 0))) lose();
    else if (bucket !== 'key' || !isPieceKey(key.length) || remains.format === 1) {
      joiner.end();
      visit(record, 1);
    } else {
      if (pieceNumber(key, key.length) === 0) pieces = [];
      pieces.push(record);
      if (!joinRecord(joiner, record)) return;
      const whole = {
        key: Buffer.from(joiner.key),
        value: joiner.value,
        isIntact: pieces.every((one) => one.isIntact),
      };
      visit(whole, pieces.length);
    }
  };
  const walk = (number: number, depth: number, low?: Buffer, high?: Buffer): void => {
    const page = remains.page(number);
    const owner = owners.get(number);
    if (owner !== undefined && owner !== read) owner.mayBeOutdated = true;
    if (
      page === undefined ||
      owner !== undefined ||
      depth > maxDepth ||
      !(readCount(page, 8) <= transaction)
    ) {
      lose();
      return;
    }
    owners.set(number, read);
    // A page that was free in the previous commit must have been written by this commit. If it is older, that write was lost.
    read.mayBeOutdated ||=
      free?.[number] === 1 || (wasFree?.[number] === 1 && readCount(page, 8) < transaction);
    const [kind, nodes] = [page.readUInt16LE(18), nodesOf(page)];
    if (kind === leafPage) for (const record of remains.records(page)) visitStored(record, low, high);
    else if (kind !== branchPage || nodes.length === 0) lose();
    else {
      const bounds = [low, ...nodes.slice(1).map((node) => keyAt(page, node)), high];
      for (const [at, node] of nodes.entries())
        walk(unlessDamaged(() => readChild(page, node)) ?? -1, depth + 1, bounds[at], bounds[at + 1]);
      // Nodes fill the used space, so a damaged count cannot hide the last children.
      const nodeBytes = nodes.reduce(
        (sum, node) => sum + nodeHeadBytes + 2 * Math.ceil(keyAt(page, node).length / 2),
        0,
      );
      if (nodeBytes !== page.length - headBytes - page.readUInt16LE(22)) lose();
    }
  };
  if (tree === undefined) lose();
  else if (tree.root !== -1) walk(tree.root, 1);
  joiner.end();
  return read;
}

/**
 * Fills the holes with copies from other pages. A revision never changes, so any copy will do, unless compaction may have removed
 * the revision.
 * @returns whether it took revisions that may have been compacted, which it does only if the free list is unreadable
 */
function fillHoles(
  remains: StoreRemains,
  { transaction, free }: StoreCommit,
  read: BucketRead,
  compacted: number,
  { builder, spares }: SalvageOptions,
): boolean {
  const fill = (key: Buffer, value: Buffer): boolean => {
    const filled = holeOf(read, key)?.filled;
    if (filled === undefined || filled.has(key.toString('latin1'))) return false;
    filled.add(key.toString('latin1'));
    read.found += recordCount(value.length, remains);
    builder?.put('key', key, value);
    return true;
  };
  let mayHaveExtra = false;
  for (const { key, value, page } of remains.revisions()) {
    if (!(page.transaction <= transaction)) {
      // Only a hole's upper bound shows that a later page's revision is part of this commit.
      if (mainOf(key) > compacted && holeOf(read, key)?.before !== undefined) fill(key, value);
    } else if (mainOf(key) > compacted || free?.[page.number] === 0) fill(key, value);
    else if (free === undefined && fill(key, value)) mayHaveExtra = true;
  }
  spares?.(fill);
  return mayHaveExtra;
}

function doubtfulRanges(
  { holes, expected, found, mayBeOutdated }: BucketRead,
  compacted: number,
): RevisionRange[] {
  if (holes.length === 0 || mayBeOutdated) return [{ first: 1, last: Number.POSITIVE_INFINITY }];
  const whole = holes.map(rangeOf);
  if (whole.some(({ first }) => first < compacted)) return whole;
  // Uncompacted revisions are consecutive. If their gaps add up to the lost records, nothing else is missing. A lost
  // revision in pieces makes the sum too small.
  const gaps: RevisionRange[] = [];
  let records = 0;
  for (const { after, before, filled } of holes) {
    let [main, sub] = after === undefined ? [1, 0] : [mainOf(after), subOf(after)];
    for (const key of [
      ...[...filled].sort().map((text) => Buffer.from(text, 'latin1')),
      ...(before ? [before] : []),
    ]) {
      const [nextMain, nextSub] = [mainOf(key), subOf(key)];
      const missing = nextMain === main ? nextSub - sub - 1 : nextMain - main - 1 + nextSub;
      if (missing > 0)
        gaps.push({ first: Math.min(main + 1, nextMain), last: nextMain - Number(nextSub === 0) });
      records += missing;
      [main, sub] = [nextMain, nextSub];
    }
  }
  return records > 0 && found + records === expected ? gaps : whole;
}
