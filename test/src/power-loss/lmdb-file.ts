// Reads an LMDB data file without LMDB (the layout of lmdb 3.5: mdb.c, MDB_page_header, MDB_meta, MDB_node) and judges it as a whole:
// every page up to the last one is in a tree, holds a value, or is listed as free, and none is two of these.

import { strict as assert } from 'node:assert';
import { crc32 } from 'node:zlib';
import { crc32c } from '@quorate/host';

const HEADER_BYTES = 24;
const MAGIC = 0xbeefc0de;
const NO_PAGE = 2 ** 48 - 1;

const BRANCH = 1;
const LEAF = 2;
const VALUE_ELSEWHERE = 1;
const DATABASE = 2;

/** Offsets in a meta page and in the description of a tree. */
const FREE_TREE = HEADER_BYTES + 24;
const MAIN_TREE = FREE_TREE + 48;
const LAST_PAGE = MAIN_TREE + 48;
const TRANSACTION = LAST_PAGE + 8;
const ROOT = 40;

/** A longer key of a revision ends in the number of a piece. The first piece begins with the length of the whole value. */
const TOMBSTONE_KEY_BYTES = 18;
const PIECE_HEADER_BYTES = 8;

export type RecordVisitor = (bucket: string, key: Buffer, value: Buffer) => void;

export class LmdbFile {
  private readonly file: Buffer;
  private readonly pageBytes: number;
  /** Where the newer meta page begins. */
  private readonly meta: number;
  private readonly lastPage: number;
  private readonly uses: Uint8Array;

  /** @throws AssertionError when it is not a data file */
  constructor(file: Buffer) {
    this.file = file;
    assert(file.length > FREE_TREE && file.readUInt32LE(HEADER_BYTES) === MAGIC, 'the file is one of LMDB');
    this.pageBytes = file.readUInt32LE(FREE_TREE);
    assert(file.length >= 2 * this.pageBytes, 'the file has its two meta pages');
    this.meta = this.number(TRANSACTION) >= this.number(this.pageBytes + TRANSACTION) ? 0 : this.pageBytes;
    this.lastPage = this.number(this.meta + LAST_PAGE);
    this.uses = new Uint8Array(this.lastPage + 1);
  }

  /** Visits all records. @throws AssertionError when a page is damaged, missing, lost or used twice */
  check(visit: RecordVisitor): void {
    this.uses.fill(1, 0, 2);
    this.walk(this.number(this.meta + MAIN_TREE + ROOT), (name, value, flags) => {
      if (value.toString('latin1') === 'quorate store format 3') return;
      assert(flags & DATABASE, 'the main tree holds databases');
      const bucket = name.toString('latin1', 0, name.length - 1); // with a zero at its end
      let pieces: Buffer[] = [];
      this.walk(value.readUIntLE(ROOT, 6), (key, data) => {
        const payload = data.subarray(0, -4);
        const isPiece = bucket === 'key' && key.length > TOMBSTONE_KEY_BYTES;
        const checksum = (isPiece ? crc32 : crc32c)(payload, crc32c(key));
        assert.equal(data.readUInt32LE(payload.length), checksum, 'the checksum matches');
        if (!isPiece) {
          assert.equal(pieces.length, 0, 'the previous revision has all its pieces');
          return visit(bucket, key, payload);
        }
        assert.equal(key.readUInt32BE(key.length - 4), pieces.length, 'the pieces are consecutive');
        pieces.push(payload);
        const bytes = pieces.reduce((sum, { length }) => sum + length, -PIECE_HEADER_BYTES);
        if (bytes !== pieces[0]?.readUInt32LE(0)) return;
        visit(bucket, key.subarray(0, -4), Buffer.concat(pieces).subarray(PIECE_HEADER_BYTES));
        pieces = [];
      });
      assert.equal(pieces.length, 0, 'the last revision has all its pieces');
    });
    this.walk(this.number(this.meta + FREE_TREE + ROOT), (_, pages) => this.useFreePages(pages));
    assert.equal(this.uses.indexOf(0), -1, 'every page is used or free');
  }

  private number(at: number): number {
    return this.file.readUIntLE(at, 6);
  }

  private use(page: number, count: number): void {
    assert(page + count - 1 <= this.lastPage, `page ${page} lies within the file`);
    for (let at = page; at < page + count; at++) {
      assert.equal(this.uses[at], 0, `page ${at} has one use`);
      this.uses[at] = 1;
    }
  }

  /** @returns where the page begins */
  private open(page: number, count: number): number {
    this.use(page, count);
    const at = page * this.pageBytes;
    assert(at + count * this.pageBytes <= this.file.length, `page ${page} is in the file`);
    assert.equal(this.number(at), page, `page ${page} is the page that was written there`);
    return at;
  }

  private walk(page: number, visit: (key: Buffer, value: Buffer, flags: number) => void): void {
    if (page === NO_PAGE) return;
    const { file } = this;
    const at = this.open(page, 1);
    const kind = file.readUInt16LE(at + 18);
    assert(kind === BRANCH || kind === LEAF, `page ${page} is one of a tree`);
    const nodes = file.readUInt16LE(at + 20) / 2;
    for (let index = 0; index < nodes; index++) {
      const node = at + HEADER_BYTES + file.readUInt16LE(at + HEADER_BYTES + 2 * index);
      if (kind === BRANCH) {
        this.walk(this.number(node), visit);
        continue;
      }
      const length = file.readUInt32LE(node);
      const flags = file.readUInt16LE(node + 4);
      const keyStart = node + 8;
      const keyEnd = keyStart + file.readUInt16LE(node + 6);
      let start = keyEnd;
      if (flags & VALUE_ELSEWHERE) {
        start = this.open(this.number(keyEnd), this.number(keyEnd + 16)) + HEADER_BYTES;
      }
      visit(file.subarray(keyStart, keyEnd), file.subarray(start, start + length), flags);
    }
  }

  /**
   * A count, followed by that many numbers: 0 is an empty slot, -n means n free pages that start at the next number, and any
   * other number is one free page.
   */
  private useFreePages(pages: Buffer): void {
    const count = pages.readUIntLE(0, 6);
    for (let index = 1; index <= count; index++) {
      const number = pages.readIntLE(8 * index, 6);
      if (number > 0) this.use(number, 1);
      else if (number < 0) this.use(pages.readUIntLE(8 * ++index, 6), -number);
    }
  }
}
