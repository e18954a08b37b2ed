// The keys that a lease has at one moment, copied, sorted and encoded in steps while writes go on. Nothing is kept on the heap for a key.
import { ByteCollector } from '@quorate/base';
import { varintSize, writeVarint } from '@quorate/proto';
import { Column } from '../tables/column.ts';
import { SlicedSort } from '../tables/sliced-sort.ts';
import { TAG_KEYS } from './key-fields.ts';
import { KEYS_LISTED_PER_STEP, LONG_LISTED_KEY_BYTES } from './limits.ts';

/** The keys in byte order, as key fields. */
export type ListedKeys = Uint8Array | 'too large' | 'revoked';

export class KeyListing {
  readonly row: number;
  readonly #slots: Int32Array;
  readonly #keyOf: (slot: number) => string;
  readonly #maxBytes: number;
  /** 1 for the slots whose keys are still to be copied. These are attached, so they still hold the same keys. */
  readonly #pending = new Column(Uint8Array);
  readonly #keys = new ByteCollector();
  /** Key `n` lies between `starts[n]` and `starts[n + 1]`. */
  readonly #starts: Uint32Array;
  #count = 0;
  #fieldBytes = 0;
  #failure: 'too large' | 'revoked' | undefined;

  constructor(row: number, slots: Int32Array, keyOf: (slot: number) => string, maxBytes: number) {
    this.row = row;
    this.#slots = slots;
    this.#keyOf = keyOf;
    this.#maxBytes = maxBytes;
    this.#starts = new Uint32Array(slots.length + 1);
    for (let at = 0; at < slots.length; at++) this.#pending.set(slots[at]!, 1);
  }

  /** Must be called when a key is detached, because its slot may then be reused. */
  copy(slot: number): void {
    if (this.#failure !== undefined || this.#pending.get(slot) === 0) return;
    this.#pending.set(slot, 0);
    const key = Buffer.from(this.#keyOf(slot), 'latin1');
    this.#fieldBytes += 1 + varintSize(key.length) + key.length;
    if (this.#fieldBytes > this.#maxBytes) this.#failure = 'too large';
    else this.#keys.append(key);
    this.#starts[++this.#count] = this.#keys.length;
  }

  revoked(): void {
    this.#failure = 'revoked';
  }

  *steps(): Generator<void, ListedKeys> {
    const { length } = this.#slots;
    for (let n = 0; n < length;) {
      this.copy(this.#slots[n++]!);
      if (this.#failure !== undefined) return this.#failure;
      if (n % KEYS_LISTED_PER_STEP === 0) yield;
    }
    const [keys, starts] = [this.#keys.bytes, this.#starts];
    const sort = new SlicedSort(length, (a, b) =>
      compare(keys, starts[a]!, starts[a + 1]!, starts[b]!, starts[b + 1]!),
    );
    while (sort.step()) yield;
    const fields = Buffer.allocUnsafe(this.#fieldBytes);
    for (let n = 0, at = 0; n < length;) {
      const key = sort.sorted[n++]!;
      fields[at] = TAG_KEYS;
      at = writeVarint(fields, at + 1, starts[key + 1]! - starts[key]!);
      at += keys.copy(fields, at, starts[key], starts[key + 1]);
      if (n % KEYS_LISTED_PER_STEP === 0) yield;
    }
    return fields;
  }
}

function compare(bytes: Buffer, a: number, endA: number, b: number, endB: number): number {
  const length = Math.min(endA - a, endB - b);
  if (length >= LONG_LISTED_KEY_BYTES) return bytes.compare(bytes, b, endB, a, endA);
  for (let at = 0; at < length; at++)
    if (bytes[a + at] !== bytes[b + at]) return bytes[a + at]! - bytes[b + at]!;
  return endA - a - (endB - b);
}
