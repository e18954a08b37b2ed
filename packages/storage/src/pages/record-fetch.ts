// Brings the pages of some revisions into the page cache, by walking the tree with plain file reads. It returns no data and pins
// no state, so a page that is damaged or has been reused only costs time.
// A fetch yields while the disk works, so that other fetches can start their reads.
import { readSync } from 'node:fs';
import type { Steps } from '@quorate/base';
import { isInPageCache, startReading } from '@quorate/host';
import { readUint64 } from '../backend/revision-key.ts';
import type { FetchRequest } from '../backend/types.ts';
import { PageError } from './errors.ts';
import {
  branchPage,
  headBytes,
  leafPage,
  longValue,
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

let discarded: Buffer | undefined;

export interface RecordFetchOptions {
  /** LMDB's name of the bucket `key`. */
  readonly database: string;
  /** Whether the neighbours of a missing page are worth reading too. */
  readonly readsAround: boolean;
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
        ? lowerBound(page, 1, nodes, main, sub + 1) - 1
        : lowerBound(page, 0, nodes, main, sub);
    for (; at < nodes && this.#recordsLeft > 0 && this.#bytesLeft > 0; at++) {
      const node = nodeOf(page, at);
      if (kind === branchPage) yield* this.#visit(readChild(page, node), depth + 1, main, sub);
      else yield* this.#record(page, node);
    }
  }

  *#record(leaf: Buffer, node: number): Steps {
    const valueBytes = readUint32(leaf, node);
    this.#recordsLeft--;
    this.#bytesLeft -= valueBytes;
    if (readUint16(leaf, node + 4) !== longValue) return;
    const start = readCount(leaf, node + nodeHeadBytes + readUint16(leaf, node + 6)) * this.#meta.pageBytes;
    const end = start + headBytes + valueBytes;
    discarded ??= Buffer.allocUnsafeSlow(fetchAroundBytes);
    for (let at = start; at < end; at += discarded.length)
      yield* this.#read(discarded.subarray(0, end - at), at);
  }

  *#page(number: number, depth: number): Steps<Buffer> {
    const { pageBytes, transaction } = this.#meta;
    this.#path[depth] ??= Buffer.alloc(pageBytes);
    const page = this.#path[depth];
    if (readCount(page, 0) !== number) yield* this.#read(page, number * pageBytes);
    if (readCount(page, 0) === number && readCount(page, 8) <= transaction) return page;
    throw new PageError(`page ${number} has been reused`);
  }

  *#read(target: Buffer, position: number): Steps {
    const file = this.#file;
    const end = position + target.length;
    const isCached = isInPageCache(file, end - 1);
    if (isCached !== true) {
      const unit = this.#options.readsAround ? fetchAroundBytes : 1;
      const start = position - (position % unit);
      startReading(file, start, Math.ceil((end - start) / unit) * unit);
    }
    if (isCached === false) {
      this.hasMissed = true;
      yield;
    }
    const startedMs = performance.now();
    if (readSync(file, target, 0, target.length, position) < target.length)
      throw new PageError('the file is truncated');
    if (isCached === undefined && performance.now() - startedMs >= uncachedReadMs) yield;
  }
}

/** The first node from `low` on whose revision is not below the given one, or `high`. */
function lowerBound(page: Buffer, low: number, high: number, main: number, sub: number): number {
  if (low >= high) return high;
  const middle = (low + high) >> 1;
  const key = nodeOf(page, middle) + nodeHeadBytes;
  const isBelow = (readUint64(page, key) - main || readUint64(page, key + SUB_OFFSET) - sub) < 0;
  return isBelow ? lowerBound(page, middle + 1, high, main, sub) : lowerBound(page, low, middle, main, sub);
}
