// Reads consecutive revisions with a cursor: in place for the index and for copies, and as copies for watchers that catch up.

import { type Allocator, copyBytes } from '@quorate/base';
import { ChecksumChain } from './checksum-chain.ts';
import type { ColdReads } from './cold-reads.ts';
import { maxChainedRecordBytes } from './limits.ts';
import type { LmdbTransaction } from './lmdb-module.ts';
import { RevisionCursor, type RevisionStore } from './revision-cursor.ts';
import { isTombstoneKey, readUint64, subOf } from './revision-key.ts';
import { checksumBytes } from './store-format.ts';
import type { RevisionEntry } from './types.ts';
import { ownMemory, type PieceJoiner, pieceKey, pieceNumberLimit } from './value-pieces.ts';

/**
 * Called for every revision of a scan; `value` holds the value in its first `length` bytes, during the call only.
 * @returns whether to go on
 */
export type ScanVisitor = (
  main: number,
  sub: number,
  tombstone: boolean,
  value: Uint8Array,
  length: number,
) => boolean;

export class RevisionReader {
  readonly #store: RevisionStore;
  readonly #cursor: RevisionCursor;
  readonly #joiner: PieceJoiner;
  readonly #chain = new ChecksumChain();

  constructor(store: RevisionStore) {
    this.#store = store;
    this.#cursor = new RevisionCursor(store);
    this.#joiner = store.newJoiner();
  }

  /** The value of a revision that is stored in pieces. A cursor reads them faster than a look-up for each. @throws StoreDamageError */
  joined(key: Uint8Array, memory: Allocator): Uint8Array | undefined {
    const joiner = this.#joiner;
    joiner.reset();
    for (const _ of this.#cursor.steps({ start: key, end: pieceKey(key, pieceNumberLimit) }))
      if (this.#join(memory)) return joiner.value;
    joiner.end();
    return undefined;
  }

  /** Visits up to `limit` revisions from a revision key on. @returns how many @throws StoreDamageError */
  scan(start: Uint8Array, limit: number, visit: ScanVisitor, transaction?: LmdbTransaction): number {
    const cursor = this.#cursor;
    const joiner = this.#joiner;
    let count = 0;
    joiner.reset();
    for (const _ of cursor.steps(transaction === undefined ? { start } : { start, transaction })) {
      let { key, stored: value } = cursor;
      let length: number;
      if (!cursor.isAtPiece) {
        joiner.end();
        length = this.#store.verify('key', key, value);
      } else if (this.#join()) {
        ({ key, value } = joiner);
        length = value.length;
      } else continue;
      count++;
      if (!visit(readUint64(key, 0), subOf(key), isTombstoneKey(key), value, length) || count >= limit) break;
    }
    joiner.end();
    return count;
  }

  /**
   * Revisions from `start` to before `end`, until there are `limit` or about `maxBytes`. Small records are copied side by side and
   * verified with one CRC.
   * @throws StoreDamageError
   */
  read(
    start: Uint8Array,
    end: Uint8Array,
    limit: number,
    maxBytes: number,
    reads: ColdReads,
  ): RevisionEntry[] {
    this.#chain.begin();
    const entries = this.#read(
      start,
      end,
      limit,
      maxBytes,
      reads,
      this.#store.format === 1 ? undefined : this.#chain,
    );
    // Reading them one by one names the damaged record.
    return this.#chain.isIntact() ? entries : this.#read(start, end, limit, maxBytes, reads, undefined);
  }

  #read(
    start: Uint8Array,
    end: Uint8Array,
    limit: number,
    maxBytes: number,
    reads: ColdReads,
    chain: ChecksumChain | undefined,
  ): RevisionEntry[] {
    const cursor = this.#cursor;
    const joiner = this.#joiner;
    const entries: RevisionEntry[] = [];
    let bytes = 0;
    joiner.reset();
    reads.begin();
    for (const _ of cursor.steps({ start, end })) {
      let { key } = cursor;
      let value: Uint8Array;
      if (!cursor.isAtPiece) {
        joiner.end();
        value = this.#copy(chain);
      } else if (this.#join(ownMemory)) ({ key, value } = joiner);
      else continue;
      entries.push({ main: readUint64(key, 0), sub: subOf(key), tombstone: isTombstoneKey(key), value });
      bytes += value.length;
      reads.end();
      if (bytes >= maxBytes || entries.length >= limit) break;
      reads.proceed();
    }
    joiner.end();
    return entries;
  }

  /** The value of the record under the cursor. */
  #copy(chain: ChecksumChain | undefined): Uint8Array {
    const { key, stored } = this.#cursor;
    const { buffer, byteOffset, length } = stored;
    if (chain === undefined || length < checksumBytes || length > maxChainedRecordBytes)
      return copyBytes(new Uint8Array(buffer, byteOffset, this.#store.verify('key', key, stored)));
    return chain.add(key, stored.byteLength === length ? stored : new Uint8Array(buffer, byteOffset, length));
  }

  /** Takes the piece under the cursor. @returns whether its revision is whole */
  #join(memory?: Allocator): boolean {
    const { key, stored } = this.#cursor;
    return this.#joiner.add(key, 0, key.length, stored, 0, this.#store.verify('key', key, stored), memory);
  }
}
