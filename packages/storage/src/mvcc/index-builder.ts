// Rebuilds the key index from batches of stored revisions, before the store opens.
import { asBuffer, emptyBytes, type Random } from '@quorate/base';
import { type IndexPortion, portionMarks, portionNumbers } from '../backend/index.ts';
import { KeyIndex } from './key-index.ts';
import type { LeaseAttacher } from './types.ts';

export class IndexBuilder {
  readonly index: KeyIndex;
  #revision = 1;
  #revisions = 0;
  /** The remaining steps of sorting the keys, once that has begun. */
  #ordering: Generator<undefined, void> | undefined;

  constructor(random: Random) {
    this.index = new KeyIndex(random);
    this.index.beginBuilding();
  }

  /** Main part of the newest revision; 1 when there is none. */
  get revision(): number {
    return this.#revision;
  }

  /** The number of revisions added. */
  get revisions(): number {
    return this.#revisions;
  }

  /** Adds the next revisions, in ascending order. Must not be called after `orderStep`. */
  add({ count, numbers, marks, keys }: IndexPortion): void {
    const { index } = this;
    const { slots } = index;
    let keyStart = 0;
    let main = this.#revision;
    for (let at = 0; at < count; at++) {
      const number = at * portionNumbers;
      const mark = at * portionMarks;
      const keyEnd = marks[mark + 1] as number;
      main = numbers[number] as number;
      const slot = index.restore(
        keys,
        keyStart,
        keyEnd,
        main,
        marks[mark] as number,
        numbers[number + 1] as number,
        numbers[number + 2] as number,
      );
      slots.setLeaseHalves(slot, marks[mark + 2] as number, marks[mark + 3] as number);
      slots.setChecksum(slot, marks[mark + 4] as number);
      slots.setValueLength(slot, marks[mark + 5] as number);
      keyStart = keyEnd;
    }
    this.#revision = main;
    this.#revisions += count;
  }

  /** Does one step of the work of `finish` ahead of time. @returns whether more steps remain */
  orderStep(): boolean {
    this.#ordering ??= this.index.finishSteps();
    return this.#ordering.next().done !== true;
  }

  /** Puts the keys in order; nothing is added afterwards. */
  finish(leases: LeaseAttacher): void {
    const { index } = this;
    const { slots } = index;
    while (this.orderStep());
    let slab: Uint8Array = emptyBytes;
    let view = asBuffer(slab);
    leases.setKeySource?.((slot) => {
      const position = slots.keyPosition(slot);
      const start = index.keys.offsetOf(position);
      // A permission check reads all keys of a lease, and most are in the same slab as the one before.
      if (slab !== index.keys.slabOf(position)) {
        slab = index.keys.slabOf(position);
        view = asBuffer(slab);
      }
      return view.toString('latin1', start, start + slots.keyLength(slot));
    });
    for (let slot = 0; slot < slots.capacity; slot++) {
      if (slots.hasLease(slot)) leases.attach(slots.lease(slot), index.keyOf(slot), slot);
    }
  }
}
