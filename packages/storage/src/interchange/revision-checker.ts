// Validates the records of the bucket `key` in a file or a transfer, because later code relies on their format.
import { BboltError } from '../bbolt/errors.ts';
import type { EntryRun } from '../entry-run.ts';
import { KeyValueReader } from '../mvcc/key-value.ts';
import { RevisionOrder } from './revision-order.ts';

type Visitor = (bytes: Uint8Array, start: number, end: number) => void;

export class RevisionChecker {
  /** The revision of the last record. */
  readonly order = new RevisionOrder();
  /** The fields of the last record, unless the caller parses them. */
  readonly reader = new KeyValueReader();
  readonly #errorOf: (damage: string) => Error;
  readonly #parse: Visitor;

  /** @param parse takes the place of `reader`, and throws if the bytes are not a KeyValue */
  constructor(errorOf = (damage: string): Error => new BboltError('CORRUPT', damage), parse?: Visitor) {
    this.#errorOf = errorOf;
    this.#parse = parse ?? this.reader.parse.bind(this.reader);
  }

  /** Takes the next record, with the key `keys[keyStart, keyEnd)` and the value `bytes[start, end)`. */
  check(
    keys: Uint8Array,
    keyStart: number,
    keyEnd: number,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void {
    const { order } = this;
    const wrong = order.take(keys, keyStart, keyEnd);
    if (wrong !== undefined) throw this.#errorOf(wrong);
    try {
      this.#parse(bytes, start, end);
    } catch (error) {
      const what = order.tombstone ? 'tombstone' : 'key-value';
      throw this.#errorOf(`${what} of revision ${order.main}.${order.sub}: ${(error as Error).message}`);
    }
  }

  /** @param visit gets the place of each record's KeyValue, once that is checked */
  checkRun({ count, sizes, bytes }: EntryRun, visit?: Visitor): void {
    for (let one = 0, key = 0; one < count; one++) {
      const value = key + (sizes[2 * one] as number);
      const end = value + (sizes[2 * one + 1] as number);
      this.check(bytes, key, value, bytes, value, end);
      visit?.(bytes, value, end);
      key = end;
    }
  }
}
