// Keys of the buckets `authUsers` and `authRoles`. etcd keys a record by its name, which may be longer than LMDB allows. Such
// a record is stored under a digest; it contains its own name, so the original key can be restored on export.
import { createHash } from 'node:crypto';
import { compareBytes } from '@quorate/base';
import { Role, User } from '@quorate/proto';
import { maxKeyBytes } from './limits.ts';
import type { BucketName } from './types.ts';

export type AuthRecordBucket = 'authUsers' | 'authRoles';
type StoredRecord = readonly [key: Uint8Array, value: Uint8Array];

/** The first byte of a digest key. No UTF-8 name starts with it, so a digest key cannot collide with a name. */
const DIGEST_MARK = Uint8Array.of(0xff);

export function isAuthRecordBucket(bucket: BucketName): bucket is AuthRecordBucket {
  return bucket === 'authUsers' || bucket === 'authRoles';
}

/** The backend key of the user or role with this name. */
export function authRecordKey(name: Uint8Array): Uint8Array {
  if (name.length <= maxKeyBytes) return name;
  return Buffer.concat([DIGEST_MARK, createHash('sha256').update(name).digest()]);
}

/** The records of a bucket with the keys and in the order that etcd uses. */
export function keyedByName(bucket: AuthRecordBucket, records: Iterable<StoredRecord>): StoredRecord[] {
  const codec = bucket === 'authUsers' ? User : Role;
  return Array.from(
    records,
    ([key, value]): StoredRecord => [key[0] === DIGEST_MARK[0] ? codec.decode(value).name : key, value],
  ).sort(([a], [b]) => compareBytes(a, b));
}
