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
import {
  AUTH_CACHE_BYTES,
  DECODED_RECORD_BYTES,
  MAX_STRING_RECORD_BYTES,
  MIN_MEASURED_BYTES,
} from './limits.ts';

export type AuthBackend = Pick<Backend, 'get' | 'put' | 'delete' | 'range'>;

type Encoded = string | Uint8Array;

export class Records<T extends { readonly name: Uint8Array }> {
  readonly #backend: AuthBackend;
  readonly #bucket: AuthRecordBucket;
  readonly #codec: MessageType<T>;
  readonly #itemBytesOf: (record: T) => number;
  readonly #byName = new StringMap<Encoded>();
  readonly #decoded = new BoundedCache<T>();
  /** Caches the result of `#itemBytesOf` for long records. */
  readonly #itemBytes = new WeakMap<Uint8Array, number>();
  /** The total over all records. */
  encodedBytes = 0;
  /** The number of protobuf fields in all records. Each of a user's roles and of a role's permissions is one field. */
  fields = 0;
  /** The maximums of any single record since startup. */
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
    // A large record is not cached, because the heap may not have room for two.
    return bytes > AUTH_CACHE_BYTES ? record : this.#decoded.add(name, record, bytes);
  }

  /** The total size of the named records, without decoding them. Missing records count as empty. */
  measure(names: readonly string[]): { encodedBytes: number; fields: number } {
    const total = { encodedBytes: 0, fields: 0 };
    for (const name of names) {
      const encoded = this.#byName.get(name) ?? '';
      total.encodedBytes += encoded.length;
      total.fields += countFields(bytesOf(encoded));
    }
    return total;
  }

  /** Yields all records that contain the text, and possibly others. */
  *containing(text: string): Generator<T> {
    // Match every record if the text has a replacement character, which may stand for any invalid bytes.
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
    const names = [...this.#byName.keys()];
    // The default order is several times faster, and differs only for surrogates.
    return names.some((name) => /[\ud800-\udfff]/.test(name)) ? names.sort(compareUtf8) : names.sort();
  }

  put(record: T): void {
    const encoded = this.#codec.encode(record);
    this.#backend.put(this.#bucket, authRecordKey(record.name), encoded);
    this.#remember(record, encoded);
  }

  /**
   * Replaces consecutive items of an existing record's sorted list, and decodes only the items that a binary search visits.
   * This works because any run of protobuf fields decodes as a record that has only those fields.
   * @param order whether a single field is before the run (negative), in it (zero) or after it
   * @param edit may throw, and nothing has changed then
   */
  editRun(name: string, order: (field: T) => number, edit: (run: T) => T): void {
    const before = bytesOf(this.#byName.get(name) as Encoded);
    const offsets = fieldOffsets(before);
    const decode = (from: number, to: number): T => this.#codec.decode(before, offsets[from], offsets[to]);
    const count = offsets.length - 1;
    let from = 0;
    for (let high = count; from < high;) {
      const middle = (from + high) >>> 1;
      if (order(decode(middle, middle + 1)) < 0) from = middle + 1;
      else high = middle;
    }
    let to = from;
    while (to < count && order(decode(to, to + 1)) === 0) to++;
    const run = decode(from, to);
    const edited = edit(run);
    const inserted = this.#codec.encode(edited);
    const after = joined(before.subarray(0, offsets[from]), inserted, before.subarray(offsets[to]));
    const itemBytes = this.#itemBytes.get(before) ?? this.#itemBytesOf(decode(0, count));
    this.#backend.put(this.#bucket, authRecordKey(decode(0, 1).name), after);
    this.#uncount(name, { encodedBytes: before.length, fields: count });
    this.#keep(
      name,
      after,
      count - (to - from) + countFields(inserted),
      itemBytes - this.#itemBytesOf(run) + this.#itemBytesOf(edited),
    );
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

  /** A separate function, so that each decoded record can be garbage-collected before the next is decoded. */
  #load(encoded: Uint8Array): void {
    this.#remember(this.#codec.decode(encoded), encoded);
  }

  /** Keeps a private copy, so that no record keeps a network or log buffer alive. */
  #remember(record: T, encoded: Uint8Array): void {
    const name = utf8Text(record.name);
    const own = encoded.length <= MAX_STRING_RECORD_BYTES ? encoded : new Uint8Array(encoded);
    if (this.has(name)) this.#uncount(name);
    this.#keep(name, own, countFields(own), this.#itemBytesOf(record));
  }

  #keep(name: string, encoded: Uint8Array, fields: number, itemBytes: number): void {
    this.#byName.set(name, encoded.length <= MAX_STRING_RECORD_BYTES ? latin1Key(encoded) : encoded);
    if (encoded.length >= MIN_MEASURED_BYTES) this.#itemBytes.set(encoded, itemBytes);
    this.encodedBytes += encoded.length;
    this.fields += fields;
    this.maxEncodedBytes = Math.max(this.maxEncodedBytes, encoded.length);
    this.maxFields = Math.max(this.maxFields, fields);
    this.maxDecodedBytes = Math.max(this.maxDecodedBytes, itemBytes);
  }

  #uncount(name: string, { encodedBytes, fields } = this.measure([name])): void {
    this.encodedBytes -= encodedBytes;
    this.fields -= fields;
    this.#decoded.delete(name);
  }
}

function bytesOf(encoded: Encoded): Uint8Array {
  return typeof encoded === 'string' ? keyFromLatin1(encoded) : encoded;
}

/** Unlike `Buffer.concat`, it keeps no pool of buffers alive. */
function joined(head: Uint8Array, middle: Uint8Array, tail: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(head.length + middle.length + tail.length);
  bytes.set(head);
  bytes.set(middle, head.length);
  bytes.set(tail, head.length + middle.length);
  return bytes;
}

function endOfField(message: Uint8Array, at: number): number {
  const tag = readTag(message, at, message.length);
  return skipField(message, cursor.pos, message.length, tag);
}

function countFields(message: Uint8Array): number {
  let count = 0;
  for (let at = 0; at < message.length; at = endOfField(message, at)) count++;
  return count;
}

/** The start of each field, and the end of the last. */
function fieldOffsets(message: Uint8Array): number[] {
  const offsets = [0];
  for (let at = 0; at < message.length; offsets.push(at)) at = endOfField(message, at);
  return offsets;
}
