// The number of keys that a client would find in a snapshot file.
import { asBuffer, StringSet } from '@quorate/base';
import { crc32c } from '@quorate/host';
import type { EntryRun } from '../entry-run.ts';
import { RevisionChecker } from './revision-checker.ts';

/** One Set holds at most 2^24 entries. */
const SETS = 64;

/** Keeps the keys in memory, but not their values. */
export class LiveKeys {
  readonly #sets = Array.from({ length: SETS }, () => new StringSet());
  readonly #checker = new RevisionChecker();

  get count(): number {
    return this.#sets.reduce((sum, { size }) => sum + size, 0);
  }

  /** Takes the next records of the bucket `key`. @throws BboltError CORRUPT */
  add(run: EntryRun): void {
    const { reader, order } = this.#checker;
    const bytes = asBuffer(run.bytes);
    this.#checker.checkRun(run, () => {
      const { keyStart, keyEnd } = reader;
      // A restore with --bump-revision leaves a record without a key.
      if (keyStart === keyEnd) return;
      const live = this.#sets[crc32c(bytes, 0, keyStart, keyEnd) % SETS] as Set<string>;
      const key = bytes.toString('latin1', keyStart, keyEnd);
      if (order.tombstone) live.delete(key);
      else live.add(key);
    });
  }
}
