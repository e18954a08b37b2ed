// Loads an etcd bbolt file into a store. It validates everything as it goes, and keeps nothing in memory.

import { assert, compareBytes } from '@quorate/base';
import { authRecordKey, isAuthRecordBucket } from '../backend/auth-keys.ts';
import { maxKeyBytes } from '../backend/limits.ts';
import { type BucketName, bucketNames } from '../backend/types.ts';
import { BboltBucket, BboltError, type EtcdSnapshot } from '../bbolt/index.ts';
import { entriesOf } from '../entry-run.ts';
import { lineageKey } from '../membership/history.ts';
import { MAX_FOREIGN_BUCKETS_TOLD } from './limits.ts';
import {
  confStateKey,
  consistentIndexKey,
  encodePositionNumber,
  readPosition,
  type StorePosition,
  termKey,
} from './position.ts';
import { RevisionChecker } from './revision-checker.ts';
import { checkStorageVersion } from './storage-version.ts';
import type { StoreBuilder } from './store-builder.ts';
import { v2BucketName } from './v2-backup.ts';

/** What a load did. */
export interface LoadedFile {
  /** The applied index and term of the new store. */
  readonly position: StorePosition;
  readonly records: number;
  /** Main part of the newest revision; 0 if there is none. */
  readonly revision: number;
  /** Some of the buckets that were skipped because etcd 3.4 to 3.7 do not have them. */
  readonly foreignBuckets: readonly string[];
}

export interface LoadOptions {
  /**
   * The position after which the log continues. It replaces a lower position in the file, because the store holds every entry up
   * to it.
   */
  readonly atLeast?: StorePosition;
  /** For a store that starts a new log: the position that overrides the file's, and the buckets to skip. */
  readonly restart?: { readonly position: StorePosition; readonly without: readonly BucketName[] };
}

/**
 * Copies a snapshot into a store; yields the number of records now and then, so that the caller can pause. The caller finishes
 * the builder.
 * @throws BboltError CORRUPT if the file is not an etcd store, StoreFormatError for a newer one
 */
export function* loadStoreFile(
  file: EtcdSnapshot,
  builder: StoreBuilder,
  options: LoadOptions = {},
): Generator<number, LoadedFile, void> {
  const foreignBuckets = checkEtcdDatabase(file);
  const checker = new RevisionChecker();
  let records = 0;
  for (const bucket of bucketNames) {
    if (options.restart?.without.includes(bucket) === true) continue;
    for (const run of file.runs(bucket)) {
      if (bucket === 'key') checker.checkRun(run);
      for (const [key, value] of entriesOf(run)) {
        if (key.length > maxKeyBytes && !isAuthRecordBucket(bucket))
          throw new BboltError('CORRUPT', `bucket ${bucket} has a key of ${key.length} bytes`);
        // The voters are recorded in the log and in the .snap files. A copy in the store would only become outdated.
        if (bucket === 'meta' && compareBytes(key, confStateKey) === 0) continue;
        if (bucket === 'meta' && compareBytes(key, lineageKey) === 0) continue;
        if (isAuthRecordBucket(bucket)) builder.put(bucket, authRecordKey(key), value);
        else builder.append(bucket, key, value);
        yield ++records;
      }
    }
  }
  return {
    position: settlePosition(file, builder, options),
    records,
    revision: checker.order.main,
    foreignBuckets,
  };
}

/** @returns some of the buckets that etcd does not have @throws BboltError CORRUPT, StoreFormatError */
export function checkEtcdDatabase(file: EtcdSnapshot): string[] {
  checkStorageVersion(file);
  const names: readonly string[] = [...bucketNames, v2BucketName];
  const foreign: string[] = [];
  for (const [key, value] of file.file.root.entries()) {
    const name = key.toString('latin1');
    if (!(value instanceof BboltBucket)) {
      throw new BboltError('CORRUPT', `found a value outside any bucket, under key ${JSON.stringify(name)}`);
    }
    if (!names.includes(name) && foreign.length < MAX_FOREIGN_BUCKETS_TOLD) foreign.push(name);
  }
  // A file without revisions may still be etcd's: the v2 `etcdctl backup` writes only `meta`.
  if (
    file.file.bucket('meta') === undefined &&
    (file.file.bucket('key') !== undefined || foreign.length > 0)
  ) {
    throw new BboltError('CORRUPT', 'not an etcd database: the meta bucket is missing');
  }
  return foreign;
}

function settlePosition(file: EtcdSnapshot, builder: StoreBuilder, options: LoadOptions): StorePosition {
  const found = readPosition((key) => file.get('meta', key));
  if (!Number.isSafeInteger(found.index) || !Number.isSafeInteger(found.term)) {
    throw new BboltError('CORRUPT', `invalid applied index ${found.index}`);
  }
  const { atLeast, restart } = options;
  let position = found;
  if (restart !== undefined) position = restart.position;
  else if (atLeast !== undefined && atLeast.index > found.index) position = atLeast;
  if (position !== found) {
    assert(position.index >= 0 && position.term >= 0, 'a position is not negative');
    builder.put('meta', consistentIndexKey, encodePositionNumber(position.index));
    builder.put('meta', termKey, encodePositionNumber(position.term));
  }
  return position;
}
