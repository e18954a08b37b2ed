// The keys of each lease, as a doubly linked list of their slots in the store's key index. The keys themselves stay there.
import { assert } from '@quorate/base';
import { Column, NO_ROW } from '../tables/column.ts';
import { KeyListing, type ListedKeys } from './key-listing.ts';
import { MIN_KEYS_TO_REMEMBER_CHECKS } from './limits.ts';

/** In `#previous`, marks a key whose lease did not exist when the key was attached. */
const UNLISTED = -2;

/** An immutable set of latin-1 keys. */
export interface KeySet {
  has(key: string): boolean;
}

interface PassedChecks {
  /**
   * Counts the lease's attachments. New keys go to the front of the list, so the keys that remain from the last `n` attachments
   * are all among the first `n`.
   */
  attachments: number;
  /** For each set, the value of `attachments` when the set last contained every key. */
  readonly passedAt: WeakMap<KeySet, number>;
}

export class AttachedKeys {
  /** The slot of each lease's first key, and its number of keys, by the lease's row. */
  readonly #first = new Column(Int32Array, NO_ROW);
  readonly #counts = new Column(Int32Array);
  /** The links of the lists, by the key's slot. They have a meaning only between `attach` and `detach`. */
  readonly #next = new Column(Int32Array, NO_ROW);
  readonly #previous = new Column(Int32Array, NO_ROW);
  /** The permission checks that each lease's keys have passed, by the lease's row. */
  readonly #checks = new Map<number, PassedChecks>();
  readonly #listings: KeyListing[] = [];
  keyOf: ((slot: number) => string) | undefined;

  /**
   * `row` is NO_ROW if the key's lease was already revoked, which can happen after a
   * crash. Such a key is not listed under a later lease with that ID.
   */
  attach(row: number, slot: number): void {
    this.#previous.set(slot, row === NO_ROW ? UNLISTED : NO_ROW);
    if (row === NO_ROW) return;
    const next = this.#first.get(row);
    this.#next.set(slot, next);
    if (next !== NO_ROW) this.#previous.set(next, slot);
    this.#first.set(row, slot);
    this.#counts.set(row, this.count(row) + 1);
    const checks = this.#checks.get(row);
    if (checks !== undefined) checks.attachments++;
  }

  detach(row: number, slot: number): void {
    const previous = this.#previous.get(slot);
    if (row === NO_ROW || previous === UNLISTED) return;
    const next = this.#next.get(slot);
    assert(
      (previous === NO_ROW ? this.#first.get(row) : this.#next.get(previous)) === slot,
      'the key is attached',
    );
    if (previous === NO_ROW) this.#first.set(row, next);
    else this.#next.set(previous, next);
    if (next !== NO_ROW) this.#previous.set(next, previous);
    this.#counts.set(row, this.count(row) - 1);
    if (this.count(row) === 0) this.#checks.delete(row);
    for (const listing of this.#listings) listing.copy(slot);
  }

  /** The store has deleted all of the keys. */
  detachAll(row: number): void {
    this.#first.set(row, NO_ROW);
    this.#counts.set(row, 0);
    this.#checks.delete(row);
    for (const listing of this.#listings) if (listing.row === row) listing.revoked();
  }

  count(row: number): number {
    return this.#counts.get(row);
  }

  *keys(row: number): Generator<string> {
    for (let slot = this.#first.get(row); slot !== NO_ROW; slot = this.#next.get(slot))
      yield this.#keyAt(slot);
  }

  /** Returns a key that `set` lacks, if any. It reads only the keys that were attached since `set` last contained them all. */
  findOutside(row: number, set: KeySet): string | undefined {
    let checks = this.#checks.get(row);
    let left = (checks?.attachments ?? 0) - (checks?.passedAt.get(set) ?? Number.NEGATIVE_INFINITY);
    for (let slot = this.#first.get(row); slot !== NO_ROW && left-- > 0; slot = this.#next.get(slot)) {
      const key = this.#keyAt(slot);
      if (!set.has(key)) return key;
    }
    if (checks === undefined && this.count(row) >= MIN_KEYS_TO_REMEMBER_CHECKS) {
      checks = { attachments: 0, passedAt: new WeakMap() };
      this.#checks.set(row, checks);
    }
    checks?.passedAt.set(set, checks.attachments);
    return undefined;
  }

  /** Lists the keys that are attached at its first step. Run it to its end, or call its `return`. */
  *list(row: number, maxBytes: number): Generator<void, ListedKeys> {
    const slots = new Int32Array(this.count(row));
    for (let n = 0, slot = this.#first.get(row); slot !== NO_ROW; slot = this.#next.get(slot))
      slots[n++] = slot;
    const listing = new KeyListing(row, slots, (slot) => this.#keyAt(slot), maxBytes);
    this.#listings.push(listing);
    try {
      return yield* listing.steps();
    } finally {
      this.#listings.splice(this.#listings.indexOf(listing), 1);
    }
  }

  #keyAt(slot: number): string {
    assert(this.keyOf !== undefined, 'the store has opened');
    return this.keyOf(slot);
  }
}
