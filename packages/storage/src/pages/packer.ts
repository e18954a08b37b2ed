// Reads one state of a store from LMDB's file and repacks its pages consecutively: only the pages in use, each tree from left to
// right with its root last. The result is a data file that LMDB can open. Its records are in order, so a receiver can read them
// as the file arrives.
//
// The order is: both meta pages, the only leaf of the main tree, then the tree of each bucket. Within a tree, a page follows its
// children, and the long values of a leaf directly follow the leaf.
import { PageError } from './errors.ts';
import {
  branchPage,
  headBytes,
  leafPage,
  longReferenceBytes,
  longValue,
  longValuePages,
  type Meta,
  metaBytes,
  namedTree,
  nodeHeadBytes,
  pagesOf,
  readChild,
  readCount,
  readMeta,
  readTree,
  readUint16,
  readUint32,
  type Tree,
  treeBytes,
  treeRootOffset,
  writeChild,
  writeCount,
  writeMetas,
} from './format.ts';
import { maxDepth, maxPinTries, pieceBytes } from './limits.ts';
import { PageFile } from './page-file.ts';
import { readAt } from './read-at.ts';

/** Meta pages and the leaf of the main tree. */
const frontPages = 3;
/** The offset of the two unused bytes in a page header. */
const unusedHeadOffset = 16;

/** The newest state that a file's meta pages name. @throws PageError */
export function readNewestMeta(file: number): Meta {
  const first = Buffer.alloc(metaBytes);
  readAt(file, first, 0, metaBytes, 0);
  const one = readMeta(first);
  const second = Buffer.alloc(metaBytes);
  if (one !== undefined) readAt(file, second, 0, metaBytes, one.pageBytes);
  const other = readMeta(second);
  if (one === undefined || other === undefined)
    throw new PageError('the file is not an LMDB version 2 file: a meta page is missing or invalid');
  return other.transaction > one.transaction ? other : one;
}

/** A committed state that a read transaction pins, so that none of its pages change. */
export type PinnedState = Meta;

/**
 * Calls `pin`, which must begin a reader, and returns that reader's state. Its pages stay unchanged while the reader is open.
 * @throws PageError
 */
export function pinState(file: number, pin: () => void): PinnedState {
  for (let tries = 0; tries < maxPinTries; tries++) {
    const before = readNewestMeta(file);
    pin();
    if (readNewestMeta(file).transaction === before.transaction) return before;
  }
  throw new PageError(`concurrent commits interrupted all ${maxPinTries} snapshot attempts`);
}

/** A branch page under way: its children are being laid out. */
interface Level {
  readonly page: Buffer;
  /** Child that is next. */
  at: number;
  readonly children: number;
}

/** A long value: its pages in the source file, and how many of them have been emitted. */
interface Long {
  readonly from: number;
  readonly pages: number;
  /** The unused bytes of the value's last page. */
  readonly unusedBytes: number;
  at: number;
}

interface Bucket {
  /** The name of the bucket's LMDB database. */
  readonly name: string;
  readonly tree: Tree;
  /** The offset of the bucket's root page number in the leaf of the main tree. */
  readonly rootAt: number;
}

interface PackerOptions {
  /** Allocates `pieceBytes` for a piece. */
  readonly makePiece?: (() => Buffer) | undefined;
  /** Called with the pages of the file that hold data and, for a branch page or a leaf, the transaction that wrote it. */
  readonly onUsed?: (first: number, pages: number, transaction?: number) => void;
  /** The pieces are only checked, and go nowhere, so their unused bytes need no clearing. */
  readonly isCheckOnly?: boolean;
}

export class PagePacker {
  /** The size of the output file. */
  readonly sizeBytes: number;
  /** How many fewer leaves a new store would need if the records read so far were appended to it. */
  slackPages = 0;
  /** The free space in the last leaf of that new store. */
  #mergedFreeBytes = 0;
  readonly #file: PageFile;
  readonly #pageBytes: number;
  readonly #buckets: readonly Bucket[];
  readonly #levels: Level[] = [];
  readonly #spare: Buffer[] = [];
  #bucket = 0;
  /** The number of the next output page. */
  #next = frontPages;
  /** The number of the last branch page or leaf that was emitted. */
  #last = -1;
  readonly #makePiece: () => Buffer;
  /** The long values of the leaf that was emitted last. */
  readonly #long: Long[] = [];
  /** Page to be visited, −1: none. */
  #visit = -1;
  #piece: Buffer;
  #filled: number;
  #ended = false;
  readonly #clears: boolean;
  readonly #onUsed: PackerOptions['onUsed'];

  /**
   * @param meta the state to pack, which must stay pinned until the end
   * @throws PageError if it does not have the layout of a store
   */
  constructor(
    file: number,
    meta: PinnedState,
    { makePiece = newPiece, onUsed, isCheckOnly = false }: PackerOptions = {},
  ) {
    this.#clears = !isCheckOnly;
    this.#onUsed = onUsed;
    const { pageBytes, main } = meta;
    if (main.depth !== 1) throw new PageError(`the main tree has ${main.depth} levels`);
    this.#file = new PageFile(file, meta);
    this.#makePiece = makePiece;
    this.#piece = makePiece();
    this.#pageBytes = pageBytes;
    const front = this.#piece.subarray(0, frontPages * pageBytes);
    const leaf = front.subarray(2 * pageBytes);
    this.#read(main.root, leaf);
    this.#buckets = bucketsOf(leaf);
    let next = frontPages;
    for (const { tree, rootAt } of this.#buckets) {
      if (tree.depth === 0) continue;
      const first = next;
      next += pagesOf(tree);
      writeCount(leaf, rootAt, tree.depth === 1 ? first : next - 1);
    }
    writeCount(leaf, 0, 2);
    writeMetas(front, { ...meta, main: { ...main, root: 2 }, lastPage: next - 1 });
    this.#file.expect(next);
    this.sizeBytes = next * pageBytes;
    this.#filled = front.length;
    this.#beginBucket();
  }

  /** The next bytes, in memory of their own; undefined at the end. @throws PageError, and file system errors */
  next(): Buffer | undefined {
    while (this.#filled < pieceBytes && !this.#ended) this.#step();
    if (this.#ended && this.#next * this.#pageBytes !== this.sizeBytes) {
      throw new PageError(`the store has ${this.#next} pages and counts ${this.sizeBytes / this.#pageBytes}`);
    }
    const piece = this.#piece.subarray(0, this.#filled);
    if (piece.length === 0) return undefined;
    this.#piece = this.#ended ? Buffer.alloc(0) : this.#makePiece();
    this.#filled = 0;
    return piece;
  }

  /** Emits one page, or descends one level. */
  #step(): void {
    const long = this.#long[0];
    if (long !== undefined) {
      this.#putLong(long);
    } else if (this.#visit >= 0) {
      this.#descend(this.#visit);
    } else {
      this.#ascend();
    }
  }

  #beginBucket(): void {
    this.#mergedFreeBytes = 0;
    let tree = this.#buckets[this.#bucket]?.tree;
    while (tree !== undefined && tree.depth === 0) tree = this.#buckets[++this.#bucket]?.tree;
    if (tree === undefined) this.#ended = true;
    else this.#visit = tree.root;
  }

  /** Emits a leaf at once. A branch page waits until its children have been emitted. */
  #descend(number: number): void {
    const page = this.#target();
    this.#read(number, page);
    this.#visit = -1;
    const flags = page.readUInt16LE(18);
    if (flags === leafPage) {
      this.#noteSlack(page);
      this.#noteLong(page);
      this.#put(page);
      return;
    }
    if (flags !== branchPage || this.#levels.length >= maxDepth) {
      throw new PageError(`page ${number} has unexpected type ${flags}, ${this.#levels.length} levels down`);
    }
    const kept = this.#spare.pop() ?? Buffer.allocUnsafeSlow(this.#pageBytes);
    page.copy(kept);
    const level: Level = { page: kept, at: 0, children: kept.readUInt16LE(20) >> 1 };
    this.#levels.push(level);
    this.#visit = readChild(kept, nodeOf(kept, 0));
  }

  /** Records the subtree that was just completed in its parent page. */
  #ascend(): void {
    const level = this.#levels[this.#levels.length - 1];
    if (level === undefined) {
      this.#bucket++;
      this.#beginBucket();
      return;
    }
    writeChild(level.page, nodeOf(level.page, level.at), this.#last);
    level.at++;
    if (level.at < level.children) {
      this.#visit = readChild(level.page, nodeOf(level.page, level.at));
      return;
    }
    this.#levels.pop();
    const target = this.#target();
    level.page.copy(target);
    this.#spare.push(level.page);
    this.#put(target);
  }

  /** Emits the page in `#target()`. */
  #put(page: Buffer): void {
    this.#last = this.#next;
    writeCount(page, 0, this.#next);
    this.#next++;
    this.#filled += this.#pageBytes;
  }

  /** The buffer in which the next output page is built. */
  #target(): Buffer {
    return this.#piece.subarray(this.#filled, this.#filled + this.#pageBytes);
  }

  #noteSlack(leaf: Buffer): void {
    this.slackPages++;
    for (let at = 0, nodes = readUint16(leaf, 20) >> 1; at < nodes; at++) {
      const bytes = leafNodeBytes(leaf, nodeOf(leaf, at));
      if (bytes > this.#mergedFreeBytes) {
        this.slackPages--;
        this.#mergedFreeBytes = this.#pageBytes - headBytes;
      }
      this.#mergedFreeBytes -= bytes;
    }
  }

  /** The long values of a leaf follow it. */
  #noteLong(leaf: Buffer): void {
    const nodes = leaf.readUInt16LE(20) >> 1;
    let next = this.#next + 1;
    for (let at = 0; at < nodes; at++) {
      const node = nodeOf(leaf, at);
      if ((leaf.readUInt16LE(node + 4) & longValue) === 0) continue;
      const reference = node + nodeHeadBytes + leaf.readUInt16LE(node + 6);
      const pages = longValuePages(leaf.readUInt32LE(node), this.#pageBytes);
      const unusedBytes = pages * this.#pageBytes - headBytes - leaf.readUInt32LE(node);
      this.#long.push({ from: readCount(leaf, reference), pages, unusedBytes, at: 0 });
      writeCount(leaf, reference, next);
      next += pages;
    }
  }

  /** Emits as many pages of long values as are adjacent in the file and fit the piece, with one read. */
  #putLong(first: Long): void {
    const pageBytes = this.#pageBytes;
    const from = first.from + first.at;
    let adjacent = 0;
    for (const long of this.#long) {
      if (long !== first && long.from !== from + adjacent) break;
      adjacent += long.pages - long.at;
    }
    const end = Math.min(this.#filled + adjacent * pageBytes, pieceBytes);
    this.#file.fillReadingAhead(from, this.#piece.subarray(this.#filled, end));
    while (this.#filled < end) {
      const long = this.#long[0] as Long;
      const pages = Math.min(long.pages - long.at, (end - this.#filled) / pageBytes);
      if (long.at === 0) {
        this.#file.checkLong(long.from, this.#piece, this.#filled);
        writeCount(this.#piece, this.#filled, this.#next);
        if (this.#clears) this.#piece.writeUInt16LE(0, this.#filled + unusedHeadOffset);
      }
      this.#onUsed?.(long.from + long.at, pages);
      this.#next += pages;
      this.#filled += pages * pageBytes;
      long.at += pages;
      if (long.at < long.pages) continue;
      if (this.#clears) this.#piece.fill(0, this.#filled - long.unusedBytes, this.#filled);
      this.#long.shift();
    }
  }

  #read(number: number, page: Buffer): void {
    this.#file.read(number, page);
    if (this.#clears) clearUnused(page);
    this.#onUsed?.(number, 1, readCount(page, 8));
  }
}

/**
 * LMDB leaves removed records in the free space of a page, and Quorate 0.6 and earlier also left process memory there. Only space
 * that is free according to both the header and the nodes is cleared, so that damage to either erases no record.
 */
function clearUnused(page: Buffer): void {
  const isLeaf = readUint16(page, 18) === leafPage;
  const nodes = readUint16(page, 20) >> 1;
  let firstNode = page.length;
  for (let at = 0; at < nodes; at++) {
    const node = nodeOf(page, at);
    let end = node + nodeHeadBytes + readUint16(page, node + 6);
    if (isLeaf) end += readUint16(page, node + 4) & longValue ? longReferenceBytes : readUint32(page, node);
    // A node is padded to an even size.
    if (end % 2 === 1) page[end] = 0;
    firstNode = Math.min(firstNode, node);
  }
  page.writeUInt16LE(0, unusedHeadOffset);
  page.fill(0, headBytes + 2 * nodes, Math.min(firstNode, headBytes + readUint16(page, 22)));
}

function newPiece(): Buffer {
  return Buffer.allocUnsafeSlow(pieceBytes);
}

/** The buckets that the only leaf of the main tree names. */
export function bucketsOf(leaf: Buffer): Bucket[] {
  if (leaf.readUInt16LE(18) !== leafPage) throw new PageError('the main tree is not a leaf');
  const nodes = leaf.readUInt16LE(20) >> 1;
  const buckets: Bucket[] = [];
  for (let at = 0; at < nodes; at++) {
    const node = nodeOf(leaf, at);
    const value = node + nodeHeadBytes + leaf.readUInt16LE(node + 6);
    if (at === 0 && leaf.readUInt16LE(node + 4) === 0) continue; // the format marker
    if (leaf.readUInt16LE(node + 4) !== namedTree || leaf.readUInt32LE(node) !== treeBytes) {
      throw new PageError('the main tree has a record that is not a bucket');
    }
    // The binding ends names with a zero byte.
    const name = leaf.toString('latin1', node + nodeHeadBytes, value - 1);
    buckets.push({ name, tree: readTree(leaf, value), rootAt: value + treeRootOffset });
  }
  return buckets;
}

/** Where a node of a page begins. */
export function nodeOf(page: Buffer, at: number): number {
  return headBytes + page.readUInt16LE(headBytes + 2 * at);
}

/** The space that a node takes in its leaf. */
export function leafNodeBytes(leaf: Buffer, node: number): number {
  const valueBytes = readUint16(leaf, node + 4) & longValue ? longReferenceBytes : readUint32(leaf, node);
  const nodeBytes = nodeHeadBytes + readUint16(leaf, node + 6) + valueBytes;
  // A node is padded to an even size, and its offset takes two bytes.
  return nodeBytes + (nodeBytes & 1) + 2;
}
