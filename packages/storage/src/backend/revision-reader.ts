// Reads consecutive revisions for watchers that catch up. Small records are copied side by side and verified with one CRC.

import { ChecksumChain } from './checksum-chain.ts';
import type { ColdReads } from './cold-reads.ts';
import { maxChainedRecordBytes } from './limits.ts';
import type { LmdbDatabase } from './lmdb-module.ts';
import { isTombstoneKey, readUint64, revisionKeyBytes, subOf, tombstoneKeyBytes } from './revision-key.ts';
import { openUnverified, type ScannedStore } from './scanned-database.ts';
import { checksumBytes } from './store-format.ts';
import type { RevisionEntry } from './types.ts';

export interface RevisionStore extends ScannedStore {
  /** The value of a stored record. @throws StoreDamageError */
  verifiedCopy(name: 'key', key: Uint8Array, stored: Uint8Array): Uint8Array;
}

export class RevisionReader {
  readonly #store: RevisionStore;
  readonly #database: LmdbDatabase;
  readonly #chain = new ChecksumChain();
  readonly #longKey = Buffer.alloc(tombstoneKeyBytes);
  readonly #shortKey = this.#longKey.subarray(0, revisionKeyBytes);
  /** The record under the cursor. The value is in LMDB's memory, and is valid until the cursor moves. */
  #key: Uint8Array = this.#shortKey;
  #stored: Uint8Array = this.#shortKey;

  constructor(store: RevisionStore) {
    this.#store = store;
    this.#database = openUnverified(store, 'key', {
      key: (source, start, end) => {
        const length = end - start;
        const key =
          length === tombstoneKeyBytes
            ? this.#longKey
            : length === revisionKeyBytes
              ? this.#shortKey
              : undefined;
        if (key === undefined) throw store.damaged(`a revision key has ${length} bytes`);
        for (let at = 0; at < length; at++) key[at] = source[start + at] as number;
        this.#key = key;
      },
      value: (bytes) => {
        this.#stored = bytes;
      },
    });
  }

  /** Revisions from `start` to before `end`, until there are `limit` or about `maxBytes`. @throws StoreDamageError */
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
    const entries: RevisionEntry[] = [];
    let bytes = 0;
    reads.begin();
    for (const _ of this.#database.getRange({ start, end, limit })) {
      const key = this.#key;
      const stored = this.#stored;
      const { length } = stored;
      // LMDB's shared buffer only overrides `length`; its `byteLength` is that of the whole buffer.
      const value =
        chain === undefined || length < checksumBytes || length > maxChainedRecordBytes
          ? this.#store.verifiedCopy('key', key, stored)
          : chain.add(
              key,
              stored.byteLength === length
                ? stored
                : new Uint8Array(stored.buffer, stored.byteOffset, length),
            );
      entries.push({ main: readUint64(key, 0), sub: subOf(key), tombstone: isTombstoneKey(key), value });
      bytes += value.length;
      reads.end();
      if (bytes >= maxBytes) break;
      reads.proceed();
    }
    return entries;
  }
}
