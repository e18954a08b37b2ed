// Reads a store out of LMDB's file as it was at one moment and lays its pages out anew, one behind the other: those in
// use and no others, every tree from left to right with its root last. The result is a data file that LMDB opens, and its
// records come in their order, so that whoever gets it can read them while it comes.
//
// The order: both meta pages, the one leaf of the main tree, then the tree of each bucket. In a tree a page comes after
// those below it; the long values of a leaf come right behind it.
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
/** Of the two bytes in the head of a page that hold nothing. */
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

/** A state that a reader holds: nothing in it changes meanwhile. */
export type PinnedState = Meta;

/**
 * The state that a reader holds who begins within `pin`: pages of that state are left alone as long as it is held.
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

/** A long value: its pages in the file that is read, and how many of them are out. */
interface Long {
  readonly from: number;
  readonly pages: number;
  /** What the value leaves free of its last page. */
  readonly unusedBytes: number;
  at: number;
}

interface Bucket {
  /** Of the LMDB database. */
  readonly name: string;
  readonly tree: Tree;
  /** Where the leaf of the main tree holds its root. */
  readonly rootAt: number;
}

interface PackerOptions {
  /** Gives memory of `pieceBytes` for a piece. */
  readonly makePiece?: (() => Buffer) | undefined;
  /** Is told which pages of the file hold data, and for a branch page or a leaf, which transaction wrote it. */
  readonly onUsed?: (first: number, pages: number, transaction?: number) => void;
  /** The pieces are only checked, and go nowhere, so their unused bytes need no clearing. */
  readonly isCheckOnly?: boolean;
}

export class PagePacker {
  /** Of the file that comes out. */
  readonly sizeBytes: number;
  /** The leaves that appending the records read so far to a new store would save. */
  slackPages = 0;
  /** What would be free in the last leaf of that store. */
  #mergedFreeBytes = 0;
  readonly #file: PageFile;
  readonly #pageBytes: number;
  readonly #buckets: readonly Bucket[];
  readonly #levels: Level[] = [];
  readonly #spare: Buffer[] = [];
  #bucket = 0;
  /** Number of the next page that comes out. */
  #next = frontPages;
  /** Number of the last branch page or leaf that came out. */
  #last = -1;
  readonly #makePiece: () => Buffer;
  /** Long values of the leaf that came out last: page number there, pages. */
  readonly #long: Long[] = [];
  /** Page to be visited, −1: none. */
  #visit = -1;
  #piece: Buffer;
  #filled: number;
  #ended = false;
  readonly #clears: boolean;
  readonly #onUsed: PackerOptions['onUsed'];

  /**
   * @param meta what to lay out; held by its reader until the end
   * @throws PageError when it is not laid out like a store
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

  /** The next bytes, in memory of their own; undefined at the end. @throws PageError, and what the file system says */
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

  /** Puts out one page, or goes one page down. */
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

  /** A branch page waits until its children are out; a leaf goes out. */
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

  /** What came out last is complete: it is entered in the page above it. */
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

  /** The page in `#target()` goes out. */
  #put(page: Buffer): void {
    this.#last = this.#next;
    writeCount(page, 0, this.#next);
    this.#next++;
    this.#filled += this.#pageBytes;
  }

  /** Where the page that goes out next is made. */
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

  /** Puts out as many pages of long values as are adjacent in the file and fit the piece, with one read. */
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
 * LMDB leaves removed records in the free space of a page, and Quorate 0.6 and earlier also left process memory there. Only what
 * both the head and the nodes call free is cleared, so that damage to either erases no record.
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

/** What a node takes of its leaf. */
export function leafNodeBytes(leaf: Buffer, node: number): number {
  const valueBytes = readUint16(leaf, node + 4) & longValue ? longReferenceBytes : readUint32(leaf, node);
  const nodeBytes = nodeHeadBytes + readUint16(leaf, node + 6) + valueBytes;
  // A node is padded to an even size, and its offset takes two bytes.
  return nodeBytes + (nodeBytes & 1) + 2;
}
