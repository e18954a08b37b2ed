// The record `meta/storageVersion`, by which Go etcd 3.6 and later name the schema of a bbolt file.
import { API_LEVEL, compareBytes } from '@quorate/base';
import { StoreFormatError } from '../backend/store-format.ts';
import type { EtcdSnapshot } from '../bbolt/index.ts';

export const storageVersionKey: Uint8Array = Buffer.from('storageVersion');
export const clusterVersionKey: Uint8Array = Buffer.from('clusterVersion');

type MetaRecord = readonly [key: Uint8Array, value: Uint8Array];

/** Orders versions by major and minor; NaN for text that is no version. */
function rank(version: string): number {
  const [, major, minor] = /^(\d+)\.(\d+)\.\d+/.exec(version) ?? [];
  return Number(major) * 1_000_000 + Number(minor);
}

/** @throws StoreFormatError for a schema that this version does not know */
export function checkStorageVersion(file: EtcdSnapshot): void {
  const version = file.get('meta', storageVersionKey)?.toString();
  if (version === undefined || rank(version) <= rank(API_LEVEL)) return;
  throw new StoreFormatError(
    `the database has storage version ${JSON.stringify(version)}, and this version of Quorate reads up to ${API_LEVEL}. ` +
      'Upgrade Quorate, or downgrade the data with the etcd that wrote it ("etcdutl migrate")',
  );
}

/** The bucket `meta`, unordered, with the storage version that follows from the cluster version: none before 3.6. */
export function withStorageVersion(
  meta: Iterable<MetaRecord>,
  clusterVersion: Uint8Array | undefined,
): MetaRecord[] {
  if (clusterVersion === undefined) return [...meta];
  const others = [...meta].filter(([key]) => compareBytes(key, storageVersionKey) !== 0);
  const isMarked = rank(Buffer.from(clusterVersion).toString()) >= rank('3.6.0');
  return isMarked ? [...others, [storageVersionKey, clusterVersion]] : others;
}
