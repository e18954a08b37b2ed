// What the key browser and the watch view need from either API.
import type { Bytes } from '@quorate/admin';
import type { Child } from '../../src/model/listing.ts';
import type { Api } from '../state.ts';

export interface Entry {
  readonly key: Bytes;
  readonly value: Bytes;
  /** Revisions in v3, indexes in v2. */
  readonly created: number;
  readonly modified: number;
  readonly version?: number;
  /** Decimal. */
  readonly lease?: string | undefined;
  readonly ttlSeconds?: number | undefined;
}

export interface KeyEvent {
  readonly action: string;
  readonly entry: Entry;
}

/** A new TTL, or in v3 an existing lease. */
export type Expiry = { readonly ttlSeconds: number } | { readonly lease: string } | 'never';

export interface KeyStore {
  readonly api: Api;
  /** The children in order, starting at the path `from`. */
  list(prefix: Bytes, from: Bytes, signal: AbortSignal): AsyncIterable<Child>;
  /** The names of all keys under the prefix, in batches. */
  names(prefix: Bytes, signal: AbortSignal): AsyncIterable<readonly Bytes[]>;
  /** Those of the keys that exist. */
  existing(keys: readonly Bytes[], signal: AbortSignal): Promise<Bytes[]>;
  /** Null if the key does not exist. */
  get(key: Bytes): Promise<Entry | null>;
  /** Compare-and-swap, by default keeping the lease or TTL. False if the key is no longer `expected` (null: absent). */
  put(key: Bytes, value: Bytes, expected: Entry | null, expiry?: Expiry): Promise<boolean>;
  /** False if the key is no longer `expected`. */
  remove(expected: Entry): Promise<boolean>;
  count(prefix: Bytes, signal?: AbortSignal): Promise<number>;
  removePrefix(prefix: Bytes): Promise<void>;
  /** Every key under the prefix, in batches. */
  scan(prefix: Bytes, signal: AbortSignal): AsyncIterable<readonly Entry[]>;
  /** Events after `cursor.position` (0: from now), which it advances. An empty batch confirms that the watch is open. */
  watch(prefix: Bytes, cursor: { position: number }, signal: AbortSignal): AsyncIterable<readonly KeyEvent[]>;
  /** Calls `onOpen` once it is watching, and resolves at the first change without downloading the events. */
  waitForChange(onOpen: () => void, signal: AbortSignal): Promise<void>;
}
