// What export, apply and undo need from a cluster. etcdctl implements it over gRPC, and the console over the JSON
// gateway. Both use only etcd's public API.
import type { Bytes } from '../bytes.ts';
import { type KeyRange, prefixRange } from '../key-range.ts';

/** Keys per range request. A page of the largest values stays below the 2 GiB limit of a response. */
const PAGE_KEYS = 500;

export interface StoredKey {
  readonly key: Bytes;
  readonly value: Bytes;
  readonly modRevision: number;
  readonly isLeased: boolean;
}

export interface KeyEvent {
  readonly key: Bytes;
  readonly revision: number;
  readonly kind: 'create' | 'overwrite' | 'delete';
  /** Whether the key has a lease, or had one until it was deleted. */
  readonly isLeased: boolean;
  /** When it happened. Only an archive records that. */
  readonly wallMs?: number;
}

/** One write. It takes effect only if the key is still as in `before`. */
export interface Edit {
  readonly key: Bytes;
  /** Undefined if the key does not exist. */
  readonly before: StoredKey | undefined;
  /** The new value; undefined deletes the key. */
  readonly after: Bytes | undefined;
}

export interface Page {
  readonly keys: readonly StoredKey[];
  readonly more: boolean;
  /** The newest revision of the store, whatever revision was read. */
  readonly currentRevision: number;
}

/** Keys and their history. */
export interface KeyHistory {
  /** @param revision 0 reads the newest state */
  page(range: KeyRange, revision: number, limit: number): Promise<Page>;
  /**
   * Reports the events of the revisions `first` to `last` in order.
   * @returns the first revision that was covered, which is later than `first` if history has been compacted
   */
  events(range: KeyRange, first: number, last: number, report: (event: KeyEvent) => void): Promise<number>;
}

export interface KeySpace extends KeyHistory {
  /**
   * Writes the edits in one transaction. A key that has a lease keeps it.
   * @returns the new revision, or undefined if nothing was written because a key has changed
   */
  commit(edits: readonly Edit[]): Promise<number | undefined>;
}

/** The keys under a prefix at one revision, in key order. */
export interface PrefixState {
  readonly revision: number;
  readonly keys: ReadonlyMap<Bytes, StoredKey>;
}

/** Reads page by page, all at one revision. @param revision 0 reads the newest state */
export async function readPrefix(source: KeyHistory, prefix: Bytes, revision = 0): Promise<PrefixState> {
  const keys = new Map<Bytes, StoredKey>();
  let range = prefixRange(prefix);
  let pinned = revision;
  for (;;) {
    const page = await source.page(range, pinned, PAGE_KEYS);
    pinned ||= page.currentRevision;
    for (const stored of page.keys) keys.set(stored.key, stored);
    const last = page.keys.at(-1);
    if (!page.more || last === undefined) return { revision: pinned, keys };
    range = { start: `${last.key}\0`, end: range.end };
  }
}

export const byKey = (a: { readonly key: Bytes }, b: { readonly key: Bytes }): number =>
  a.key < b.key ? -1 : Number(a.key > b.key);
