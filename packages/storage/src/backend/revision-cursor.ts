// Walks the bucket `key` with zero-copy codecs: keys and values stay in the buffers of LMDB's binding.
import { type LmdbDatabase, type LmdbRangeOptions, type LmdbRoot, locking } from './lmdb-module.ts';
import { revisionKeyBytes, tombstoneKeyBytes } from './revision-key.ts';
import { databaseName, type StoreFormat } from './store-format.ts';
import { isPieceKey, type PieceJoiner, revisionKeyLength } from './value-pieces.ts';

/** The environment that is walked. */
export interface RevisionStore {
  readonly root: LmdbRoot;
  readonly format: StoreFormat;
  /** Reports damage. @returns the error to throw */
  damaged(detail: string): Error;
  newJoiner(): PieceJoiner;
  /** The length of a stored value without its checksum. @throws StoreDamageError */
  verify(name: 'key', key: Uint8Array, stored: Uint8Array): number;
}

export class RevisionCursor {
  /** The record under the cursor, whose value still ends in its checksum. Both are valid until the cursor moves. */
  key: Uint8Array = Buffer.alloc(0);
  /** LMDB's shared buffer only overrides `length`; its `byteLength` is that of the whole buffer. */
  stored: Uint8Array = this.key;
  readonly #database: LmdbDatabase;

  constructor(store: RevisionStore) {
    /** A buffer for each length that a valid key can have. */
    const keys: Buffer[] = [];
    const keyOfLength = (length: number): Buffer => {
      if (![revisionKeyBytes, tombstoneKeyBytes].includes(revisionKeyLength(length)))
        throw store.damaged(`a revision key has ${length} bytes`);
      keys[length] = Buffer.alloc(length);
      return keys[length];
    };
    this.#database = locking(() =>
      store.root.openDB(databaseName('key', store.format), {
        useVersions: false,
        cache: false,
        keyEncoder: {
          writeKey: (key: Uint8Array, target: Uint8Array, start: number): number => {
            target.set(key, start);
            return start + key.length;
          },
          readKey: (source: Uint8Array, start: number, end: number): number => {
            const key = keys[end - start] ?? keyOfLength(end - start);
            for (let at = 0; at < key.length; at++) key[at] = source[start + at] as number;
            this.key = key;
            return 0;
          },
        },
        encoder: {
          encode: (value: Uint8Array): Uint8Array => value,
          decode: (value: Uint8Array): number => {
            this.stored = value;
            return 0;
          },
        },
      }),
    );
  }

  get isAtPiece(): boolean {
    return isPieceKey(this.key.length);
  }

  /** Each step moves the cursor to the next record. */
  steps(range: LmdbRangeOptions): Iterable<unknown> {
    return this.#database.getRange(range);
  }
}
