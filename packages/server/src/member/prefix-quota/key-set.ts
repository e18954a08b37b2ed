// Keys and key ranges as latin-1 strings, which sort as the bytes do.
import { latin1Key } from '@quorate/base';
import { isFromKey } from '../../apply/key-range.ts';

/** `start` ≤ key < `end`. */
export interface Span {
  readonly start: string;
  readonly end: string;
}

/** Sorts after every key, because a key has no character above U+00FF. */
export const NO_END = '\u0100';

export function spanOf(key: Uint8Array, rangeEnd?: Uint8Array): Span {
  const start = latin1Key(key);
  if (rangeEnd === undefined || rangeEnd.length === 0) return { start, end: `${start}\0` };
  return { start, end: isFromKey(rangeEnd) ? NO_END : latin1Key(rangeEnd) };
}

/** Undefined if they have no key in common. */
export function intersection(a: Span, b: Span): Span | undefined {
  const start = a.start > b.start ? a.start : b.start;
  const end = a.end < b.end ? a.end : b.end;
  return start < end ? { start, end } : undefined;
}

export const isOneKey = ({ start, end }: Span): boolean => end === `${start}\0`;

export class KeySet {
  readonly #keys = new Set<string>();
  readonly #ranges: Span[] = [];

  add(span: Span): void {
    if (isOneKey(span)) this.#keys.add(span.start);
    else this.#ranges.push(span);
  }

  has(key: string): boolean {
    return this.#keys.has(key) || this.#ranges.some(({ start, end }) => start <= key && key < end);
  }

  overlaps(span: Span): boolean {
    if (isOneKey(span)) return this.has(span.start);
    for (const key of this.#keys) if (span.start <= key && key < span.end) return true;
    return this.#ranges.some((range) => intersection(range, span) !== undefined);
  }
}
