/** What every keyspace operation works with: a client, a key prefix and a codec. Not part of the public API. */
import { type KeyValue, type RangeResponse, type ResponseHeader, SortOrder } from '@quorate/proto';
import { describeNumber, type OptionNames } from '../common/ignored-options.ts';
import { DEFAULT_PAGE_SIZE, MAX_DURATION_MS } from '../common/limits.ts';
import { type Bytes, bytesOf, prefixRange, ZERO_KEY } from '../common/range.ts';
import type { CallSettings } from '../connection/caller.ts';
import type { Services } from '../connection/services.ts';
import type { Codec } from './codec.ts';

/** A key with its value and metadata. */
export interface Entry<T> {
  /** Relative to the namespace. */
  readonly key: string;
  readonly value: T;
  readonly version: number;
  readonly createRevision: number;
  readonly modRevision: number;
  /** 0n if the key has no lease. */
  readonly lease: bigint;
}

/** The timeout applies to each request of an operation. */
export type RequestOptions = CallSettings;

export interface ReadOptions extends RequestOptions {
  /** Read at this past revision. */
  readonly revision?: number | undefined;
  /** Read the member's local state, which may be stale but needs no quorum. */
  readonly serializable?: boolean | undefined;
}

export interface ListOptions extends ReadOptions {
  /** Keys per request. Default: 1000. */
  readonly pageSize?: number | undefined;
  /** Stop after this many keys. */
  readonly limit?: number | undefined;
  /**
   * Start after this key in the listing's order, as for the next page. Like an entry's `key`, it is relative to the namespace
   * and includes the prefix. It need not exist. Pass a key that is not UTF-8 as bytes.
   */
  readonly startAfter?: Bytes | undefined;
  /** Descending key order. */
  readonly reverse?: boolean | undefined;
}

export interface KeysOnlyOption {
  /** Do not fetch values; each entry's `value` is undefined. */
  readonly keysOnly?: boolean | undefined;
}

export const REQUEST_OPTIONS: OptionNames<CallSettings> = {
  signal: true,
  timeoutMs: true,
  requireLeader: true,
  repeatable: true,
  idempotent: true,
  metadata: true,
};

export const READ_OPTIONS: OptionNames<ReadOptions> = {
  revision: true,
  serializable: true,
  ...REQUEST_OPTIONS,
};

export const LIST_OPTIONS: OptionNames<ListOptions & KeysOnlyOption> = {
  pageSize: true,
  limit: true,
  startAfter: true,
  reverse: true,
  keysOnly: true,
  ...READ_OPTIONS,
};

export interface KeyRange {
  readonly key: Uint8Array;
  readonly rangeEnd?: Uint8Array;
}

/** The property under which a keyspace exposes its scope to transactions. */
export const SCOPE: unique symbol = Symbol('scope');

export interface Scoped<T, Input> {
  readonly [SCOPE]: Scope<T, Input>;
}

export class Scope<T, Input> {
  /** Lazy, because the client is itself the root keyspace. */
  readonly #client: () => Services;
  readonly #prefix: Uint8Array;
  readonly codec: Codec<T, Input>;

  constructor(client: () => Services, codec: Codec<T, Input>, prefix: Uint8Array = Buffer.alloc(0)) {
    this.#client = client;
    this.#prefix = prefix;
    this.codec = codec;
  }

  get client(): Services {
    return this.#client();
  }

  derive<U, UInput>(codec: Codec<U, UInput>, prefix: Bytes): Scope<U, UInput> {
    return new Scope(this.#client, codec, this.key(prefix, 'prefix'));
  }

  /** The scope of another keyspace that takes part in the same transaction. */
  sibling<U, UInput>(keyspace: Scoped<U, UInput>): Scope<U, UInput> {
    if (keyspace[SCOPE]?.client !== this.client)
      throw new TypeError('in() needs a keyspace of the same client');
    return keyspace[SCOPE];
  }

  /** The key as stored. */
  key(relative: Bytes, argument = 'key'): Buffer {
    return Buffer.concat([this.#prefix, bytesOf(argument, relative)]);
  }

  relative(key: Uint8Array): string {
    return Buffer.from(key).toString('utf8', this.#prefix.length);
  }

  range(prefix: Bytes): KeyRange {
    return prefixRange(this.key(prefix, 'prefix'));
  }

  /** Like `range`, but an accidentally empty prefix cannot select the whole store. */
  rangeToDelete(prefix: Bytes): KeyRange {
    if (this.key(prefix, 'prefix').length === 0) {
      throw new RangeError(
        "an empty prefix would delete every key; call kv.deletePrefix('') if that is intended",
      );
    }
    return this.range(prefix);
  }

  async entry(kv: KeyValue): Promise<Entry<T>> {
    return { ...kv, key: this.relative(kv.key), value: await this.codec.decode(kv.value, kv.key) };
  }

  /** Undefined if no key of the prefix can follow `startAfter`. */
  #rangeToList(prefix: Bytes, { startAfter, reverse }: ListOptions): KeyRange | undefined {
    const start = this.key(prefix, 'prefix');
    const whole = prefixRange(start);
    if (startAfter === undefined) return whole;
    const after = this.key(startAfter, 'startAfter');
    const order = Buffer.compare(after.subarray(0, start.length), start);
    if (reverse === true) {
      if (order > 0) return whole;
      return Buffer.compare(after, whole.key) > 0 ? { ...whole, rangeEnd: after } : undefined;
    }
    if (order < 0) return whole;
    return order === 0 ? { ...whole, key: Buffer.concat([after, ZERO_KEY]) } : undefined;
  }

  /** Reads a prefix in pages, all at the revision of the first. Without `startAfter`, yields at least one page. */
  async *pages(prefix: Bytes, options: ListOptions & KeysOnlyOption): AsyncGenerator<RangeResponse, void> {
    const pageSize = positiveInteger('pageSize', options.pageSize ?? DEFAULT_PAGE_SIZE);
    let remaining =
      options.limit === undefined ? Number.POSITIVE_INFINITY : positiveInteger('limit', options.limit);
    const range = this.#rangeToList(prefix, options);
    if (range === undefined) return;
    const request = {
      ...range,
      keysOnly: options.keysOnly,
      sortOrder: options.reverse === true ? SortOrder.DESCEND : SortOrder.NONE,
      revision: options.revision ?? 0,
      serializable: options.serializable,
    };
    for (;;) {
      const page = await this.client.kv.range({ ...request, limit: Math.min(pageSize, remaining) }, options);
      yield page;
      remaining -= page.kvs.length;
      const last = page.kvs.at(-1);
      if (!page.more || last === undefined || remaining <= 0) return;
      if (request.revision <= 0) request.revision = revisionOf(page);
      if (options.reverse === true) request.rangeEnd = last.key;
      else request.key = Buffer.concat([last.key, ZERO_KEY]);
    }
  }
}

export function revisionOf(response: { readonly header: ResponseHeader | undefined }): number {
  return response.header?.revision ?? 0;
}

export function positiveInteger(name: string, value: number): number {
  if (!Number.isSafeInteger(value) || value < 1)
    throw new RangeError(`${name} must be a positive integer, got ${describeNumber(value)}`);
  return value;
}

/** A length of time, which need not be whole. */
export function duration(name: string, valueMs: number): number {
  if (typeof valueMs !== 'number' || !(valueMs >= 0 && valueMs <= MAX_DURATION_MS))
    throw new RangeError(
      `${name} must be between 0 and ${MAX_DURATION_MS} ms, got ${describeNumber(valueMs)}`,
    );
  return valueMs;
}

export function atMost(name: string, value: number, limit: number): number {
  if (positiveInteger(name, value) > limit)
    throw new RangeError(`${name} must be at most ${limit}, got ${value}`);
  return value;
}
