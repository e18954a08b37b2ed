// Keys and key ranges as latin-1 strings, which sort as the bytes do.
import { latin1Key, StringSet } from '@quorate/base';
import { isFromKey } from '../../state/apply/key-range.ts';

/** `start` ≤ key < `end`. */
export interface KeyInterval {
  readonly start: string;
  readonly end: string;
}

/** Sorts after every key, because a key has no character above U+00FF. */
export const NO_END = '\u0100';

export function intervalOf(key: Uint8Array, rangeEnd?: Uint8Array): KeyInterval {
  const start = latin1Key(key);
  if (rangeEnd === undefined || rangeEnd.length === 0) return { start, end: `${start}\0` };
  return { start, end: isFromKey(rangeEnd) ? NO_END : latin1Key(rangeEnd) };
}

/** Undefined if they have no key in common. */
export function intersection(a: KeyInterval, b: KeyInterval): KeyInterval | undefined {
  const start = a.start > b.start ? a.start : b.start;
  const end = a.end < b.end ? a.end : b.end;
  return start < end ? { start, end } : undefined;
}

export const isOneKey = ({ start, end }: KeyInterval): boolean => end === `${start}\0`;

export class KeySet {
  readonly #keys = new StringSet();
  readonly #ranges: KeyInterval[] = [];

  add(interval: KeyInterval): void {
    if (isOneKey(interval)) this.#keys.add(interval.start);
    else this.#ranges.push(interval);
  }

  has(key: string): boolean {
    return this.#keys.has(key) || this.#ranges.some(({ start, end }) => start <= key && key < end);
  }

  overlaps(interval: KeyInterval): boolean {
    if (isOneKey(interval)) return this.has(interval.start);
    for (const key of this.#keys) if (interval.start <= key && key < interval.end) return true;
    return this.#ranges.some((range) => intersection(range, interval) !== undefined);
  }
}
