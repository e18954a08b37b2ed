// The number of keys that a client would find in a snapshot file.
import { StringSet } from '@quorate/base';
import { crc32c } from '@quorate/host';
import { tombstoneKeyBytes } from '../backend/revision-key.ts';
import { BboltError, type EtcdSnapshot } from '../bbolt/index.ts';
import { KeyValueReader } from '../mvcc/key-value.ts';

/** One Set holds at most 2^24 entries. */
const SETS = 64;

/** Keeps the keys in memory, but not their values. @throws BboltError CORRUPT */
export function countLiveKeys(file: EtcdSnapshot): number {
  const sets = Array.from({ length: SETS }, () => new StringSet());
  const reader = new KeyValueReader();
  for (const [revision, record] of file.entries('key')) {
    try {
      reader.parse(record);
    } catch (error) {
      throw new BboltError('CORRUPT', `revision ${revision.toString('hex')}: ${(error as Error).message}`);
    }
    const key = record.subarray(reader.keyStart, reader.keyEnd);
    // A restore with --bump-revision leaves a record without a key.
    if (key.length === 0) continue;
    const live = sets[(crc32c(key) >>> 0) % SETS] as Set<string>;
    if (revision.length === tombstoneKeyBytes) live.delete(key.toString('latin1'));
    else live.add(key.toString('latin1'));
  }
  return sets.reduce((sum, { size }) => sum + size, 0);
}
