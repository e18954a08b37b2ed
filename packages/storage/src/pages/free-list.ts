// Checks LMDB's list of free pages. It holds no data, but LMDB crashes on a malformed list, and overwrites data if the
// list names a page that is in use. A record is a count and that many 64-bit entries: a page number, zero for an empty
// slot, or the negated length of a run, followed by the run's first page.
import { PageError } from './errors.ts';
import {
  branchPage,
  headBytes,
  INTEGER_KEY,
  leafPage,
  longPage,
  longValue,
  longValuePages,
  type Meta,
  nodeHeadBytes,
  readChild,
  readCount,
  readFreeTree,
  readMeta,
} from './format.ts';
import { maxDepth } from './limits.ts';
import { nodeOf } from './packer.ts';
import { readAt } from './read-at.ts';

/** What a page of the file is used for; 0 if for nothing. */
export const DATA_PAGE = 1;
const LIST_PAGE = 2;

const ENTRY_BYTES = 8;
/** The bits of a tree's flags that select its key order and layout. */
const LAYOUT_FLAGS = 0x7e;

/**
 * A page is both part of a tree and listed as free. Either may be wrong: a damaged pointer can lead to an outdated copy
 * of its page, whose records have valid checksums.
 */
export class FreePageInUseError extends PageError {}

export class FreeListChecker {
  readonly #file: number;
  readonly #meta: Meta;
  readonly #used: Uint8Array;
  readonly #records: Buffer[] = [];
  /** The key of the last record, which is the transaction that freed its pages. */
  #freedBy = 0;

  /** @param used has an element for each page of the file: DATA_PAGE if it holds data */
  constructor(file: number, meta: Meta, used: Uint8Array) {
    this.#file = file;
    this.#meta = meta;
    this.#used = used;
  }

  /** @returns how many pages the list names @throws PageError, or RangeError for an offset outside its page */
  check(): number {
    const { transaction, lastPage } = this.#meta;
    this.#readRecords();
    const freePages = this.#records.reduce((sum, record) => sum + this.#countFree(record), 0);
    // Free pages at the end may never have been written.
    if (
      !(lastPage >= this.#used.findLastIndex((use) => use !== 0) && lastPage < this.#used.length + freePages)
    ) {
      throw new PageError(`page ${lastPage} is not the last one`);
    }
    // Commits alternate between the meta pages. Only a fresh copy has no earlier commit.
    const earlier = readMeta(this.#read((transaction + 1) % 2, 1))?.transaction;
    if (earlier !== 0 && earlier !== transaction - 1) {
      throw new PageError(`the meta pages have transactions ${earlier} and ${transaction}`);
    }
    return freePages;
  }

  /**
   * Call either this method or `check`, because both mark the list's own pages as used.
   * @returns 1 for each free page of the file
   * @throws as `check` does
   */
  freePages(): Uint8Array {
    this.#readRecords();
    const free = new Uint8Array(this.#used.length);
    for (const record of this.#records) this.#countFree(record, free);
    return free;
  }

  #readRecords(): void {
    const { transaction, main } = this.#meta;
    // LMDB finds the meta page of a transaction by its parity.
    const page = this.#read(transaction % 2, 1);
    const tree = readFreeTree(page);
    const isValid =
      readMeta(page)?.transaction === transaction &&
      main.flags === 0 &&
      (tree.flags & LAYOUT_FLAGS) === INTEGER_KEY &&
      tree.depth <= maxDepth;
    if (!isValid) throw new PageError('the newest meta page is invalid');
    if (tree.root !== -1) this.#walk(tree.root, tree.depth);
    if (this.#records.length !== tree.records) throw new PageError('free page records are missing');
  }

  #read(first: number, pages: number): Buffer {
    const { pageBytes } = this.#meta;
    if (!(first >= 0 && first + pages <= this.#used.length))
      throw new PageError(`the file is truncated before page ${first}`);
    if (this.#used.subarray(first, first + pages).some((use) => use !== 0))
      throw new PageError(`page ${first} is used twice`);
    this.#used.fill(LIST_PAGE, first, first + pages);
    const bytes = Buffer.alloc(pages * pageBytes);
    readAt(this.#file, bytes, 0, bytes.length, first * pageBytes);
    return bytes;
  }

  #readKind(first: number, pages: number, kind: number): Buffer {
    const page = this.#read(first, pages);
    if (
      readCount(page, 0) === first &&
      readCount(page, 8) <= this.#meta.transaction &&
      page.readUInt16LE(18) === kind
    )
      return page;
    throw new PageError(`page ${first} has an invalid header`);
  }

  #walk(number: number, depth: number): void {
    const page = this.#readKind(number, 1, depth > 1 ? branchPage : leafPage);
    const lower = page.readUInt16LE(20);
    const upper = page.readUInt16LE(22);
    if (lower < 2 || lower % 2 !== 0 || lower > upper)
      throw new PageError(`page ${number} has invalid bounds`);
    for (let at = 0; at < lower / 2; at++) {
      const node = nodeOf(page, at);
      if (node < headBytes + upper) throw new PageError(`node ${at} of page ${number} is out of bounds`);
      if (depth > 1) this.#walk(readChild(page, node), depth - 1);
      else this.#records.push(this.#valueOf(page, node));
    }
  }

  #valueOf(page: Buffer, node: number): Buffer {
    const size = page.readUInt32LE(node);
    const flags = page.readUInt16LE(node + 4);
    const start = node + nodeHeadBytes + ENTRY_BYTES;
    const freedBy = readCount(page, node + nodeHeadBytes);
    const isInOrder = freedBy > this.#freedBy && freedBy <= this.#meta.transaction;
    this.#freedBy = freedBy;
    if (page.readUInt16LE(node + 6) === ENTRY_BYTES && isInOrder && size % ENTRY_BYTES === 0) {
      if (flags === 0 && start + size <= page.length) return page.subarray(start, start + size);
      if (flags === longValue) {
        const pages = longValuePages(size, this.#meta.pageBytes);
        return this.#readKind(readCount(page, start), pages, longPage).subarray(headBytes, headBytes + size);
      }
    }
    throw new PageError(`page ${readCount(page, 0)} has an invalid record`);
  }

  #countFree(record: Buffer, free?: Uint8Array): number {
    const entryAt = (at: number): number => Number(record.readBigInt64LE(at * ENTRY_BYTES));
    const entries = Number(record.readBigUInt64LE(0));
    let freePages = 0;
    for (let at = 1; at <= entries; at++) {
      const entry = entryAt(at);
      if (entry === 0) continue;
      const first = entry < 0 ? entryAt(++at) : entry;
      const end = first + (entry < 0 ? -entry : 1);
      if (first < 2 || end > this.#meta.lastPage + 1) {
        throw new PageError(`free page ${first} is outside the file`);
      }
      const pages = this.#used.subarray(first, end);
      if (pages.includes(DATA_PAGE)) {
        throw new FreePageInUseError(
          `page ${first + pages.indexOf(DATA_PAGE)} holds data but is listed as free`,
        );
      }
      if (pages.includes(LIST_PAGE)) throw new PageError(`page ${first} is listed as free but is not`);
      free?.fill(1, first, end);
      freePages += end - first;
    }
    return freePages;
  }
}
