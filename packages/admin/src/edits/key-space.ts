// What export, apply and undo need from a cluster. etcdctl implements it over gRPC, and the console over the JSON
// gateway. Both use only etcd's public API.
import type { Bytes } from '../bytes.ts';
import { type KeyRange, prefixRange } from '../key-range.ts';

/** Keys per range request. A page of the largest values stays below the 2 GiB limit of a response. */
const PAGE_KEYS = 500;
/** Pages start small, and have as many keys as fit this size, judging by the page before. */
const FIRST_PAGE_KEYS = 16;
const PAGE_BYTES = 4 * 1024 * 1024;
/** Heap bytes of a key that is held, besides its name and values. */
const HELD_KEY_BYTES = 200;
/** Node.js keeps a longer text outside the heap. */
const MAX_HEAP_TEXT_BYTES = 1_000_000;
/** The room in a page of V8's heap. Texts of up to half this size share pages, and none spans two. */
const HEAP_PAGE_BYTES = 255 * 1024;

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

/** Reads a prefix page by page, all at one revision, and holds one page at a time. */
export class PrefixCursor {
  /** Known once a key has been asked for. */
  revision: number;
  readonly #source: KeyHistory;
  /** What has not been requested yet. */
  #rest: KeyRange | undefined;
  #limit = FIRST_PAGE_KEYS;
  /** In descending order. */
  #keys: StoredKey[] = [];

  /** @param revision 0 reads the newest state */
  constructor(source: KeyHistory, prefix: Bytes, revision = 0) {
    this.#source = source;
    this.#rest = prefixRange(prefix);
    this.revision = revision;
  }

  /** @returns undefined after the last key */
  async next(): Promise<StoredKey | undefined> {
    if (this.#keys.length > 0 || this.#rest === undefined) return this.#keys.pop();
    const { keys, more, currentRevision } = await this.#source.page(this.#rest, this.revision, this.#limit);
    this.revision ||= currentRevision;
    const last = keys.at(-1);
    this.#rest = more && last !== undefined ? { start: `${last.key}\0`, end: this.#rest.end } : undefined;
    const bytes = keys.reduce((sum, { key, value }) => sum + key.length + value.length, 1);
    this.#limit = Math.min(PAGE_KEYS, Math.ceil((keys.length * PAGE_BYTES) / bytes));
    this.#keys = [...keys].reverse();
    return this.#keys.pop();
  }
}

function heapBytesOf({ length }: Bytes): number {
  if (length > MAX_HEAP_TEXT_BYTES) return 0;
  return length > HEAP_PAGE_BYTES / 2 ? length : HEAP_PAGE_BYTES / Math.floor(HEAP_PAGE_BYTES / length);
}

/**
 * Running out of heap cannot be caught, so keys that would not fit are refused first.
 * @returns a function to call with the name and the values of each key that is held, which throws once they are too many
 */
export function heapGuard(heapBytes = Number.POSITIVE_INFINITY): (...texts: (Bytes | undefined)[]) => void {
  // The rest is for the program and the pages that are being read.
  let freeBytes = Math.max(heapBytes / 4, 0.9 * heapBytes - 6 * PAGE_BYTES);
  return (...texts) => {
    freeBytes -= HELD_KEY_BYTES;
    for (const text of texts) freeBytes -= heapBytesOf(text ?? '');
    if (freeBytes < 0)
      throw new Error(
        `the keys do not fit in a heap of ${Math.round(heapBytes / 2 ** 20)} MiB; choose a narrower prefix, or raise --max-old-space-size in NODE_OPTIONS`,
      );
  };
}

export interface ReadOptions {
  /** Selects the keys to return. Default: all. */
  readonly keeps?: (key: Bytes) => boolean;
  /** The size of the JavaScript heap. Default: unlimited. */
  readonly heapBytes?: number;
  /** Keys and values that the caller already holds in that heap. */
  readonly held?: ReadonlyMap<Bytes, Bytes>;
}

/** @param revision 0 reads the newest state */
export async function readPrefix(
  source: KeyHistory,
  prefix: Bytes,
  revision = 0,
  { keeps = () => true, heapBytes, held }: ReadOptions = {},
): Promise<PrefixState> {
  const keys = new Map<Bytes, StoredKey>();
  const cursor = new PrefixCursor(source, prefix, revision);
  const hold = heapGuard(heapBytes);
  for (const entry of held ?? []) hold(...entry);
  for (let stored = await cursor.next(); stored !== undefined; stored = await cursor.next()) {
    if (!keeps(stored.key)) continue;
    hold(stored.key, stored.value);
    keys.set(stored.key, stored);
  }
  return { revision: cursor.revision, keys };
}

export const byKey = (a: { readonly key: Bytes }, b: { readonly key: Bytes }): number =>
  a.key < b.key ? -1 : Number(a.key > b.key);
