// Reads the pages of one committed state with plain file reads, and checks that each belongs to it.

import { PageError } from './errors.ts';
import { ExtentLoader } from './extent-loader.ts';
import { longPage, type Meta, readCount, readUint16 } from './format.ts';
import { pagesAhead } from './limits.ts';
import { readAt } from './read-at.ts';

export class PageFile {
  readonly #file: number;
  readonly #pageBytes: number;
  readonly #transaction: number;
  /** Pages `from` to `to` (excluded), read ahead. */
  readonly #ahead: { readonly pages: Buffer; from: number; to: number };
  #nextInOrder = -1;
  readonly #meta: Meta;
  #extents: ExtentLoader | undefined;

  constructor(file: number, meta: Meta) {
    const { pageBytes, transaction } = meta;
    this.#meta = meta;
    this.#file = file;
    this.#pageBytes = pageBytes;
    this.#transaction = transaction;
    this.#ahead = { pages: Buffer.allocUnsafeSlow(pagesAhead * pageBytes), from: 0, to: 0 };
  }

  /** Announces that this many pages are about to be read. */
  expect(pages: number): void {
    this.#extents = ExtentLoader.forPass(this.#file, this.#meta, pages);
  }

  /** Reads a branch page or a leaf. @throws PageError */
  read(number: number, page: Buffer): void {
    this.fillReadingAhead(number, page);
    if (readCount(page, 0) !== number)
      throw new PageError(`page ${number} has page ID ${readCount(page, 0)}`);
    if (!(readCount(page, 8) <= this.#transaction)) {
      throw new PageError(`page ${number} is newer than the last commit`);
    }
  }

  /** Reads the start of an overflow value, including its page header. @throws PageError */
  readLong(number: number, target: Buffer): void {
    this.fillReadingAhead(number, target);
    this.checkLong(number, target, 0);
  }

  /** Checks the header of an overflow page that was read to `bytes[at]`. @throws PageError */
  checkLong(number: number, bytes: Buffer, at: number): void {
    const isCommitted = readCount(bytes, at + 8) <= this.#transaction;
    if (readUint16(bytes, at + 18) !== longPage || readCount(bytes, at) !== number || !isCommitted) {
      throw new PageError(`page ${number} is not an overflow page`);
    }
  }

  /** Reads from the start of a page on, without checking the contents. Consecutive small reads share one system call. */
  fillReadingAhead(number: number, target: Buffer): void {
    const pageBytes = this.#pageBytes;
    const ahead = this.#ahead;
    const end = number + Math.ceil(target.length / pageBytes);
    const isConsecutive = number === this.#nextInOrder && 2 * (end - number) <= pagesAhead;
    this.#nextInOrder = end;
    if (isConsecutive && (number < ahead.from || end > ahead.to)) {
      const read = readAt(this.#file, ahead.pages, 0, ahead.pages.length, number * pageBytes);
      ahead.from = number;
      ahead.to = number + Math.floor(read / pageBytes);
    }
    if (number >= ahead.from && end <= ahead.to) {
      const at = (number - ahead.from) * pageBytes;
      ahead.pages.copy(target, 0, at, at + target.length);
    } else this.#fill(number, target);
  }

  #fill(number: number, target: Buffer): void {
    if (!Number.isSafeInteger(number * this.#pageBytes) || number < 2)
      throw new PageError(`there is no page ${number}`);
    const startedMs = performance.now();
    let at = 0;
    while (at < target.length) {
      const read = readAt(this.#file, target, at, target.length - at, number * this.#pageBytes + at);
      if (read === 0) throw new PageError(`the file is truncated before page ${number}`);
      at += read;
    }
    // A long read takes its time even from the cache.
    if (target.length <= this.#ahead.pages.length)
      this.#extents?.observe(number * this.#pageBytes, performance.now() - startedMs);
  }
}
