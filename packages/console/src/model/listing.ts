// Presents the flat v3 key space as folders. A listing skips over each folder, so its cost does not depend on their sizes.
import { type Bytes, type KeyRange, prefixRange } from '@quorate/admin';

export interface Child {
  /** The whole key, or the folder's prefix including its final slash. */
  readonly path: Bytes;
  readonly isFolder: boolean;
}

/** Reads the first few keys of a range, and whether it has more. */
export type ReadKeys = (
  range: KeyRange,
) => Promise<{ readonly keys: readonly Bytes[]; readonly more: boolean }>;

/** The child of `prefix` that is, or contains, `key`. A leading slash is part of the first name. */
export function childOf(prefix: Bytes, key: Bytes): Child {
  const slash = key.indexOf('/', Math.max(1, prefix.length));
  return slash === -1 ? { path: key, isFolder: false } : { path: key.slice(0, slash + 1), isFolder: true };
}

/** The folder that contains a key or folder; empty at the top level. */
export function parentOf(path: Bytes): Bytes {
  const slash = path.lastIndexOf('/', path.length - 2);
  return slash < 1 ? '' : path.slice(0, slash + 1);
}

/** The children of `prefix` within the sorted `ranges`, in key order. */
export async function* listChildren(
  prefix: Bytes,
  ranges: readonly KeyRange[],
  read: ReadKeys,
): AsyncGenerator<Child> {
  let cursor = '';
  for (const { start, end } of ranges) {
    if (cursor < start) cursor = start;
    while (cursor < end) {
      const { keys, more } = await read({ start: cursor, end });
      for (const key of keys) {
        if (key < cursor) continue;
        const child = childOf(prefix, key);
        cursor = child.isFolder ? prefixRange(child.path).end : `${key}\0`;
        yield child;
      }
      if (!more) break;
    }
  }
}
