// A binary min-heap whose items know their position, so that any of them can be moved or removed.
import { assert } from './assert.ts';

export interface HeapItem {
  /** The position in the heap, or -1 outside it. Only the heap changes it. */
  heapIndex: number;
}

export class Heap<T extends HeapItem> {
  readonly #items: T[] = [];
  readonly #isBefore: (a: T, b: T) => boolean;

  constructor(isBefore: (a: T, b: T) => boolean) {
    this.#isBefore = isBefore;
  }

  get size(): number {
    return this.#items.length;
  }

  peek(): T | undefined {
    return this.#items[0];
  }

  push(item: T): void {
    assert(item.heapIndex === -1, 'an item is in at most one heap, once');
    this.#settle(item, this.#items.push(item) - 1);
  }

  /** Restores the order after the item's sort key has changed. */
  update(item: T): void {
    assert(this.#items[item.heapIndex] === item, 'the item is in this heap');
    this.#settle(item, item.heapIndex);
  }

  /** Does nothing if the item is in no heap. */
  remove(item: T): void {
    const at = item.heapIndex;
    if (at === -1) return;
    assert(this.#items[at] === item, 'the item is in this heap');
    item.heapIndex = -1;
    const last = this.#items.pop() as T;
    if (last !== item) this.#settle(last, at);
  }

  /** The items in order. The heap must not change meanwhile. */
  *ascending(): Generator<T> {
    const frontier = new Heap<HeapItem & { readonly item: T }>((a, b) => this.#isBefore(a.item, b.item));
    for (let children = this.#items.slice(0, 1); ;) {
      for (const item of children) frontier.push({ item, heapIndex: -1 });
      const next = frontier.peek();
      if (next === undefined) return;
      frontier.remove(next);
      yield next.item;
      children = this.#items.slice(2 * next.item.heapIndex + 1, 2 * next.item.heapIndex + 3);
    }
  }

  /** Moves the gap at `start` up or down to where the item belongs, and fills it. */
  #settle(item: T, start: number): void {
    const items = this.#items;
    const isBefore = this.#isBefore;
    let at = start;
    while (at > 0 && isBefore(item, items[(at - 1) >> 1] as T)) {
      this.#place(items[(at - 1) >> 1] as T, at);
      at = (at - 1) >> 1;
    }
    for (let child = 2 * at + 1; at >= start && child < items.length; child = 2 * at + 1) {
      if (child + 1 < items.length && isBefore(items[child + 1] as T, items[child] as T)) child++;
      if (!isBefore(items[child] as T, item)) break;
      this.#place(items[child] as T, at);
      at = child;
    }
    this.#place(item, at);
  }

  #place(item: T, at: number): void {
    this.#items[at] = item;
    item.heapIndex = at;
  }
}
