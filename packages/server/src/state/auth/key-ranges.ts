// The keys that a list of permissions covers, as disjoint sorted intervals of latin-1 key strings.
import { latin1Key } from '@quorate/base';

/** Greater than every latin-1 string: the end of a "from key" range. */
const INFINITE = '\u0100';

export interface KeyRange {
  readonly key: Uint8Array;
  /** Empty: the key alone. `\0`: every key from `key` on. */
  readonly rangeEnd: Uint8Array;
}

export interface Interval {
  readonly start: string;
  readonly end: string;
}

export class KeyRanges {
  /** Sorted; neighbours neither overlap nor touch. */
  readonly #intervals: Interval[] = [];

  constructor(ranges: readonly (KeyRange | Interval)[]) {
    // etcd 3.4 stores permissions with an empty key or an inverted range. They grant nothing.
    const sorted = ranges
      .map((range) => ('key' in range ? toInterval(range) : range))
      .filter(({ start, end }) => start !== '' && start < end)
      .sort((a, b) => (a.start < b.start ? -1 : Number(a.start > b.start)));
    for (const interval of sorted) {
      const last = this.#intervals.at(-1);
      if (last === undefined || last.end < interval.start) this.#intervals.push(interval);
      else if (last.end < interval.end)
        this.#intervals[this.#intervals.length - 1] = { start: last.start, end: interval.end };
    }
  }

  /** Whether every possible key of the range is covered, whichever keys exist. */
  covers(key: Uint8Array, rangeEnd: Uint8Array): boolean {
    const interval = this.#containing(latin1Key(key));
    return interval !== undefined && (rangeEnd.length === 0 || endOf(rangeEnd) <= interval.end);
  }

  has(key: string): boolean {
    return this.#containing(key) !== undefined;
  }

  #containing(key: string): Interval | undefined {
    let low = 0;
    let high = this.#intervals.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const interval = this.#intervals[middle] as Interval;
      if (key < interval.start) high = middle;
      else if (key >= interval.end) low = middle + 1;
      else return interval;
    }
    return undefined;
  }
}

/** Whether a range can contain a key. */
export function isValidRange(range: KeyRange): boolean {
  const { start, end } = toInterval(range);
  return start !== '' && start < end;
}

export function toInterval({ key, rangeEnd }: KeyRange): Interval {
  const start = latin1Key(key);
  return { start, end: rangeEnd.length === 0 ? `${start}\0` : endOf(rangeEnd) };
}

function endOf(rangeEnd: Uint8Array): string {
  return rangeEnd.length === 1 && rangeEnd[0] === 0 ? INFINITE : latin1Key(rangeEnd);
}
