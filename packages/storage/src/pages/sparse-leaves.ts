// Finds the neighbouring leaves of the bucket `key` that will fit into one page once some revisions are removed.
// It reads the last commit with plain file reads, because LMDB does not tell which records share a page.
import { maxSurvivorsPerSavedLeaf, neighbourFillShare, sparseLeafShare } from '../backend/limits.ts';
import { readUint64, tombstoneKeyBytes } from '../backend/revision-key.ts';
import { isPieceKey, pieceNumber, revisionKeyLength } from '../backend/value-pieces.ts';
import { PageError } from './errors.ts';
import {
  branchPage,
  headBytes,
  leafPage,
  longValue,
  type Meta,
  nodeHeadBytes,
  readChild,
  readUint16,
} from './format.ts';
import { maxDepth } from './limits.ts';
import { bucketsOf, leafNodeBytes, nodeOf } from './packer.ts';
import { PageFile } from './page-file.ts';

export interface Revision {
  readonly main: number;
  /** Twice the sub revision, plus 1 for a tombstone. */
  readonly subMark: number;
}

export interface LeafRecord extends Revision {
  /** Its number, if the record is a piece of the revision. */
  readonly piece: number | undefined;
  /** The space that the record takes in its leaf. */
  readonly bytes: number;
  /** Its value is in overflow pages. */
  readonly isLong: boolean;
  /** The element of `removals` that names it, if any. */
  readonly removal: Revision | undefined;
}

/** Consecutive leaves whose survivors fit into one. */
export interface LeafGroup {
  readonly leaves: number;
  /** In key order. */
  readonly records: readonly LeafRecord[];
}

interface Leaf {
  readonly records: readonly LeafRecord[];
  readonly survivors: number;
  readonly survivingBytes: number;
}

export function compareRevisions(a: Revision, b: Revision): number {
  return a.main - b.main || a.subMark - b.subMark;
}

function revisionAt(page: Buffer, node: number): Revision {
  const key = node + nodeHeadBytes;
  const mark = revisionKeyLength(readUint16(page, node + 6)) === tombstoneKeyBytes ? 1 : 0;
  return { main: readUint64(page, key), subMark: 2 * readUint64(page, key + 9) + mark };
}

function pieceAt(page: Buffer, node: number): number | undefined {
  const keyBytes = readUint16(page, node + 6);
  return isPieceKey(keyBytes) ? pieceNumber(page, node + nodeHeadBytes + keyBytes) : undefined;
}

export class SparseLeaves {
  readonly #pages: PageFile;
  readonly #meta: Meta;
  /** The last page that was read at each height. Leaves are at 1. */
  readonly #path: Buffer[] = [];

  /** @param meta the last commit, which no other may follow during `groups` */
  constructor(file: number, meta: Meta) {
    this.#pages = new PageFile(file, meta);
    this.#meta = meta;
  }

  /**
   * @param database LMDB's name of the bucket `key`
   * @param removals in ascending order
   * @throws PageError, or RangeError for an offset outside its page
   */
  groups(database: string, removals: readonly Revision[]): LeafGroup[] {
    const tree = bucketsOf(this.#read(this.#meta.main.root, 1)).find(({ name }) => name === database)?.tree;
    if (tree === undefined || tree.depth < 2 || tree.depth > maxDepth) return [];
    return [...this.#groupsBelow(tree.root, tree.depth, removals)];
  }

  *#groupsBelow(number: number, height: number, removals: readonly Revision[]): Generator<LeafGroup> {
    const branch = this.#read(number, height);
    const count = readUint16(branch, 20) >> 1;
    let end = 0;
    const children = Array.from({ length: count }, (_, at) => {
      const start = end;
      const next = at + 1 < count ? revisionAt(branch, nodeOf(branch, at + 1)) : undefined;
      while (end < removals.length && (!next || compareRevisions(removals[end] as Revision, next) < 0)) end++;
      // The pieces of one revision may lie on both sides of the next child's key.
      const following = removals[end];
      const isShared =
        next &&
        following &&
        compareRevisions(following, next) === 0 &&
        (pieceAt(branch, nodeOf(branch, at + 1)) ?? 0) > 0;
      return {
        page: readChild(branch, nodeOf(branch, at)),
        removals: removals.slice(start, isShared ? end + 1 : end),
      };
    });
    if (height > 2) {
      for (const child of children)
        if (child.removals.length > 0) yield* this.#groupsBelow(child.page, height - 1, child.removals);
      return;
    }
    // LMDB merges only leaves of the same parent.
    const touched = children.map((child) =>
      child.removals.length > 0 ? this.#leaf(child.page, child.removals) : undefined,
    );
    const isSparse = (leaf: Leaf | undefined): boolean =>
      leaf !== undefined && leaf.survivingBytes <= neighbourFillShare * this.#meta.pageBytes;
    yield* this.#group(
      children.map(
        ({ page }, at) =>
          touched[at] ??
          (isSparse(touched[at - 1]) || isSparse(touched[at + 1]) ? this.#leaf(page, []) : undefined),
      ),
    );
  }

  /** @param leaves the children of one branch; undefined for those that were not read */
  *#group(leaves: readonly (Leaf | undefined)[]): Generator<LeafGroup> {
    const roomBytes = this.#meta.pageBytes - headBytes;
    for (let start = 0, end = 0; start < leaves.length; start = end = Math.max(end, start + 1)) {
      let bytes = 0;
      for (let leaf = leaves[end]; leaf && bytes + leaf.survivingBytes <= roomBytes; leaf = leaves[++end])
        bytes += leaf.survivingBytes;
      if (end - start < 2 || bytes === 0) continue;
      const group = leaves.slice(start, end) as Leaf[];
      if (this.#isWorthMerging(group))
        yield { leaves: group.length, records: group.flatMap(({ records }) => records) };
    }
  }

  #isWorthMerging(group: readonly Leaf[]): boolean {
    const survivors = group.reduce((sum, leaf) => sum + leaf.survivors, 0);
    return (
      survivors <= maxSurvivorsPerSavedLeaf * (group.length - 1) ||
      group.some(({ survivingBytes }) => survivingBytes < sparseLeafShare * this.#meta.pageBytes)
    );
  }

  #leaf(number: number, removals: readonly Revision[]): Leaf {
    const page = this.#read(number, 1);
    const records: LeafRecord[] = [];
    let survivors = 0;
    let survivingBytes = 0;
    for (let at = 0, next = 0, count = readUint16(page, 20) >> 1; at < count; at++) {
      const node = nodeOf(page, at);
      const revision = revisionAt(page, node);
      let removal = removals[next];
      while (removal !== undefined && compareRevisions(removal, revision) < 0) removal = removals[++next];
      if (removal !== undefined && compareRevisions(removal, revision) !== 0) removal = undefined;
      const bytes = leafNodeBytes(page, node);
      const isLong = (readUint16(page, node + 4) & longValue) !== 0;
      records.push({
        main: revision.main,
        subMark: revision.subMark,
        piece: pieceAt(page, node),
        bytes,
        isLong,
        removal,
      });
      if (removal !== undefined) continue;
      survivors++;
      survivingBytes += bytes;
    }
    return { records, survivors, survivingBytes };
  }

  #read(number: number, height: number): Buffer {
    this.#path[height] ??= Buffer.alloc(this.#meta.pageBytes);
    const page = this.#path[height];
    this.#pages.read(number, page);
    if (readUint16(page, 18) !== (height === 1 ? leafPage : branchPage))
      throw new PageError(`page ${number} is not part of a tree`);
    return page;
  }
}
