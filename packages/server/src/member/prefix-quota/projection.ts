// The most that a prefix can hold once this member's writes in flight are applied, whichever of them succeed.
import { keyFromLatin1, latin1Key } from '@quorate/base';
import type { CountedPrefix, PrefixUsage } from '@quorate/storage';
import type { Amount } from '../../contracts/prefix-quota.ts';
import type { Effect } from './effects.ts';
import { intersection, KeySet, NO_END, type Span, spanOf } from './key-set.ts';

export class Projection {
  /** Only growth is added: a delete or a smaller value makes room when it is applied. */
  readonly total: { keys: number; bytes: number };
  readonly #usage: PrefixUsage;
  readonly #counted: CountedPrefix;
  readonly #span: Span;
  /** The largest size that a write in flight gives to each key. */
  readonly #claimed = new Map<string, number>();
  /** Keys whose room a txn in flight uses for other keys. They count as absent, so that the room is not used twice. */
  readonly #spent = new KeySet();

  constructor(usage: PrefixUsage, counted: CountedPrefix, span: Span) {
    this.total = { keys: counted.keys, bytes: counted.bytes };
    this.#usage = usage;
    this.#counted = counted;
    this.#span = span;
  }

  /** The net growth. It is exact if positive; the deletes are examined only until they outweigh the puts. */
  growthOf(effect: Effect): Amount {
    const puts = this.#sizesOf(effect);
    const growth = { keys: 0, bytes: 0 };
    for (const [key, size] of puts) {
      const stored = this.#storedSize(key);
      const largest = Math.max(stored, this.#claimed.get(key) ?? 0);
      if (largest === 0) growth.keys++;
      growth.bytes += size > largest ? size - largest : Math.min(0, size - stored);
    }
    const deleted = new Set<string>();
    for (const { start, end } of this.#deletedSpans(effect)) {
      const endKey = end === NO_END ? undefined : keyFromLatin1(end);
      for (const [bytes, size] of this.#usage.sizes(keyFromLatin1(start), endKey)) {
        if (growth.keys <= 0 && growth.bytes <= 0) return growth;
        const key = latin1Key(bytes);
        if (puts.has(key) || deleted.has(key) || this.#spent.has(key)) continue;
        deleted.add(key);
        growth.keys--;
        growth.bytes -= size;
      }
    }
    return growth;
  }

  /** Counts an admitted write. */
  add(effect: Effect): void {
    const shrunk: string[] = [];
    let grows = false;
    for (const [key, size] of this.#sizesOf(effect)) {
      const stored = this.#storedSize(key);
      const claimed = this.#claimed.get(key) ?? 0;
      const largest = Math.max(stored, claimed);
      if (largest === 0) this.total.keys++;
      this.total.bytes += Math.max(0, size - largest);
      this.#claimed.set(key, Math.max(size, claimed));
      if (size < stored) shrunk.push(key);
      grows ||= size > largest;
    }
    if (!grows) return;
    for (const key of shrunk) this.#spent.addKey(key);
    for (const span of this.#deletedSpans(effect)) this.#spent.add(span);
  }

  #storedSize(key: string): number {
    return this.#spent.has(key) ? 0 : this.#usage.sizeOf(keyFromLatin1(key));
  }

  #sizesOf({ puts }: Effect): Map<string, number> {
    const sizes = new Map<string, number>();
    for (const { key, value, ignoreValue } of puts) {
      // With ignore_value, a put keeps the size or fails.
      if (ignoreValue || this.#usage.find(key) !== this.#counted) continue;
      const name = latin1Key(key);
      sizes.set(name, Math.max(key.length + value.length, sizes.get(name) ?? 0));
    }
    return sizes;
  }

  #deletedSpans({ deletes }: Effect): Span[] {
    return deletes.flatMap(({ key, rangeEnd }) => intersection(spanOf(key, rangeEnd), this.#span) ?? []);
  }
}
