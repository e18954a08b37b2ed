// Brings the pages of some revisions into the page cache, by walking the tree with plain file reads. It returns no data and pins
// no state, so a page that is damaged or has been reused only costs time.
// A fetch yields while the disk works, so that other fetches can start their reads.
import { readSync } from 'node:fs';
import type { Steps } from '@quorate/base';
import { isInPageCache, startReading } from '@quorate/host';
import { readUint64 } from '../backend/revision-key.ts';
import { checksumBytes } from '../backend/store-format.ts';
import type { FetchRequest } from '../backend/types.ts';
import { isPieceKey, joinedLength, pieceHeaderBytes, pieceNumber } from '../backend/value-pieces.ts';
import { PageError } from './errors.ts';
import {
  branchPage,
  leafPage,
  longValue,
  longValuePages,
  type Meta,
  nodeHeadBytes,
  readChild,
  readCount,
  readUint16,
  readUint32,
} from './format.ts';
import { fetchAroundBytes, maxDepth, maxFetchRestarts, uncachedReadMs } from './limits.ts';
import { bucketsOf, nodeOf, readNewestMeta } from './packer.ts';

/** The offset of the sub revision in a revision key. */
const SUB_OFFSET = 9;

/** Added to the sub revision of each piece but the first, which sorts it between its revision and the next. */
const LATER_PIECE = 0.5;

let discarded: Buffer | undefined;

export interface RecordFetchOptions {
  /** LMDB's name of the bucket `key`. */
  readonly database: string;
  /** Whether the neighbours of a missing page are worth reading too. */
  readonly readsAround: boolean;
}

/** A part of the file. */
interface Extent {
  readonly start: number;
  end: number;
}

export class RecordFetch {
  /** Whether a page was certainly not cached. */
  hasMissed = false;
  readonly #file: number;
  readonly #options: RecordFetchOptions;
  #meta: Meta;
  /** The last page that was read at each depth, from the main tree's leaf down. */
  readonly #path: Buffer[] = [];
  #recordsLeft = 0;
  #bytesLeft = 0;
  /** The bytes of the current value that lie in pieces which have not been reached yet. */
  #pieceBytesLeft = 0;

  /** @throws PageError */
  constructor(file: number, options: RecordFetchOptions) {
    this.#file = file;
    this.#options = options;
    this.#meta = readNewestMeta(file);
  }

  /** @throws if the file is damaged */
  *steps({ revisions, run }: FetchRequest): Steps {
    let root: number | undefined;
    for (let at = 0, restarts = 0; at < revisions.length;) {
      this.#recordsLeft = run?.maxRecords ?? 1;
      this.#bytesLeft = run?.maxBytes ?? Number.POSITIVE_INFINITY;
      this.#pieceBytesLeft = 0;
      try {
        root ??= yield* this.#findRoot();
        if (root < 0) return;
        yield* this.#visit(root, 1, revisions[at] as number, revisions[at + 1] as number);
        at += 2;
      } catch (error) {
        if (++restarts > maxFetchRestarts) throw error;
        this.#meta = readNewestMeta(this.#file);
        this.#path.length = 0;
        root = undefined;
      }
    }
  }

  *#findRoot(): Steps<number> {
    const buckets = bucketsOf(yield* this.#page(this.#meta.main.root, 0));
    return buckets.find(({ name }) => name === this.#options.database)?.tree.root ?? -1;
  }

  /** Reads the records of a subtree from a revision on, while any are wanted. */
  *#visit(number: number, depth: number, main: number, sub: number): Steps {
    const page = yield* this.#page(number, depth);
    const kind = readUint16(page, 18);
    const nodes = readUint16(page, 20) >> 1;
    if ((kind !== branchPage && kind !== leafPage) || nodes === 0 || depth > maxDepth)
      throw new PageError(`page ${number} is not part of a tree`);
    // The first key of a branch is empty.
    let at =
      kind === branchPage
        ? lowerBound(page, 1, nodes, main, sub + LATER_PIECE) - 1
        : lowerBound(page, 0, nodes, main, sub);
    const overflow: Extent[] = [];
    for (; at < nodes && this.#wantsMore; at++) {
      const node = nodeOf(page, at);
      if (kind === branchPage) yield* this.#visit(readChild(page, node), depth + 1, main, sub);
      else this.#record(page, node, overflow);
    }
    if (overflow.length === 0) return;
    discarded ??= Buffer.allocUnsafeSlow(fetchAroundBytes);
    yield* this.#read(overflow, discarded);
  }

  get #wantsMore(): boolean {
    return this.#pieceBytesLeft > 0 || (this.#recordsLeft > 0 && this.#bytesLeft > 0);
  }

  /** Counts a record, and adds its overflow pages to `overflow`. */
  #record(leaf: Buffer, node: number, overflow: Extent[]): void {
    const storedBytes = readUint32(leaf, node);
    const keyBytes = readUint16(leaf, node + 6);
    const value = node + nodeHeadBytes + keyBytes;
    if (!isLaterPiece(leaf, node)) {
      this.#recordsLeft--;
      this.#pieceBytesLeft = isPieceKey(keyBytes) ? joinedLength(leaf, value) + pieceHeaderBytes : 0;
    }
    this.#bytesLeft -= storedBytes;
    this.#pieceBytesLeft -= storedBytes - checksumBytes;
    if (readUint16(leaf, node + 4) !== longValue) return;
    const { pageBytes } = this.#meta;
    const start = readCount(leaf, value) * pageBytes;
    const end = start + longValuePages(storedBytes, pageBytes) * pageBytes;
    const last = overflow.at(-1);
    if (last?.end === start) last.end = end;
    else overflow.push({ start, end });
  }

  *#page(number: number, depth: number): Steps<Buffer> {
    const { pageBytes, transaction } = this.#meta;
    this.#path[depth] ??= Buffer.alloc(pageBytes);
    const page = this.#path[depth];
    if (readCount(page, 0) !== number)
      yield* this.#read([{ start: number * pageBytes, end: (number + 1) * pageBytes }], page);
    if (readCount(page, 0) === number && readCount(page, 8) <= transaction) return page;
    throw new PageError(`page ${number} has been reused`);
  }

  /** Starts all reads before it waits for any, because the pieces of a value may lie anywhere. `target` gets the last bytes. */
  *#read(extents: readonly Extent[], target: Buffer): Steps {
    const file = this.#file;
    const unit = this.#options.readsAround ? fetchAroundBytes : 1;
    const cached = extents.map(({ start, end }) => {
      const isCached =
        isInPageCache(file, end - 1) && (end - start === this.#meta.pageBytes || isInPageCache(file, start));
      const from = start - (start % unit);
      if (isCached !== true) startReading(file, from, Math.ceil((end - from) / unit) * unit);
      return isCached;
    });
    if (cached.includes(false)) {
      this.hasMissed = true;
      yield;
    }
    for (const { start, end } of extents) {
      for (let at = start; at < end; at += target.length) {
        const length = Math.min(target.length, end - at);
        const startedMs = performance.now();
        if (readSync(file, target, 0, length, at) < length) throw new PageError('the file is truncated');
        if (cached.includes(undefined) && performance.now() - startedMs >= uncachedReadMs) yield;
      }
    }
  }
}

function isLaterPiece(page: Buffer, node: number): boolean {
  const keyBytes = readUint16(page, node + 6);
  return isPieceKey(keyBytes) && pieceNumber(page, node + nodeHeadBytes + keyBytes) > 0;
}

/** The first node from `low` on whose revision is not below the given one, or `high`. */
function lowerBound(page: Buffer, low: number, high: number, main: number, sub: number): number {
  if (low >= high) return high;
  const middle = (low + high) >> 1;
  const node = nodeOf(page, middle);
  const key = node + nodeHeadBytes;
  const ownSub = readUint64(page, key + SUB_OFFSET) + (isLaterPiece(page, node) ? LATER_PIECE : 0);
  const isBelow = (readUint64(page, key) - main || ownSub - sub) < 0;
  return isBelow ? lowerBound(page, middle + 1, high, main, sub) : lowerBound(page, low, middle, main, sub);
}
