// The most that a prefix can hold once this member's writes in flight are applied, whichever of them succeed.
import { keyFromLatin1, latin1Key, StringMap, StringSet } from '@quorate/base';
import type { CountedPrefix, PrefixUsage } from '@quorate/storage';
import type { Amount } from '../../contracts/prefix-quota.ts';
import type { Effect } from './effects.ts';
import { intersection, intervalOf, isOneKey, type KeyInterval, KeySet, NO_END } from './key-set.ts';

export class Projection {
  /** Only growth is added: a delete or a smaller value makes room when it is applied. */
  readonly total: { keys: number; bytes: number };
  readonly #usage: PrefixUsage;
  readonly #counted: CountedPrefix;
  readonly #interval: KeyInterval;
  readonly #limit: Amount;
  /** For each key, the size that `total` already allows for, whichever writes in flight succeed. */
  readonly #claimed = new StringMap<number>();
  /**
   * Keys that a txn in flight deletes or shrinks to make room for its puts. They
   * count as absent, so that the room is not used twice.
   */
  readonly #spent = new KeySet();

  constructor(usage: PrefixUsage, counted: CountedPrefix, interval: KeyInterval, limit: Amount) {
    this.total = { keys: counted.keys, bytes: counted.bytes };
    this.#usage = usage;
    this.#counted = counted;
    this.#interval = interval;
    this.#limit = limit;
  }

  /** The net growth. It is exact if positive; the deletes are examined only until they outweigh the puts. */
  growthOf(effect: Effect): Amount {
    const puts = this.#sizesOf(effect);
    const growth = { keys: 0, bytes: 0 };
    for (const [key, size] of puts) {
      const stored = this.#storedSize(key);
      const largest = Math.max(stored, this.#claimed.get(key) ?? 0);
      if (largest === 0) growth.keys++;
      if (size > largest) growth.bytes += size - largest;
      else if (size < stored && effect.isCertain) growth.bytes -= stored - size;
    }
    const deleted = new StringSet();
    for (const { start, end } of this.#deletedIntervals(effect)) {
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

  /** Counts an admitted write, which will have one of these effects. */
  add(effects: readonly Effect[]): void {
    const puts = this.#sizesOf({ puts: effects.flatMap((effect) => effect.puts) });
    let grows = false;
    for (const [key, size] of puts) {
      const largest = Math.max(this.#storedSize(key), this.#claimed.get(key) ?? 0);
      if (largest === 0) this.total.keys++;
      this.total.bytes += Math.max(0, size - largest);
      grows ||= size > largest;
    }
    if (!grows || (this.total.keys <= this.#limit.keys && this.total.bytes <= this.#limit.bytes)) {
      for (const [key, size] of puts) this.#claimed.set(key, Math.max(size, this.#claimed.get(key) ?? 0));
      return;
    }
    // The room for this growth depends on the branch that is taken, so no later write may count on it.
    for (const effect of effects) {
      for (const [key, size] of this.#sizesOf(effect))
        if (size < this.#storedSize(key)) this.#spend(intervalOf(keyFromLatin1(key)));
      for (const interval of this.#deletedIntervals(effect)) this.#spend(interval);
    }
  }

  /** Adds the keys to `#spent`. Also drops them from `#claimed`, or a later write could use their room again. */
  #spend(interval: KeyInterval): void {
    this.#spent.add(interval);
    for (const key of isOneKey(interval) ? [interval.start] : this.#claimed.keys())
      if (interval.start <= key && key < interval.end) this.#claimed.delete(key);
  }

  #storedSize(key: string): number {
    return this.#spent.has(key) ? 0 : this.#usage.sizeOf(keyFromLatin1(key));
  }

  #sizesOf({ puts }: Pick<Effect, 'puts'>): Map<string, number> {
    const sizes = new StringMap<number>();
    for (const { key, value, ignoreValue } of puts) {
      // With ignore_value, a put keeps the size or fails.
      if (ignoreValue || this.#usage.find(key) !== this.#counted) continue;
      const name = latin1Key(key);
      sizes.set(name, Math.max(key.length + value.length, sizes.get(name) ?? 0));
    }
    return sizes;
  }

  #deletedIntervals({ deletes }: Effect): KeyInterval[] {
    return deletes.flatMap(
      ({ key, rangeEnd }) => intersection(intervalOf(key, rangeEnd), this.#interval) ?? [],
    );
  }
}
