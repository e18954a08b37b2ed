// Presents the flat v3 key space as folders. A listing skips over each folder, so its cost does not depend on their sizes.
import { type Bytes, type KeyRange, prefixRange } from '@quorate/admin';

export interface Child {
  /** The whole key, or the folder's prefix including its final separator. */
  readonly path: Bytes;
  readonly isFolder: boolean;
}

export const SEPARATORS = ['/', ':', '.'] as const;
export type Separator = (typeof SEPARATORS)[number];

/** Reads the first few keys of a range, and whether it has more. */
export type ReadKeys = (
  range: KeyRange,
) => Promise<{ readonly keys: readonly Bytes[]; readonly more: boolean }>;

/** The child of `prefix` that is, or contains, `key`. A leading separator is part of the first name. */
export function childOf(prefix: Bytes, key: Bytes, separator: Separator): Child {
  const at = key.indexOf(separator, Math.max(1, prefix.length));
  return at === -1 ? { path: key, isFolder: false } : { path: key.slice(0, at + 1), isFolder: true };
}

/** The folder that contains a key or folder; empty at the top level. */
export function parentOf(path: Bytes, separator: Separator): Bytes {
  const at = path.lastIndexOf(separator, path.length - 2);
  return at < 1 ? '' : path.slice(0, at + 1);
}

/** The children of `prefix` within the sorted `ranges`, in key order. */
export async function* listChildren(
  prefix: Bytes,
  ranges: readonly KeyRange[],
  read: ReadKeys,
  separator: Separator,
): AsyncGenerator<Child> {
  let cursor = '';
  for (const { start, end } of ranges) {
    if (cursor < start) cursor = start;
    while (cursor < end) {
      const { keys, more } = await read({ start: cursor, end });
      for (const key of keys) {
        if (key < cursor) continue;
        const child = childOf(prefix, key, separator);
        cursor = child.isFolder ? prefixRange(child.path).end : `${key}\0`;
        yield child;
      }
      if (!more) break;
    }
  }
}
