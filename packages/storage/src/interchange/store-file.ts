// A store as a file of etcd's.

import { compareBytes } from '@quorate/base';
import { isAuthRecordBucket, keyedByName } from '../backend/auth-keys.ts';
import { type EtcdSnapshotPlan, type ExtraBucket, writeEtcdSnapshot } from '../bbolt/index.ts';
import { clusterVersionKey, withStorageVersion } from './storage-version.ts';
import type { StoreView } from './store-view.ts';

/** Records for the bucket `meta` that go into the file only; they take the place of the store's own. */
export type ExtraMeta = readonly (readonly [key: Uint8Array, value: Uint8Array])[];

/** Lays out the file of a pinned view; reads everything once. @throws BboltError INVALID_INPUT */
export function planStoreFile(
  view: StoreView,
  extraMeta: ExtraMeta = [],
  extraBucket?: ExtraBucket,
): EtcdSnapshotPlan {
  const meta = withStorageVersion(view.entries('meta'), view.get('cluster', clusterVersionKey));
  return writeEtcdSnapshot((bucket, pass) => {
    if (isAuthRecordBucket(bucket)) return keyedByName(bucket, view.entries(bucket));
    return bucket === 'meta' ? withExtra(meta, extraMeta) : view.runs(bucket, pass);
  }, extraBucket);
}

/** A bucket `meta` (a handful of records) with others in their places. */
export function withExtra(
  records: Iterable<readonly [Uint8Array, Uint8Array]>,
  extra: ExtraMeta,
): (readonly [Uint8Array, Uint8Array])[] {
  const own = [...records].filter(([key]) => extra.every(([other]) => compareBytes(key, other) !== 0));
  return [...own, ...extra].sort(([a], [b]) => compareBytes(a, b));
}
