// Takes the revisions that a compaction makes obsolete out of the index, in ascending order.
//
// Each key's history is sorted, so this is a k-way merge: a scan of the index puts the oldest obsolete revision of every key
// into a min-heap, and a revision that is taken is replaced by its key's next one. If the heap is full, the scan continues
// once it has drained, and the order starts again.
//
// Writes may happen between steps. They add only revisions above the compact revision, and never free a slot.
import { assert } from '@quorate/base';
import type { DroppedRevisions, KeyIndex } from './key-index.ts';

export class ObsoleteRevisions {
  readonly #index: KeyIndex;
  readonly #revision: number;
  readonly #endSlot: number;
  // The heap is in typed arrays, so that the garbage collector has no work per key.
  readonly #mains: Float64Array;
  readonly #subMarks: Int32Array;
  readonly #slots: Int32Array;
  #size = 0;
  #nextSlot = 0;
  #isDraining = false;

  constructor(index: KeyIndex, revision: number, maxKeysPerPass: number) {
    this.#index = index;
    this.#revision = revision;
    this.#endSlot = index.slots.capacity;
    const capacity = Math.min(this.#endSlot, maxKeysPerPass);
    this.#mains = new Float64Array(capacity);
    this.#subMarks = new Int32Array(capacity);
    this.#slots = new Int32Array(capacity);
  }

  get isDone(): boolean {
    return this.#size === 0 && this.#nextSlot === this.#endSlot;
  }

  /** Scans one key, or moves one revision from the index to `dropped`. */
  step(dropped: DroppedRevisions): void {
    assert(!this.isDone, 'keys or revisions remain');
    if (this.#isDraining) this.#take(dropped);
    else this.#scan();
    if (this.#size === 0) this.#isDraining = false;
  }

  #scan(): void {
    const index = this.#index;
    const slot = this.#nextSlot++;
    if (!index.slots.isFree(slot) && index.locateObsolete(slot, this.#revision))
      this.#siftUp(this.#size++, index.foundMain, index.foundSubMark, slot);
    this.#isDraining = this.#nextSlot === this.#endSlot || this.#size === this.#slots.length;
  }

  #take(dropped: DroppedRevisions): void {
    const index = this.#index;
    const slot = this.#slots[0] as number;
    const count = dropped.mains.length;
    const isLast = index.compact(slot, this.#revision, 1, dropped);
    assert(dropped.mains[count] === this.#mains[0], 'the revision at the root is the one that was dropped');
    if (isLast) this.#removeRoot();
    else {
      const isFound = index.locateObsolete(slot, this.#revision);
      assert(isFound, 'the key has another obsolete revision');
      this.#replaceRoot(index.foundMain, index.foundSubMark, slot);
    }
  }

  #removeRoot(): void {
    const at = --this.#size;
    this.#replaceRoot(this.#mains[at] as number, this.#subMarks[at] as number, this.#slots[at] as number);
  }

  /** Moves the gap down to a leaf first, because the new entry usually belongs near the bottom. */
  #replaceRoot(main: number, subMark: number, slot: number): void {
    let gap = 0;
    for (let child = 1; child < this.#size; child = 2 * gap + 1) {
      const right = child + 1;
      if (
        right < this.#size &&
        this.#isAfter(child, this.#mains[right] as number, this.#subMarks[right] as number)
      )
        child = right;
      gap = this.#move(child, gap);
    }
    this.#siftUp(gap, main, subMark, slot);
  }

  #siftUp(leaf: number, main: number, subMark: number, slot: number): void {
    let gap = leaf;
    while (gap > 0 && this.#isAfter((gap - 1) >> 1, main, subMark)) gap = this.#move((gap - 1) >> 1, gap);
    this.#mains[gap] = main;
    this.#subMarks[gap] = subMark;
    this.#slots[gap] = slot;
  }

  #isAfter(at: number, main: number, subMark: number): boolean {
    const own = this.#mains[at] as number;
    return own > main || (own === main && (this.#subMarks[at] as number) > subMark);
  }

  /** @returns the new gap */
  #move(from: number, gap: number): number {
    this.#mains[gap] = this.#mains[from] as number;
    this.#subMarks[gap] = this.#subMarks[from] as number;
    this.#slots[gap] = this.#slots[from] as number;
    return from;
  }
}
