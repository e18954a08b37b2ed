// Counts the live keys under chosen prefixes, and their key and value bytes. It reads only the index, never a record.
import { assert, compareBytes, prefixRangeEnd } from '@quorate/base';
import { IntList, type KeyIndex } from './key-index.ts';
import { usageStepKeys } from './limits.ts';
import { rangeBound } from './range.ts';
import { none } from './slot-table.ts';
import type { PrefixUsage } from './types.ts';

interface Tally {
  readonly prefix: Uint8Array;
  keys: number;
  bytes: number;
}

export class StorePrefixUsage implements PrefixUsage {
  readonly #sorted: readonly Tally[];
  readonly #index: KeyIndex;

  /** @param index must be fully built */
  constructor(index: KeyIndex, prefixes: readonly Uint8Array[]) {
    this.#index = index;
    this.#sorted = prefixes.toSorted(compareBytes).map((prefix) => this.#count(prefix));
    for (const [at, { prefix }] of this.#sorted.entries()) {
      const next = this.#sorted[at + 1];
      assert(next === undefined || !startsWith(next.prefix, prefix), 'counted prefixes do not overlap');
    }
  }

  find(key: Uint8Array): Tally | undefined {
    let low = 0;
    let high = this.#sorted.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const tally = this.#sorted[middle] as Tally;
      const order = compareStart(key, tally.prefix);
      if (order === 0) return tally;
      if (order < 0) high = middle;
      else low = middle + 1;
    }
    return undefined;
  }

  sizeOf(key: Uint8Array): number {
    const slot = this.#index.find(key);
    return slot === none || this.#index.slots.isDead(slot) ? 0 : this.#sizeAt(slot);
  }

  *sizes(key: Uint8Array, end: Uint8Array | undefined): Generator<readonly [Uint8Array, number]> {
    const page = new IntList();
    for (let from = key; ;) {
      const total = this.#index.rangeLive(from, end, usageStepKeys, page);
      for (const slot of page.values.subarray(0, page.length)) {
        from = this.#index.keyOf(slot);
        yield [from, this.#sizeAt(slot)];
      }
      if (total === page.length) return;
      from = Buffer.concat([from, Uint8Array.of(0)]);
    }
  }

  /** The index has recorded a put of this slot's key, but still has the length of its previous value. */
  put(slot: number, key: Uint8Array, valueLength: number): void {
    const tally = this.find(key);
    if (tally === undefined) return;
    const { slots } = this.#index;
    const isNew = slots.version(slot) === 1;
    if (isNew) tally.keys++;
    tally.bytes += key.length + valueLength - (isNew ? 0 : this.#sizeAt(slot));
  }

  deleted(slot: number, key: Uint8Array): void {
    const tally = this.find(key);
    if (tally === undefined) return;
    tally.keys--;
    tally.bytes -= this.#sizeAt(slot);
  }

  #count(prefix: Uint8Array): Tally {
    const live = new IntList();
    const keys = this.#index.rangeLive(prefix, rangeBound(prefixRangeEnd(prefix)) ?? undefined, 0, live);
    let bytes = 0;
    for (let at = 0; at < keys; at++) bytes += this.#sizeAt(live.values[at] as number);
    return { prefix, keys, bytes };
  }

  #sizeAt(slot: number): number {
    const { slots } = this.#index;
    return slots.keyLength(slot) + slots.valueLength(slot);
  }
}

function startsWith(key: Uint8Array, prefix: Uint8Array): boolean {
  return compareStart(key, prefix) === 0;
}

/** Orders a key relative to the keys that have the prefix; 0 if it is one of them. */
function compareStart(key: Uint8Array, prefix: Uint8Array): number {
  for (let at = 0; at < prefix.length; at++) {
    const difference = (key[at] ?? -1) - (prefix[at] as number);
    if (difference !== 0) return difference;
  }
  return 0;
}
