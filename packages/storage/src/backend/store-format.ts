// The formats of the store file, and the errors for a file that cannot be used. See ../../DESIGN.md.
//
//   1   one LMDB database per bucket, values as etcd stores them; no marker
//   2   a marker, and after each value the CRC-32C of its key and value, little-endian
//   3   as 2, but a large revision is cut into several records, whose checksums continue with CRC-32 after the key (value-pieces.ts)

import { FatalError } from '@quorate/base';
import { crc32, crc32c } from '@quorate/host';
import { readUint64, revisionKeyBytes } from './revision-key.ts';
import type { BucketName } from './types.ts';

export type StoreFormat = 1 | 2 | 3;
export const currentStoreFormat = 3;
export const checksumBytes = 4;

/**
 * The marker is a plain record of LMDB's main tree, under the name that format 1 gives its first database. Quorate 0.1
 * knows no markers, but fails to open that database, so it can neither misread nor change a newer store.
 */
export const markerKey: Buffer = Buffer.from('alarm\0');
const markerPattern = /^quorate store format ([2-9]|[1-9]\d{1,8})$/;

export function encodeMarker(format: number): Buffer {
  return Buffer.from(`quorate store format ${format}`);
}

/** The format that the record under `markerKey` names; 1 if it is no marker. @throws StoreFormatError */
export function decodeMarker(value: Uint8Array, file: string): StoreFormat {
  const format = Number(markerPattern.exec(Buffer.from(value).toString('latin1'))?.[1] ?? 1);
  if (format === 1 || format === 2 || format === 3) return format;
  throw new StoreFormatError(
    `${file} has store format ${format}, and this version of Quorate reads formats 1 to ${currentStoreFormat}. ` +
      'Use the version that wrote it, or restore a snapshot',
  );
}

/** The name of the LMDB database that holds a bucket. */
export function databaseName(bucket: BucketName, format: StoreFormat): string {
  return bucket === 'alarm' && format > 1 ? 'alarms' : bucket;
}

export type RecordKind = 'whole' | 'piece';

/** Whether the stored value `bytes[start, end)` ends in its checksum. `keyCrc` is the CRC-32C of its key. */
export function hasValidChecksum(
  keyCrc: number,
  bytes: Uint8Array,
  start: number,
  end: number,
  kind: RecordKind,
): boolean {
  const at = end - checksumBytes;
  if (at < start) return false;
  const stored =
    (bytes[at] as number) |
    ((bytes[at + 1] as number) << 8) |
    ((bytes[at + 2] as number) << 16) |
    ((bytes[at + 3] as number) << 24);
  return ((kind === 'piece' ? crc32 : crc32c)(bytes, keyCrc, start, at) | 0) === stored;
}

/** Names a record whose checksum does not match. */
export function mismatchText(bucket: BucketName, key: Uint8Array): string {
  return bucket === 'key' && key.length >= revisionKeyBytes
    ? `checksum mismatch in revision ${readUint64(key, 0)}.${readUint64(key, 9)}`
    : `checksum mismatch in record ${Buffer.from(key).toString('hex')} of bucket ${bucket}`;
}

let scratch = Buffer.alloc(0);

/** The value followed by its checksum; valid until the next call. */
export function withChecksum(key: Uint8Array, value: Uint8Array): Uint8Array {
  const length = value.length + checksumBytes;
  if (scratch.length < length) scratch = Buffer.allocUnsafeSlow(2 * length);
  scratch.set(value);
  scratch.writeUInt32LE(crc32c(scratch, crc32c(key), 0, value.length), value.length);
  return new Uint8Array(scratch.buffer, 0, length);
}

/** The data was written by a newer version. */
export class StoreFormatError extends FatalError {}

const DAMAGE_ADVICE =
  'If other members have a quorum, replace this one: "etcdctl member remove", ' +
  'move its data directory and any --wal-dir away, "etcdctl member add"; if it is the only member, or all are damaged, stop it and run "etcdutl recover --data-dir DIR"; ' +
  'otherwise restore a backup with "etcdutl snapshot restore"';

/** The store file does not hold what was written to it. */
export class StoreDamageError extends FatalError {
  readonly file: string;
  readonly detail: string;

  constructor(file: string, detail: string, advice: string = DAMAGE_ADVICE) {
    super(`${file} is damaged: ${detail}. ${advice}`);
    this.file = file;
    this.detail = detail;
  }
}
