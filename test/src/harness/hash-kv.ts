// Computes HashKV as etcd defines it, from revisions that the caller has recorded.
import { crc32c } from '@quorate/host';

/** A stored revision of one key. */
export interface StoredRevision {
  readonly revision: number;
  readonly sub: number;
  readonly deleted: boolean;
  /** The encoded KeyValue. */
  readonly bytes: Uint8Array;
}

const TOMBSTONE = 't';

/** The hash of these revisions, which are in order. */
export function hashOfRevisions(stored: Iterable<StoredRevision>): number {
  let hash = crc32c(Buffer.from('key'));
  for (const { revision, sub, deleted, bytes } of stored) {
    const name = Buffer.alloc(17);
    name.writeBigUInt64BE(BigInt(revision), 0);
    name.write('_', 8);
    name.writeBigUInt64BE(BigInt(sub), 9);
    hash = crc32c(name, hash);
    if (deleted) hash = crc32c(Buffer.from(TOMBSTONE), hash);
    hash = crc32c(bytes, hash);
  }
  return hash;
}
