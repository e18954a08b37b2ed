// A column of times that finds its earliest row. The heap holds groups of rows, so that a row costs little more than its time.
import { Heap, type HeapItem } from '@quorate/base';
import { Column, NO_ROW } from './column.ts';

const GROUP_BITS = 7;

export const NEVER = Number.POSITIVE_INFINITY;

interface Group extends HeapItem {
  readonly firstRow: number;
  /**
   * A lower bound for the group's times. After a row is postponed, it stays too low until the group reaches the top of the heap.
   */
  bound: number;
}

function isBefore(a: Group, b: Group): boolean {
  return a.bound < b.bound || (a.bound === b.bound && a.firstRow < b.firstRow);
}

export class Deadlines {
  #times = new Column(Float64Array, NEVER);
  readonly #groups: Group[] = [];
  readonly #heap = new Heap(isBefore);

  get(row: number): number {
    return this.#times.get(row);
  }

  set(row: number, time: number): void {
    this.#times.set(row, time);
    if (time === NEVER) return;
    while (this.#groups.length <= row >>> GROUP_BITS) this.#addGroup(NEVER);
    const group = this.#groups[row >>> GROUP_BITS] as Group;
    if (time >= group.bound) return;
    group.bound = time;
    this.#heap.update(group);
  }

  /** The first row with the earliest time, or NO_ROW if that is after `limit`. */
  earliest(limit = Number.MAX_VALUE): number {
    for (;;) {
      const group = this.#heap.peek();
      if (group === undefined || group.bound > limit) return NO_ROW;
      const row = this.#times.lowest(group.firstRow, 1 << GROUP_BITS);
      if (this.#times.get(row) === group.bound) return row;
      group.bound = this.#times.get(row);
      this.#heap.update(group);
    }
  }

  copy(): Deadlines {
    const copy = new Deadlines();
    copy.#times = this.#times.copy();
    for (const { bound } of this.#groups) copy.#addGroup(bound);
    return copy;
  }

  #addGroup(bound: number): void {
    const group = { firstRow: this.#groups.length << GROUP_BITS, bound, heapIndex: -1 };
    this.#groups.push(group);
    this.#heap.push(group);
  }
}
