// Opens a bucket with zero-copy codecs: a scan gets keys and values in the buffers of LMDB's binding.
import { crc32c } from '@quorate/host';
import { type LmdbDatabase, type LmdbRoot, locking } from './lmdb-module.ts';
import { checksumBytes, databaseName, hasValidChecksum, type StoreFormat } from './store-format.ts';
import type { BucketName } from './types.ts';

/** Receives each record, key first. The bytes are valid only during the call. */
export interface RecordTaker {
  key(source: Uint8Array, start: number, end: number): void;
  /** The value is in the first `length` bytes. */
  value(bytes: Uint8Array, length: number): void;
}

/** The environment that is scanned. */
export interface ScannedStore {
  readonly root: LmdbRoot;
  readonly format: StoreFormat;
  /** Reports damage. @returns the error to throw */
  damaged(detail: string): Error;
}

/** Opens a bucket whose verified records go to `taker` while a range of it is read; keys to start from are written raw. */
export function openScanned(store: ScannedStore, bucket: BucketName, taker: RecordTaker): LmdbDatabase {
  const hasChecksums = store.format > 1;
  let keyCrc = 0;
  return openUnverified(store, bucket, {
    key: (source, start, end) => {
      if (hasChecksums) keyCrc = crc32c(source, 0, start, end);
      taker.key(source, start, end);
    },
    value: (value, length) => {
      if (!hasChecksums) taker.value(value, length);
      else if (hasValidChecksum(keyCrc, value, 0, length)) taker.value(value, length - checksumBytes);
      else throw store.damaged(`checksum mismatch in bucket ${bucket}`);
    },
  });
}

/** Like `openScanned`, but values still end in their checksums, which the taker must verify. */
export function openUnverified(store: ScannedStore, bucket: BucketName, taker: RecordTaker): LmdbDatabase {
  return locking(() =>
    store.root.openDB(databaseName(bucket, store.format), {
      useVersions: false,
      cache: false,
      keyEncoder: {
        writeKey: (key: Uint8Array, target: Uint8Array, start: number): number => {
          target.set(key, start);
          return start + key.length;
        },
        readKey: (source: Uint8Array, start: number, end: number): number => {
          taker.key(source, start, end);
          return 0;
        },
      },
      encoder: {
        encode: (value: Uint8Array): Uint8Array => value,
        decode: (value: Uint8Array, length: number): number => {
          taker.value(value, length);
          return 0;
        },
      },
    }),
  );
}
