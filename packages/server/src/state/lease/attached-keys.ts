// The keys of each lease, as a doubly linked list of their slots in the store's key index. The keys themselves stay there.
import { assert } from '@quorate/base';
import { Column, NO_ROW } from '../tables/column.ts';

/** As a previous slot: the key's lease did not exist when it was attached. */
const UNLISTED = -2;

export class AttachedKeys {
  /** By the lease's row. */
  readonly #first = new Column(Int32Array, NO_ROW);
  readonly #counts = new Column(Int32Array);
  /** By the key's slot. They have a meaning only between `attach` and `detach`. */
  readonly #next = new Column(Int32Array, NO_ROW);
  readonly #previous = new Column(Int32Array, NO_ROW);
  keyOf: ((slot: number) => string) | undefined;

  /** After a crash, a key may refer to a lease that was already revoked. It does not belong to a later lease with that ID. */
  attach(row: number, slot: number): void {
    this.#previous.set(slot, row === NO_ROW ? UNLISTED : NO_ROW);
    if (row === NO_ROW) return;
    const next = this.#first.get(row);
    this.#next.set(slot, next);
    if (next !== NO_ROW) this.#previous.set(next, slot);
    this.#first.set(row, slot);
    this.#counts.set(row, this.count(row) + 1);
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
  }

  /** The store has deleted all of the keys. */
  detachAll(row: number): void {
    this.#first.set(row, NO_ROW);
    this.#counts.set(row, 0);
  }

  count(row: number): number {
    return this.#counts.get(row);
  }

  *keys(row: number): Generator<string> {
    for (let slot = this.#first.get(row); slot !== NO_ROW; slot = this.#next.get(slot)) {
      assert(this.keyOf !== undefined, 'the store has opened');
      yield this.keyOf(slot);
    }
  }
}
