// A map that is split into several native Maps. A single Map holds at most 2^24 entries, and at a million entries each
// resize blocks the event loop.
import { MAP_PART_ENTRIES } from './limits.ts';

export class LargeMap<K, V> {
  readonly #partEntries: number;
  readonly #parts: Map<K, V>[] = [new Map()];

  /** @param partEntries the maximum size of each underlying Map */
  constructor(partEntries = MAP_PART_ENTRIES) {
    this.#partEntries = partEntries;
  }

  get size(): number {
    let size = 0;
    for (const part of this.#parts) size += part.size;
    return size;
  }

  get(key: K): V | undefined {
    for (const part of this.#parts) {
      const value = part.get(key);
      if (value !== undefined) return value;
    }
    return undefined;
  }

  /** The key must not be in the map yet. */
  add(key: K, value: V): void {
    let part = this.#parts.find(({ size }) => size < this.#partEntries);
    if (part === undefined) {
      part = new Map();
      this.#parts.push(part);
    }
    part.set(key, value);
  }

  delete(key: K): void {
    for (const part of this.#parts) if (part.delete(key)) return;
  }

  *keys(): Generator<K, undefined> {
    for (const part of this.#parts) yield* part.keys();
  }

  /** Entries that are added during the iteration may be skipped. */
  *values(): Generator<V, undefined> {
    for (const part of this.#parts) yield* part.values();
  }
}
