// Exports a store as an etcd snapshot file.

import { compareBytes } from '@quorate/base';
import { isAuthRecordBucket, keyedByName } from '../backend/auth-keys.ts';
import { bucketNames } from '../backend/types.ts';
import {
  BboltError,
  type EtcdBucketReader,
  type EtcdSnapshotPlan,
  type ExtraBucket,
  writeEtcdSnapshot,
} from '../bbolt/index.ts';
import { type FileView, recordsOf } from './file-view.ts';
import { clusterVersionKey, withStorageVersion } from './storage-version.ts';

/** Records for the bucket `meta` that go into the file only; they take the place of the store's own. */
export type ExtraMeta = readonly (readonly [key: Uint8Array, value: Uint8Array])[];

/**
 * Lays out the file of a pinned view. Most checksums are verified later, as the chunks are made.
 * @throws StoreDamageError, BboltError INVALID_INPUT
 */
export function planStoreFile(
  view: Pick<FileView, 'runs'>,
  extraMeta: ExtraMeta = [],
  ...extraBuckets: (ExtraBucket | undefined)[]
): EtcdSnapshotPlan {
  const clusterVersion = recordsOf(view, 'cluster').find(([key]) => key.equals(clusterVersionKey));
  const meta = withStorageVersion(recordsOf(view, 'meta'), clusterVersion?.[1]);
  const read: EtcdBucketReader = (bucket, pass) => {
    if (isAuthRecordBucket(bucket)) return keyedByName(bucket, recordsOf(view, bucket));
    return bucket === 'meta' ? withExtra(meta, extraMeta) : view.runs(bucket, pass);
  };
  try {
    return writeEtcdSnapshot(read, ...extraBuckets);
  } catch (error) {
    // A damaged key looks like unsorted input. Verifying the records reports it as damage.
    if (error instanceof BboltError)
      for (const bucket of bucketNames) for (const _ of view.runs(bucket, 'bytes'));
    throw error;
  }
}

/** The bucket `meta` (a handful of records), with the extra records added or substituted. */
export function withExtra(
  records: Iterable<readonly [Uint8Array, Uint8Array]>,
  extra: ExtraMeta,
): (readonly [Uint8Array, Uint8Array])[] {
  const own = [...records].filter(([key]) => extra.every(([other]) => compareBytes(key, other) !== 0));
  return [...own, ...extra].sort(([a], [b]) => compareBytes(a, b));
}
