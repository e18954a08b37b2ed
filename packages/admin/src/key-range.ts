// Ranges of v3 keys.
import { type Bytes, escapeBytes } from './bytes.ts';

/** From `start` up to, but not including, `end`. */
export interface KeyRange {
  readonly start: Bytes;
  readonly end: Bytes;
}

/** An end that sorts after every key. The API writes it as a zero byte. */
export const UNBOUNDED = '\u0100';
export const ALL_KEYS: KeyRange = { start: '\0', end: UNBOUNDED };

export function prefixRange(prefix: Bytes): KeyRange {
  let last = prefix.length - 1;
  while (prefix[last] === '\xff') last--;
  const end = last < 0 ? UNBOUNDED : prefix.slice(0, last) + String.fromCharCode(prefix.charCodeAt(last) + 1);
  return { start: prefix || '\0', end };
}

export function encodeRange({ start, end }: KeyRange): { key: string; range_end: string } {
  return { key: btoa(start), range_end: btoa(end === UNBOUNDED ? '\0' : end) };
}

export function decodeRange(encoded: { readonly key?: string; readonly range_end?: string }): KeyRange {
  const [key, end] = [atob(encoded.key ?? ''), atob(encoded.range_end ?? '')];
  return { start: key || '\0', end: end === '\0' ? UNBOUNDED : end || `${key}\0` };
}

/** The parts of `range` that `allowed` covers, sorted and without overlap. */
export function intersect(range: KeyRange, allowed: readonly KeyRange[]): KeyRange[] {
  const parts: KeyRange[] = [];
  for (const other of allowed.toSorted((a, b) => (a.start < b.start ? -1 : 1))) {
    const from = parts.at(-1)?.end ?? range.start;
    const start = other.start > from ? other.start : from;
    const end = other.end < range.end ? other.end : range.end;
    if (start < end) parts.push({ start, end });
  }
  return parts;
}

export function describeRange({ start, end }: KeyRange): string {
  if (end === UNBOUNDED) return start === '\0' ? 'all keys' : `from ${escapeBytes(start)}`;
  if (end === `${start}\0`) return `key ${escapeBytes(start)}`;
  if (end === prefixRange(start).end) return `prefix ${escapeBytes(start)}`;
  return `range [${escapeBytes(start)}, ${escapeBytes(end)})`;
}
