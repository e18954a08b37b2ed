// The keys of a store that no member has open, with their revisions. They are kept outside the heap, and without their values.
import { systemRandom } from '@quorate/base';
import type { EntryRun } from '../entry-run.ts';
import { KeyIndex } from '../mvcc/key-index.ts';
import { RevisionChecker } from './revision-checker.ts';

export class StoredKeys {
  /** It is never put in order, so its slots can only be visited one by one. */
  readonly index = new KeyIndex(systemRandom);
  readonly checker = new RevisionChecker();

  constructor() {
    this.index.beginBuilding();
  }

  /** The number of keys that a client would find. A restore with --bump-revision leaves a record without a key. */
  countLive(): number {
    const { slots } = this.index;
    let count = 0;
    for (let slot = 0; slot < slots.capacity; slot++)
      if (!slots.isDead(slot) && slots.keyLength(slot) > 0) count++;
    return count;
  }

  /** Takes the next records of the bucket `key`. @throws BboltError CORRUPT */
  add(run: EntryRun): void {
    this.checker.checkRun(run, this.#addRecord);
  }

  readonly #addRecord = (bytes: Uint8Array): void => {
    const { order, reader } = this.checker;
    const subMark = 2 * order.sub + Number(order.tombstone);
    // Without a version, every key is looked up, even if its record claims to create it.
    this.index.restore(bytes, reader.keyStart, reader.keyEnd, order.main, subMark, 0, 0);
  };
}
