// The v2 store inside a snapshot file: a bucket of its own, which Go etcd ignores. The record `manifest` is JSON, and
// the records `tree/<number>` are the pieces of the v2 store in the JSON of a .snap file.
import { tunable } from '@quorate/base';
import { StoreFormatError } from '../backend/store-format.ts';
import { BboltBucket, BboltError, type EtcdSnapshot, type ExtraBucket } from '../bbolt/index.ts';
import { readPosition, type StorePosition } from './position.ts';

export const v2BucketName = 'quorate_v2';
const FORMAT = 1;
let TREE_PIECE_BYTES = 2 ** 20;
tunable({ TREE_PIECE_BYTES }, (value) => (TREE_PIECE_BYTES = value));
const manifestKey = Buffer.from('manifest');

/** The saved v2 store; `withheld` if v2 authentication kept it from the caller. */
export type V2Backup = Uint8Array | 'withheld';

interface Manifest extends StorePosition {
  readonly format: number;
  readonly withheld: boolean;
  readonly bytes: number;
  /** Present if `archive restore` has bumped the file's revision and v2 index. */
  readonly bumped?: true;
}

type ParsedManifest = Partial<Record<keyof Manifest, unknown>>;

/** The bucket for a snapshot of the v3 store at `position`. @param bump what was added to both stores for this file */
export function v2Bucket(backup: V2Backup, { index, term }: StorePosition, bump = 0): ExtraBucket {
  const tree = backup === 'withheld' ? new Uint8Array(0) : backup;
  const manifest: Manifest = {
    format: FORMAT,
    index,
    term,
    withheld: backup === 'withheld',
    bytes: tree.length,
    ...(bump > 0 && { bumped: true }),
  };
  const records: [Uint8Array, Uint8Array][] = [[manifestKey, Buffer.from(JSON.stringify(manifest))]];
  for (let at = 0; at < tree.length; at += TREE_PIECE_BYTES) {
    records.push([
      Buffer.from(`tree/${String(records.length).padStart(8, '0')}`),
      tree.subarray(at, at + TREE_PIECE_BYTES),
    ]);
  }
  return { name: v2BucketName, records };
}

/**
 * Undefined if the file has no v2 data. `outdated` if Go etcd has carried the bucket along since it restored a snapshot.
 * @throws BboltError CORRUPT, StoreFormatError
 */
export function readV2Backup(snapshot: EtcdSnapshot): V2Backup | 'outdated' | undefined {
  const bucket = snapshot.file.bucket(v2BucketName);
  if (bucket === undefined) return undefined;
  const manifest = parseManifest(bucket.get(manifestKey));
  if (manifest.format !== FORMAT) {
    throw new StoreFormatError(
      `the v2 data of the snapshot has format ${JSON.stringify(manifest.format)}, and this version of Quorate reads format ${FORMAT}. Use the version that saved it`,
    );
  }
  if (isOutdated(manifest, snapshot)) return 'outdated';
  if (manifest.withheld === true) return 'withheld';
  const pieces: Buffer[] = [];
  for (const [key, value] of bucket.entries()) {
    if (!key.equals(manifestKey) && !(value instanceof BboltBucket)) pieces.push(value);
  }
  const tree = Buffer.concat(pieces);
  if (tree.length !== manifest.bytes) throw new BboltError('CORRUPT', 'its v2 data is incomplete');
  return tree;
}

/** Whether the file was bumped when it was written, and not by an earlier restore. @throws BboltError CORRUPT */
export function isBumpedBackup(snapshot: EtcdSnapshot): boolean {
  const bucket = snapshot.file.bucket(v2BucketName);
  if (bucket === undefined) return false;
  const manifest = parseManifest(bucket.get(manifestKey));
  return manifest.bumped === true && !isOutdated(manifest, snapshot);
}

function isOutdated(manifest: ParsedManifest, snapshot: EtcdSnapshot): boolean {
  const { index, term } = readPosition((key) => snapshot.get('meta', key));
  return manifest.index !== index || manifest.term !== term;
}

function parseManifest(bytes: Buffer | undefined): ParsedManifest {
  try {
    return { ...(JSON.parse(bytes?.toString() ?? '') as object) };
  } catch {
    throw new BboltError('CORRUPT', 'the manifest of its v2 data is unreadable');
  }
}
