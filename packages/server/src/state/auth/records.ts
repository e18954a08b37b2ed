// One of etcd's buckets of users or roles, held in memory and written through to the backend.
import { compareBytes, emptyBytes, FatalError, utf8Text } from '@quorate/base';
import type { MessageType } from '@quorate/proto';
import { type AuthRecordBucket, authRecordKey, type Backend } from '@quorate/storage';

export type AuthBackend = Pick<Backend, 'get' | 'put' | 'delete' | 'range'>;

export class Records<T extends { readonly name: Uint8Array }> {
  readonly #backend: AuthBackend;
  readonly #bucket: AuthRecordBucket;
  readonly #codec: MessageType<T>;
  readonly #byName = new Map<string, T>();

  /** @throws FatalError if a stored record is damaged */
  constructor(backend: AuthBackend, bucket: AuthRecordBucket, codec: MessageType<T>) {
    this.#backend = backend;
    this.#bucket = bucket;
    this.#codec = codec;
    for (const { key, value } of backend.range(bucket, emptyBytes, undefined, 0)) {
      try {
        this.#remember(value);
      } catch (cause) {
        throw new FatalError(
          `record ${JSON.stringify(utf8Text(key))} in bucket ${bucket} is damaged: replace this member or restore a snapshot`,
          { cause },
        );
      }
    }
  }

  get(name: string): T | undefined {
    return this.#byName.get(name);
  }

  values(): Iterable<T> {
    return this.#byName.values();
  }

  /** In byte order. */
  names(): string[] {
    return Array.from(this.values(), ({ name }) => name)
      .sort(compareBytes)
      .map(utf8Text);
  }

  put(record: T): void {
    const encoded = this.#codec.encode(record);
    this.#backend.put(this.#bucket, authRecordKey(record.name), encoded);
    this.#remember(encoded);
  }

  delete(record: T): void {
    this.#backend.delete(this.#bucket, authRecordKey(record.name));
    this.#byName.delete(utf8Text(record.name));
  }

  /** Decodes a private copy, so that no record keeps a network or log buffer alive. */
  #remember(encoded: Uint8Array): void {
    const record = this.#codec.decode(new Uint8Array(encoded));
    this.#byName.set(utf8Text(record.name), record);
  }
}
