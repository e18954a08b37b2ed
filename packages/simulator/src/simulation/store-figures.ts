// The hash and the size of an in-memory store, which members and checkers request constantly. Each is updated incrementally from
// its last value, unless the records behind that value have changed. They equal the backend's own results; a test compares them.
import type { Clock } from '@quorate/base';
import { crc32c } from '@quorate/host';
import {
  type BackendSize,
  encodeRevisionKey,
  type HashRevisionsQuery,
  type MemoryBackend,
} from '@quorate/storage';

const REVISION_KEY_BYTES = encodeRevisionKey(0, 0, false).length;
const TOMBSTONE_KEY_BYTES = encodeRevisionKey(0, 0, true).length;

/** Makes a backend maintain its figures incrementally from now on. */
export function keepFigures(backend: MemoryBackend, clock: Clock): void {
  const figures = new StoreFigures(backend, clock);
  const { appendRevision, deleteRevision, put, delete: remove } = backend;
  backend.size = () => figures.size();
  backend.hashRevisions = (query) => figures.hashRevisions(query);
  backend.appendRevision = (main, sub, tombstone, bytes, start, end) => {
    figures.revision(main, sub, tombstone, end - start);
    appendRevision.call(backend, main, sub, tombstone, bytes, start, end);
  };
  backend.deleteRevision = (main, sub, tombstone) => {
    figures.revision(main, sub, tombstone, undefined);
    deleteRevision.call(backend, main, sub, tombstone);
  };
  backend.put = (bucket, key, value) => {
    figures.record(bucket, key, value.length);
    put.call(backend, bucket, key, value);
  };
  backend.delete = (bucket, key) => {
    figures.record(bucket, key, undefined);
    remove.call(backend, bucket, key);
  };
}

class StoreFigures {
  readonly #backend: MemoryBackend;
  readonly #clock: Clock;
  readonly #measure: () => BackendSize;
  readonly #hashAfresh: (query: HashRevisionsQuery) => Promise<number>;
  /** Undefined until somebody asks for it. */
  #bytes: number | undefined;
  /** The last hash, while the records that it covers are unchanged. */
  #hashed: { readonly query: HashRevisionsQuery; readonly hash: number } | undefined;
  /** The highest revision that any hash has covered. */
  #hashedUpTo = 0;
  /** Counts the changes to revisions that a hash may have covered. */
  #rewrites = 0;

  constructor(backend: MemoryBackend, clock: Clock) {
    this.#backend = backend;
    this.#clock = clock;
    this.#measure = backend.size.bind(backend);
    this.#hashAfresh = backend.hashRevisions.bind(backend);
  }

  size(): BackendSize {
    this.#bytes ??= this.#measure().bytes;
    return { bytes: this.#bytes, bytesInUse: this.#bytes, quotaBytes: this.#bytes };
  }

  hashRevisions(query: HashRevisionsQuery): Promise<number> {
    const before = this.#hashed;
    if (before !== undefined && carriesOn(before.query, query)) {
      const hash = this.#hashOn(before.hash, before.query.revision, query.revision);
      this.#hashed = { query, hash };
      this.#hashedUpTo = Math.max(this.#hashedUpTo, query.revision);
      return new Promise((resolve) => this.#clock.defer(() => resolve(hash)));
    }
    this.#hashedUpTo = Math.max(this.#hashedUpTo, query.revision);
    const rewrites = this.#rewrites;
    const answer = this.#hashAfresh(query);
    void answer.then((hash) => {
      if (rewrites === this.#rewrites) this.#hashed = { query, hash };
    });
    return answer;
  }

  /** Extends a hash with the revisions after `upTo`. */
  #hashOn(hash: number, upTo: number, revision: number): number {
    if (revision === upTo) return hash;
    const start = encodeRevisionKey(upTo + 1, 0, false);
    const end = encodeRevisionKey(revision + 1, 0, false);
    let crc = hash;
    for (const { key, value } of this.#backend.range('key', start, end, 0))
      crc = crc32c(value, crc32c(key, crc));
    return crc;
  }

  /** A revision is about to be written, with `length` bytes, or removed. */
  revision(main: number, sub: number, tombstone: boolean, length: number | undefined): void {
    if (main <= this.#hashedUpTo) this.#rewritten();
    if (this.#bytes === undefined) return;
    const before = this.#backend.getRevision(main, sub, tombstone);
    this.#resized(tombstone ? TOMBSTONE_KEY_BYTES : REVISION_KEY_BYTES, before, length);
  }

  /** A record of some bucket is about to be written or removed. */
  record(bucket: Parameters<MemoryBackend['put']>[0], key: Uint8Array, length: number | undefined): void {
    if (bucket === 'key') this.#rewritten();
    if (this.#bytes === undefined) return;
    this.#resized(key.length, this.#backend.get(bucket, key), length);
  }

  #rewritten(): void {
    this.#rewrites++;
    this.#hashed = undefined;
  }

  #resized(keyLength: number, before: Uint8Array | undefined, length: number | undefined): void {
    if (this.#bytes === undefined) return;
    if (before !== undefined) this.#bytes -= keyLength + before.length;
    if (length !== undefined) this.#bytes += keyLength + length;
  }
}

/** Whether a query covers exactly the records of the previous query, plus later revisions. */
function carriesOn(before: HashRevisionsQuery, query: HashRevisionsQuery): boolean {
  const { revision, compactRevision, skip } = before;
  return (
    query.revision >= revision &&
    // Only revisions up to the compaction may be skipped.
    revision >= compactRevision &&
    query.compactRevision === compactRevision &&
    query.skip.length === skip.length &&
    query.skip.every((part, at) => part === skip[at])
  );
}
