// Validates a store file in the packer's layout, page by page as it arrives, so that LMDB can safely open it. Passes the records
// to a visitor in order.

import { compareBytes } from '@quorate/base';
import { crc32c } from '@quorate/host';
import { maxKeyBytes } from '../backend/limits.ts';
import {
  checksumBytes,
  databaseName,
  decodeMarker,
  hasValidChecksum,
  markerKey,
  mismatchText,
  type StoreFormat,
} from '../backend/store-format.ts';
import { type BucketName, bucketNames } from '../backend/types.ts';
import { PieceJoiner, recordKind } from '../backend/value-pieces.ts';
import { PageError } from './errors.ts';
import {
  branchPage,
  headBytes,
  leafPage,
  longPage,
  longReferenceBytes,
  longValue,
  longValuePages,
  type Meta,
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
} from './format.ts';
import { maxDepth } from './limits.ts';

/**
 * A record: the key is `page[keyStart, keyEnd)`, the value `bytes[valueStart, valueEnd)`. Valid during the call.
 * @throws Error if the record is invalid for this bucket
 */
export type RecordVisitor = (
  bucket: BucketName,
  page: Buffer,
  keyStart: number,
  keyEnd: number,
  bytes: Buffer,
  valueStart: number,
  valueEnd: number,
) => void;

/** A complete subtree whose parent page has not arrived yet. */
interface Subtree {
  readonly root: number;
  readonly depth: number;
  readonly firstKey: Buffer;
  readonly lastKey: Buffer;
}

interface Bucket {
  readonly name: BucketName;
  readonly tree: Tree;
}

/** A leaf whose long values are still arriving. */
interface WaitingLeaf {
  readonly page: Buffer;
  readonly nodes: number;
  /** The node whose value is arriving. */
  at: number;
  readonly valueBytes: number;
  /** The bytes of the value that have arrived. */
  filled: number;
  /** The pages of the value that have not arrived yet. */
  pages: number;
}

const noKey: Buffer = Buffer.alloc(0);

export interface CheckerOptions {
  /** The file's name in error messages. */
  readonly name?: string;
  /** If given, a revision with a wrong checksum or a missing piece is reported here and skipped, and is no error. */
  readonly onMismatch?: ((text: string) => void) | undefined;
}

export class PageChecker {
  /** Known from the third page on. */
  format: StoreFormat = 1;
  readonly #options: CheckerOptions;
  #visit: RecordVisitor;
  readonly #joiner = new PieceJoiner((text) => this.#mismatch('key', text));
  /** Number of the next page. */
  #next = 0;
  #first: Buffer | undefined;
  #meta: Meta | undefined;
  #buckets: Bucket[] = [];
  #bucket = -1;
  /** The subtrees of the current bucket. */
  #subtrees: Subtree[] = [];
  #endPage = 0;
  #records = 0;
  #branches = 0;
  #leaves = 0;
  #waiting: WaitingLeaf | undefined;
  /** Collects a long value that spans pieces. */
  #longValue: Buffer = noKey;
  #lastKey: Buffer = noKey;
  /** The offsets of the nodes of the latest leaf. The array is long enough for any page. */
  #starts = new Int32Array(0);

  constructor(visit: RecordVisitor, options: CheckerOptions = {}) {
    this.#visit = visit;
    this.#options = options;
  }

  /** Size of the file; undefined before its first page has come. */
  get sizeBytes(): number | undefined {
    return this.#meta === undefined ? undefined : (this.#meta.lastPage + 1) * this.#meta.pageBytes;
  }

  /** Takes whole pages. @throws PageError, and the visitor's errors; after an error, pass no more pages */
  take(pages: Buffer): void {
    let at = 0;
    while (at < pages.length) {
      const pageBytes = this.#pageBytes(pages, at);
      if (at + pageBytes > pages.length) throw new PageError(`page ${this.#next} is truncated`);
      if (this.#waiting === undefined) {
        this.#page(pages.subarray(at, at + pageBytes));
        at += pageBytes;
      } else at += pageBytes * this.#longPages(this.#waiting, pages, at, pageBytes);
      this.#next++;
    }
  }

  /** Call after the last page. @throws PageError if the file is incomplete */
  finish(): void {
    if (this.#meta === undefined || this.#next !== this.#meta.lastPage + 1) {
      throw new PageError(`the file ends before page ${this.#next}`);
    }
  }

  #pageBytes(pages: Buffer, at: number): number {
    if (this.#meta !== undefined) return this.#meta.pageBytes;
    // Either meta page gives the page size.
    const meta = readMeta(pages.subarray(at));
    if (meta === undefined) throw new PageError('the file is not an LMDB version 2 file');
    return meta.pageBytes;
  }

  #page(page: Buffer): void {
    const number = this.#next;
    if (number < 2) {
      this.#metaPage(page);
      return;
    }
    const meta = this.#meta as Meta;
    if (number > meta.lastPage) throw new PageError('trailing data after the last page');
    if (readCount(page, 0) !== number || !(readCount(page, 8) <= meta.transaction)) {
      throw new PageError(`page ${number} has page ID ${readCount(page, 0)}`);
    }
    const kind = page.readUInt16LE(18);
    if (number === 2) this.#mainLeaf(page, kind);
    else if (kind === leafPage) this.#leaf(page);
    else if (kind === branchPage) this.#branch(page);
    else throw new PageError(`page ${number} has unexpected type ${kind}`);
    this.#nextBucket(number + 1);
  }

  /** Both meta pages are needed to determine the size of the file. */
  #metaPage(page: Buffer): void {
    const meta = readMeta(page);
    if (meta === undefined || readCount(page, 0) !== this.#next) {
      throw new PageError(`page ${this.#next} is not a meta page`);
    }
    if (this.#next === 0) {
      this.#first = Buffer.from(page);
      return;
    }
    const other = readMeta(this.#first as Buffer) as Meta;
    const newest = other.transaction > meta.transaction ? other : meta;
    if (other.pageBytes !== meta.pageBytes || newest.main.root !== 2 || newest.main.depth !== 1) {
      throw new PageError('its meta pages do not name a main tree of one leaf');
    }
    if (!Number.isSafeInteger(newest.lastPage) || newest.lastPage < 2 || !(newest.transaction > 0)) {
      throw new PageError(`its last page is ${newest.lastPage}`);
    }
    this.#meta = newest;
    this.#starts = new Int32Array(newest.pageBytes / 2);
  }

  #mainLeaf(page: Buffer, kind: number): void {
    if (kind !== leafPage) throw new PageError('the main tree is not a leaf');
    const nodes = this.#nodes(page);
    const { lastPage, main } = this.#meta as Meta;
    if (main.records !== nodes) throw new PageError(`the main tree counts ${main.records} buckets`);
    let next = 3;
    for (let at = 0; at < nodes; at++) {
      const node = this.#leafNode(page, at);
      const key = node + nodeHeadBytes;
      const value = key + page.readUInt16LE(node + 6);
      if (at === 0 && page.readUInt16LE(node + 4) === 0 && markerKey.equals(page.subarray(key, value))) {
        this.#marker(page.subarray(value, value + page.readUInt32LE(node)));
        continue;
      }
      if (page.readUInt16LE(node + 4) !== namedTree || page.readUInt32LE(node) !== treeBytes) {
        throw new PageError('the main tree has a record that is not a bucket');
      }
      // The binding ends names with a zero byte.
      const stored = page.toString('latin1', key, value - 1);
      const name = bucketNames.find((bucket) => databaseName(bucket, this.format) === stored);
      const before = this.#buckets.at(-1);
      if (page[value - 1] !== 0 || name === undefined || (before !== undefined && before.name >= name)) {
        throw new PageError(`there is no bucket ${JSON.stringify(stored)}`);
      }
      const tree = readTree(page, value);
      const pages = pagesOf(tree);
      const isWhole =
        tree.flags === 0 &&
        (tree.depth === 0
          ? pages === 0 && tree.records === 0 && tree.root === -1
          : pages > 0 &&
            tree.depth <= maxDepth &&
            tree.root === (tree.depth === 1 ? next : next + pages - 1));
      if (!isWhole || !(next + pages <= lastPage + 1)) {
        throw new PageError(`bucket ${name} is at an unexpected position`);
      }
      next += pages;
      this.#buckets.push({ name, tree });
    }
    if (next !== lastPage + 1) throw new PageError(`the buckets end before page ${next}`);
    this.#endPage = 3;
  }

  /** From here on records are verified, and the visitor sees them joined and without their checksums. */
  #marker(value: Buffer): void {
    this.format = decodeMarker(value, this.#options.name ?? 'the received store');
    if (this.format === 1) throw new PageError('the format marker is invalid');
    const visit = this.#visit;
    const joiner = this.#joiner;
    this.#visit = (bucket, page, keyStart, keyEnd, bytes, start, storedEnd) => {
      const kind = recordKind(bucket, keyEnd - keyStart);
      const isPiece = kind === 'piece';
      const end = storedEnd - checksumBytes;
      if (!isPiece) joiner.end();
      if (!hasValidChecksum(crc32c(page, 0, keyStart, keyEnd), bytes, start, storedEnd, kind)) {
        if (isPiece) joiner.skip(page, keyStart, keyEnd);
        this.#mismatch(bucket, mismatchText(bucket, page.subarray(keyStart, keyEnd)));
      } else if (!isPiece) visit(bucket, page, keyStart, keyEnd, bytes, start, end);
      else if (joiner.add(page, keyStart, keyEnd, bytes, start, end))
        visit(bucket, joiner.key, 0, joiner.key.length, joiner.value, 0, joiner.value.length);
    };
  }

  #mismatch(bucket: BucketName, text: string): void {
    const { onMismatch } = this.#options;
    if (onMismatch === undefined || bucket !== 'key') throw new PageError(text);
    onMismatch(text);
  }

  /** Moves to the next non-empty bucket if the current one ends before page `number`. */
  #nextBucket(number: number): void {
    while (number === this.#endPage && this.#waiting === undefined) {
      if (this.#bucket >= 0) this.#closeBucket();
      this.#bucket++;
      const bucket = this.#buckets[this.#bucket];
      if (bucket === undefined) {
        this.#endPage = Number.POSITIVE_INFINITY;
        return;
      }
      this.#endPage = number + pagesOf(bucket.tree);
      this.#lastKey = noKey;
    }
  }

  #closeBucket(): void {
    this.#joiner.end();
    const { name, tree } = this.#buckets[this.#bucket] as Bucket;
    const [root] = this.#subtrees;
    const isWhole =
      tree.depth === 0
        ? root === undefined
        : this.#subtrees.length === 1 && root?.root === tree.root && root.depth === tree.depth;
    if (
      !isWhole ||
      this.#records !== tree.records ||
      this.#branches !== tree.branchPages ||
      this.#leaves !== tree.leafPages
    ) {
      throw new PageError(`bucket ${name} is not a tree of ${tree.records} records`);
    }
    this.#subtrees = [];
    this.#records = 0;
    this.#branches = 0;
    this.#leaves = 0;
  }

  #leaf(page: Buffer): void {
    const nodes = this.#nodes(page);
    this.#leaves++;
    this.#records += nodes;
    this.#checkNodes(page, nodes);
    this.#visitNodes(page, nodes, 0);
  }

  /**
   * Checks that the nodes lie within the page, and that their keys ascend and follow those of the previous leaf. Records the
   * nodes' offsets in `#starts`. Checking the order of revisions is left to the visitor.
   */
  #checkNodes(page: Buffer, nodes: number): void {
    const areRevisions = this.#buckets[this.#bucket]?.name === 'key';
    const starts = this.#starts;
    let lastStart = 0;
    let lastEnd = 0;
    for (let at = 0; at < nodes; at++) {
      const node = this.#leafNode(page, at);
      starts[at] = node;
      const start = node + nodeHeadBytes;
      const end = start + readUint16(page, node + 6);
      const ascends =
        at === 0
          ? isBelow(this.#lastKey, 0, this.#lastKey.length, page, start, end)
          : areRevisions || isBelow(page, lastStart, lastEnd, page, start, end);
      if (!ascends || end === start || end - start > maxKeyBytes) {
        throw new PageError(`the keys of page ${this.#next} are not in order`);
      }
      lastStart = start;
      lastEnd = end;
    }
    const firstNode = starts[0] as number;
    const firstKey = copyOf(
      page,
      firstNode + nodeHeadBytes,
      firstNode + nodeHeadBytes + readUint16(page, firstNode + 6),
    );
    this.#lastKey = copyOf(page, lastStart, lastEnd);
    this.#subtrees.push({ root: this.#next, depth: 1, firstKey, lastKey: this.#lastKey });
  }

  /** Visits the records of a checked leaf from node `from` on, until one whose value has not arrived. */
  #visitNodes(page: Buffer, nodes: number, from: number): void {
    const { name } = this.#buckets[this.#bucket] as Bucket;
    const starts = this.#starts;
    const visit = this.#visit;
    for (let at = from; at < nodes; at++) {
      const node = starts[at] as number;
      const key = node + nodeHeadBytes;
      const value = key + readUint16(page, node + 6);
      const size = readUint32(page, node);
      if (readUint16(page, node + 4) === 0) {
        visit(name, page, key, value, page, value, value + size);
        continue;
      }
      const pages = longValuePages(size, (this.#meta as Meta).pageBytes);
      // The pages of long values follow the leaf, in the order of the nodes.
      const begins = readCount(page, value);
      if (begins !== this.#next + 1 || begins + pages > this.#endPage) {
        throw new PageError(`a value of page ${readCount(page, 0)} is at an unexpected position`);
      }
      this.#waiting = {
        page: from === 0 ? Buffer.from(page) : page,
        nodes,
        at,
        valueBytes: size,
        filled: 0,
        pages,
      };
      return;
    }
  }

  /** Consumes the pages of a long value from `pages`, starting at `at`. @returns their number */
  #longPages(waiting: WaitingLeaf, pages: Buffer, at: number, pageBytes: number): number {
    const { valueBytes } = waiting;
    const count = Math.min(waiting.pages, Math.floor((pages.length - at) / pageBytes));
    const isFirst = waiting.filled === 0;
    if (
      isFirst &&
      (readCount(pages, at) !== this.#next ||
        readUint16(pages, at + 18) !== longPage ||
        readUint32(pages, at + 20) !== waiting.pages)
    ) {
      throw new PageError(`page ${this.#next} is not an overflow page`);
    }
    const start = isFirst ? at + headBytes : at;
    waiting.pages -= count;
    this.#next += count - 1;
    if (isFirst && waiting.pages === 0) this.#visitLong(waiting, pages, start);
    else {
      if (valueBytes > this.#longValue.length) this.#longValue = Buffer.allocUnsafeSlow(valueBytes);
      const end = Math.min(at + count * pageBytes, start + valueBytes - waiting.filled);
      waiting.filled += pages.copy(this.#longValue, waiting.filled, start, end);
      if (waiting.pages === 0) this.#visitLong(waiting, this.#longValue, 0);
    }
    return count;
  }

  /** Hands over the record whose value is now complete, and continues with its leaf. */
  #visitLong({ page, nodes, at, valueBytes }: WaitingLeaf, bytes: Buffer, start: number): void {
    this.#waiting = undefined;
    const { name } = this.#buckets[this.#bucket] as Bucket;
    const node = this.#starts[at] as number;
    const key = node + nodeHeadBytes;
    this.#visit(name, page, key, key + readUint16(page, node + 6), bytes, start, start + valueBytes);
    this.#visitNodes(page, nodes, at + 1);
    this.#nextBucket(this.#next + 1);
  }

  /** Checks a branch page, whose children are the most recent subtrees. */
  #branch(page: Buffer): void {
    const nodes = this.#nodes(page);
    const number = this.#next;
    this.#branches++;
    const first = this.#subtrees.length - nodes;
    const depth = (this.#subtrees[first]?.depth ?? 0) + 1;
    if (first < 0 || depth === 1 || depth > maxDepth)
      throw new PageError(`page ${number} has ${nodes} children`);
    for (let at = 0; at < nodes; at++) {
      const node = this.#node(page, at);
      const key = node + nodeHeadBytes;
      const keyEnd = key + page.readUInt16LE(node + 6);
      const child = readChild(page, node);
      const subtree = this.#subtrees[first + at] as Subtree;
      if (keyEnd > page.length || child !== subtree.root || subtree.depth !== depth - 1) {
        throw new PageError(`child ${at} of page ${number} is not the expected page`);
      }
      if (at === 0) continue; // the first child holds all keys below the second, whatever its own key is
      const separator = page.subarray(key, keyEnd);
      const before = this.#subtrees[first + at - 1] as Subtree;
      if (compareBytes(before.lastKey, separator) >= 0 || compareBytes(separator, subtree.firstKey) > 0) {
        throw new PageError(`child ${at} of page ${number} has keys outside its range`);
      }
    }
    const firstKey = (this.#subtrees[first] as Subtree).firstKey;
    const lastKey = (this.#subtrees[this.#subtrees.length - 1] as Subtree).lastKey;
    this.#subtrees.length = first;
    this.#subtrees.push({ root: number, depth, firstKey, lastKey });
  }

  /** The number of nodes in a page. Checks that their offsets lie within the page. */
  #nodes(page: Buffer): number {
    const lower = page.readUInt16LE(20);
    const upper = page.readUInt16LE(22);
    if (lower < 2 || (lower & 1) !== 0 || lower > upper || upper > page.length - headBytes) {
      throw new PageError(`page ${this.#next} has invalid free space bounds from ${lower} to ${upper}`);
    }
    return lower >> 1;
  }

  /** The offset of a node. Checks that its header lies within the page. */
  #node(page: Buffer, at: number): number {
    const offset = readUint16(page, headBytes + 2 * at);
    const node = headBytes + offset;
    if (offset < readUint16(page, 22) || (offset & 1) !== 0 || node + nodeHeadBytes > page.length) {
      throw new PageError(`node ${at} of page ${this.#next} is out of bounds`);
    }
    return node;
  }

  /** The offset of a leaf's node. Checks that the whole node lies within the page. */
  #leafNode(page: Buffer, at: number): number {
    const node = this.#node(page, at);
    const flags = readUint16(page, node + 4);
    if (flags !== 0 && flags !== (this.#next === 2 ? namedTree : longValue)) {
      throw new PageError(`node ${at} of page ${this.#next} has unexpected type ${flags}`);
    }
    const size = flags === longValue ? longReferenceBytes : readUint32(page, node);
    if (node + nodeHeadBytes + readUint16(page, node + 6) + size > page.length) {
      throw new PageError(`node ${at} of page ${this.#next} is truncated`);
    }
    return node;
  }
}

/** Whether `bytes[start, end)` comes before `other[otherStart, otherEnd)`. */
function isBelow(
  bytes: Buffer,
  start: number,
  end: number,
  other: Buffer,
  otherStart: number,
  otherEnd: number,
): boolean {
  const common = Math.min(end - start, otherEnd - otherStart);
  for (let at = 0; at < common; at++) {
    const difference = (bytes[start + at] as number) - (other[otherStart + at] as number);
    if (difference !== 0) return difference < 0;
  }
  return end - start < otherEnd - otherStart;
}

/** Keys are short, so a loop is faster than a native copy. */
function copyOf(page: Buffer, start: number, end: number): Buffer {
  const copy = Buffer.allocUnsafe(end - start);
  for (let at = start; at < end; at++) copy[at - start] = page[at] as number;
  return copy;
}
