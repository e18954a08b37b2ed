// Computes HashKV at the newest revision from the records in a member's backend. Asking the member at every index would make it
// commit its store each time, so that no crash would leave the store behind the log. At the end of a run, the member's own HashKV
// is compared with this one.
import { latin1Key, utf8Bytes } from '@quorate/base';
import { crc32c } from '@quorate/host';
import { decodeKeyValue, encodeRevisionKey, type MemoryBackend } from '@quorate/storage';

const EMPTY_HASH = crc32c(utf8Bytes('key'));

interface StoredRecord {
  readonly revisionKey: Uint8Array;
  readonly value: Uint8Array;
}

export class StoredHash {
  readonly #backend: MemoryBackend;
  /** Undefined if records were removed, so that all must be read again. */
  #reading: Reading | undefined;

  constructor(backend: MemoryBackend) {
    this.#backend = backend;
    const deleteRevision = backend.deleteRevision.bind(backend);
    backend.deleteRevision = (main, sub, tombstone) => {
      this.#reading = undefined;
      deleteRevision(main, sub, tombstone);
    };
  }

  /** The hash of a store that stands at these revisions, however far its compaction has got. */
  at(revision: number, compactRevision: number): number {
    if (this.#reading?.compactRevision !== compactRevision) this.#reading = new Reading(compactRevision);
    return this.#reading.upTo(this.#backend, revision);
  }
}

/** The incremental hash of a store at one compact revision. It reads each record once. */
class Reading {
  readonly compactRevision: number;
  /** The records that survive the compaction, by key, in revision order. */
  readonly #survivors = new Map<string, StoredRecord>();
  /**
   * The keys in `#survivors` that were written or deleted after the compact revision. etcd leaves their surviving records out of
   * the hash, unless no key exists at all.
   */
  readonly #superseded = new Set<string>();
  readonly #later: StoredRecord[] = [];
  readonly #existing = new Set<string>();
  #revision = 0;
  /** Undefined if it must be computed again, because the set of survivors that it covers has changed. */
  #hash: number | undefined;

  constructor(compactRevision: number) {
    this.compactRevision = compactRevision;
  }

  upTo(backend: MemoryBackend, revision: number): number {
    if (revision > this.#revision) {
      const wasEmpty = this.#existing.size === 0;
      const news = backend.readRevisions(this.#revision + 1, 0, revision + 1, Infinity, Infinity);
      for (const { main, sub, tombstone, value } of news)
        this.#take(main, tombstone, { revisionKey: encodeRevisionKey(main, sub, tombstone), value });
      if (this.#survivors.size > 0 && wasEmpty !== (this.#existing.size === 0)) this.#hash = undefined;
      this.#revision = revision;
    }
    this.#hash ??= this.#later.reduce(hashOn, this.#hashOfSurvivors());
    return this.#hash;
  }

  #take(main: number, tombstone: boolean, record: StoredRecord): void {
    const key = latin1Key(decodeKeyValue(record.value).key);
    if (tombstone) this.#existing.delete(key);
    else this.#existing.add(key);
    if (main <= this.compactRevision) {
      this.#survivors.delete(key);
      if (!tombstone) this.#survivors.set(key, record);
      return;
    }
    this.#later.push(record);
    if (this.#survivors.has(key) && !this.#superseded.has(key)) {
      this.#superseded.add(key);
      this.#hash = undefined;
    } else if (this.#hash !== undefined) this.#hash = hashOn(this.#hash, record);
  }

  #hashOfSurvivors(): number {
    let hash = EMPTY_HASH;
    for (const [key, record] of this.#survivors)
      if (this.#existing.size === 0 || !this.#superseded.has(key)) hash = hashOn(hash, record);
    return hash;
  }
}

function hashOn(hash: number, { revisionKey, value }: StoredRecord): number {
  return crc32c(value, crc32c(revisionKey, hash));
}
