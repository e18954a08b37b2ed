// One of etcd's buckets of users or roles, held in memory and written through to the backend. Records stay encoded until they
// are used, because a decoded one takes several times as much of the heap.
import {
  asBuffer,
  FatalError,
  keyFromLatin1,
  latin1Key,
  StringMap,
  utf8Bytes,
  utf8Text,
} from '@quorate/base';
import { cursor, type MessageType, readTag, skipField } from '@quorate/proto';
import { type AuthRecordBucket, authRecordKey, type Backend } from '@quorate/storage';
import { compareUtf8 } from '@quorate/v2store';
import { bucketEntries } from '../tables/bucket-entries.ts';
import { BoundedCache } from './bounded-cache.ts';
import { AUTH_CACHE_BYTES, DECODED_RECORD_BYTES } from './limits.ts';

export type AuthBackend = Pick<Backend, 'get' | 'put' | 'delete' | 'range'>;

/** A record up to this length is a latin-1 string, which then takes less of the heap than the header of a buffer. */
const MAX_STRING_BYTES = 160;

type Encoded = string | Uint8Array;

export class Records<T extends { readonly name: Uint8Array }> {
  readonly #backend: AuthBackend;
  readonly #bucket: AuthRecordBucket;
  readonly #codec: MessageType<T>;
  readonly #itemBytesOf: (record: T) => number;
  readonly #byName = new StringMap<Encoded>();
  readonly #decoded = new BoundedCache<T>();
  /** Of all records. */
  encodedBytes = 0;
  /** Each of a user's roles and of a role's permissions is a field. */
  fields = 0;
  /** Of any one record since the start. */
  maxEncodedBytes = 0;
  maxFields = 0;
  maxDecodedBytes = 0;

  /**
   * @param itemBytesOf the heap that a user's roles or a role's permissions take when they are decoded
   * @throws FatalError if a stored record is damaged
   */
  constructor(
    backend: AuthBackend,
    bucket: AuthRecordBucket,
    codec: MessageType<T>,
    itemBytesOf: (record: T) => number,
  ) {
    this.#itemBytesOf = itemBytesOf;
    this.#backend = backend;
    this.#bucket = bucket;
    this.#codec = codec;
    for (const { key, value } of bucketEntries(backend, bucket)) {
      try {
        this.#load(value);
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
    const bytes = DECODED_RECORD_BYTES + this.#itemBytesOf(record) + encoded.length;
    // The heap need not have room for two large records.
    return bytes > AUTH_CACHE_BYTES ? record : this.#decoded.add(name, record, bytes);
  }

  /** The total of those records that exist, without decoding them. */
  measure(names: readonly string[]): { encodedBytes: number; fields: number } {
    const total = { encodedBytes: 0, fields: 0 };
    for (const name of names) {
      const encoded = this.#byName.get(name) ?? '';
      total.encodedBytes += encoded.length;
      total.fields += countFields(typeof encoded === 'string' ? keyFromLatin1(encoded) : encoded);
    }
    return total;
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

  /** A call of its own, so that the decoded record is garbage before the next is decoded. */
  #load(encoded: Uint8Array): void {
    this.#remember(this.#codec.decode(encoded), encoded);
  }

  /** Keeps a private copy, so that no record keeps a network or log buffer alive. */
  #remember(record: T, encoded: Uint8Array): void {
    const name = utf8Text(record.name);
    const fields = countFields(encoded);
    this.#uncount(name);
    this.#byName.set(name, encoded.length <= MAX_STRING_BYTES ? latin1Key(encoded) : new Uint8Array(encoded));
    this.encodedBytes += encoded.length;
    this.fields += fields;
    this.maxEncodedBytes = Math.max(this.maxEncodedBytes, encoded.length);
    this.maxFields = Math.max(this.maxFields, fields);
    this.maxDecodedBytes = Math.max(this.maxDecodedBytes, this.#itemBytesOf(record));
  }

  #uncount(name: string): void {
    if (!this.has(name)) return;
    const { encodedBytes, fields } = this.measure([name]);
    this.encodedBytes -= encodedBytes;
    this.fields -= fields;
    this.#decoded.delete(name);
  }
}

function countFields(message: Uint8Array): number {
  let count = 0;
  for (let at = 0; at < message.length; count++) {
    const tag = readTag(message, at, message.length);
    at = skipField(message, cursor.pos, message.length, tag);
  }
  return count;
}
