// One of etcd's buckets of users or roles, held in memory and written through to the backend. Records stay encoded until they
// are used, because a decoded one takes several times as much of the heap.
import { asBuffer, FatalError, keyFromLatin1, latin1Key, utf8Bytes, utf8Text } from '@quorate/base';
import type { MessageType } from '@quorate/proto';
import { type AuthRecordBucket, authRecordKey, type Backend } from '@quorate/storage';
import { compareUtf8 } from '@quorate/v2store';
import { bucketEntries } from '../tables/bucket-entries.ts';
import { BoundedCache } from './bounded-cache.ts';
import { DECODED_ITEM_BYTES, DECODED_RECORD_BYTES } from './limits.ts';

export type AuthBackend = Pick<Backend, 'get' | 'put' | 'delete' | 'range'>;

/** A record up to this length is a latin-1 string, which then takes less of the heap than the header of a buffer. */
const MAX_STRING_BYTES = 160;

type Encoded = string | Uint8Array;

export class Records<T extends { readonly name: Uint8Array }> {
  readonly #backend: AuthBackend;
  readonly #bucket: AuthRecordBucket;
  readonly #codec: MessageType<T>;
  readonly #itemsOf: (record: T) => readonly unknown[];
  readonly #byName = new Map<string, Encoded>();
  readonly #decoded = new BoundedCache<T>();
  /** Of all records. */
  encodedBytes = 0;
  items = 0;
  /** Of any one record since the start. */
  maxEncodedBytes = 0;
  maxItems = 0;

  /**
   * @param itemsOf a user's roles, or a role's permissions
   * @throws FatalError if a stored record is damaged
   */
  constructor(
    backend: AuthBackend,
    bucket: AuthRecordBucket,
    codec: MessageType<T>,
    itemsOf: (record: T) => readonly unknown[],
  ) {
    this.#itemsOf = itemsOf;
    this.#backend = backend;
    this.#bucket = bucket;
    this.#codec = codec;
    for (const { key, value } of bucketEntries(backend, bucket)) {
      try {
        this.#remember(codec.decode(value), value);
      } catch (cause) {
        throw new FatalError(
          `record ${JSON.stringify(utf8Text(key))} in bucket ${bucket} is damaged: replace this member or restore a snapshot`,
          { cause },
        );
      }
    }
  }

  get size(): number {
    return this.#byName.size;
  }

  has(name: string): boolean {
    return this.#byName.has(name);
  }

  get(name: string): T | undefined {
    const cached = this.#decoded.get(name);
    if (cached !== undefined) return cached;
    const encoded = this.#byName.get(name);
    if (encoded === undefined) return undefined;
    const record = this.#decode(encoded);
    const bytes = DECODED_RECORD_BYTES + DECODED_ITEM_BYTES * this.#itemsOf(record).length + encoded.length;
    return this.#decoded.add(name, record, bytes);
  }

  /** At least the records that contain the text. */
  *containing(text: string): Generator<T> {
    // A replacement character may stand for any invalid bytes.
    const wanted = text.includes('\ufffd') ? '' : latin1Key(utf8Bytes(text));
    for (const encoded of this.#byName.values()) {
      if (
        typeof encoded === 'string' ? encoded.includes(wanted) : asBuffer(encoded).includes(wanted, 'latin1')
      )
        yield this.#decode(encoded);
    }
  }

  /** In byte order. */
  names(): string[] {
    return [...this.#byName.keys()].sort(compareUtf8);
  }

  put(record: T): void {
    const encoded = this.#codec.encode(record);
    this.#backend.put(this.#bucket, authRecordKey(record.name), encoded);
    this.#remember(record, encoded);
  }

  delete(record: T): void {
    const name = utf8Text(record.name);
    this.#backend.delete(this.#bucket, authRecordKey(record.name));
    this.#uncount(name);
    this.#byName.delete(name);
  }

  #decode(encoded: Encoded): T {
    return this.#codec.decode(typeof encoded === 'string' ? new Uint8Array(keyFromLatin1(encoded)) : encoded);
  }

  /** Keeps a private copy, so that no record keeps a network or log buffer alive. */
  #remember(record: T, encoded: Uint8Array): void {
    const name = utf8Text(record.name);
    const items = this.#itemsOf(record).length;
    this.#uncount(name);
    this.#byName.set(name, encoded.length <= MAX_STRING_BYTES ? latin1Key(encoded) : new Uint8Array(encoded));
    this.encodedBytes += encoded.length;
    this.items += items;
    this.maxEncodedBytes = Math.max(this.maxEncodedBytes, encoded.length);
    this.maxItems = Math.max(this.maxItems, items);
  }

  #uncount(name: string): void {
    const record = this.get(name);
    if (record === undefined) return;
    this.encodedBytes -= (this.#byName.get(name) as Encoded).length;
    this.items -= this.#itemsOf(record).length;
    this.#decoded.delete(name);
  }
}
