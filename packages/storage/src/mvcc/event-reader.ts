// Reads past events from the backend in bounded batches, for unsynced watchers.
// The store may be written or compacted between any two steps.
import { asBuffer, emptyBytes, keyFromLatin1, type Steps } from '@quorate/base';
import type { Backend, Fetch, RevisionEntry } from '../backend/index.ts';
import { deletionKeyValue, type PreviousReader, StoredEvent } from './events.ts';
import { KeyValueReader } from './key-value.ts';
import {
  fetchedWatchSlices,
  watchBatchBytes,
  watchSliceGrowth,
  watchSyncBytes,
  watchSyncRecords,
} from './limits.ts';
import { EventType, type Prefetcher } from './types.ts';

/** The parts of the store that watches read. */
export interface WatchSource extends Pick<Backend, 'readRevisions' | 'pageCache'> {
  readonly prefetcher?: Prefetcher | undefined;
  readonly revision: number;
  readonly compactRevision: number;
  readonly previous: PreviousReader;
}

export class EventReader {
  readonly #source: WatchSource;
  readonly #reader = new KeyValueReader();
  readonly #resume: () => void;
  /** The prefetched history: the revision at which it continues, and how many more consecutive reads it covers. */
  #fetched = { main: 0, reads: 0 };
  #sliceBytes = watchSyncBytes;
  /** The next step should wait for `resume`. */
  isFetching = false;

  constructor(source: WatchSource, resume: () => void) {
    this.#source = source;
    this.#resume = resume;
  }

  /**
   * All events of the revisions `from` to `through`. If the first revision alone fills a batch, `events` is undefined and
   * `through` is that revision; read it with `portion`.
   */
  *read(from: number): Steps<{ events: StoredEvent[] | undefined; through: number }> {
    const maxBytes = this.#sliceBytes;
    const entries = yield* this.#entries(from, 0, maxBytes);
    let through = this.#source.revision;
    let bytes = 0;
    for (const entry of entries) bytes += entry.value.length;
    if (entries.length >= watchSyncRecords || bytes >= maxBytes) {
      // The last revision may be incomplete.
      const last = (entries.at(-1) as RevisionEntry).main;
      while (entries.at(-1)?.main === last) entries.pop();
      if (entries.length === 0) return { events: undefined, through: last };
      through = last - 1;
    }
    return { events: entries.map((entry) => this.#toEvent(entry)), through };
  }

  /** Call after each `read` is delivered. A sink that pauses takes about one batch, and the rest of the slice must be read again. */
  adaptSlice({ hasPaused }: { readonly hasPaused: boolean }): void {
    const bytes = hasPaused ? watchBatchBytes : Math.ceil(watchSliceGrowth * this.#sliceBytes);
    this.#sliceBytes = Math.min(bytes, watchSyncBytes);
  }

  /** The next events of one revision. There are none at its end. */
  *portion(revision: number, sub: number): Steps<{ events: StoredEvent[]; nextSub: number }> {
    const entries = yield* this.#entries(revision, sub, watchSyncBytes, revision);
    return { events: entries.map((entry) => this.#toEvent(entry)), nextSub: (entries.at(-1)?.sub ?? 0) + 1 };
  }

  /** Afterwards, the previous values that these watchers want can be read without waiting for the disk. */
  *preparePrevious(
    events: readonly StoredEvent[],
    watchers: { wantsPrevious(key?: string): boolean },
  ): Steps {
    const { prefetcher } = this.#source;
    if (prefetcher === undefined || !watchers.wantsPrevious()) return;
    const wanted = events.filter(({ key }) => watchers.wantsPrevious(key));
    if (prefetcher.attempt(() => wanted.map((event) => event.prevKv)) !== null) return;
    const spans = wanted.map(({ key, modRevision }) => ({
      key: keyFromLatin1(key),
      rangeEnd: emptyBytes,
      revision: modRevision - 1,
    }));
    yield* prefetcher.steps(spans, (fetch) => this.#start(fetch));
  }

  /** `through` defaults to the revision of the store in the last step. */
  *#entries(main: number, sub: number, maxBytes: number, through?: number): Steps<RevisionEntry[]> {
    const source = this.#source;
    const read = (): RevisionEntry[] =>
      source.readRevisions(main, sub, (through ?? source.revision) + 1, watchSyncRecords, maxBytes);
    if (source.pageCache === undefined) return read();
    if (this.#fetched.main !== main || this.#fetched.reads === 0) {
      const entries = source.pageCache.attempt(read);
      if (entries !== null) return entries;
      const run = {
        maxRecords: fetchedWatchSlices * watchSyncRecords,
        maxBytes: fetchedWatchSlices * watchSyncBytes,
      };
      const fetch = source.pageCache.fetchOf({ revisions: [main, sub], run });
      if (fetch !== undefined) {
        this.#start(fetch);
        yield;
      }
      this.#fetched.reads = fetchedWatchSlices;
    }
    const entries = read();
    this.#fetched = { main: entries.at(-1)?.main ?? 0, reads: this.#fetched.reads - 1 };
    return entries;
  }

  #start(fetch: Fetch): void {
    this.isFetching = true;
    fetch(() => {
      this.isFetching = false;
      this.#resume();
    });
  }

  #toEvent({ main, tombstone, value }: RevisionEntry): StoredEvent {
    const reader = this.#reader;
    const { previous } = this.#source;
    reader.parse(value);
    const key = asBuffer(value).toString('latin1', reader.keyStart, reader.keyEnd);
    if (!tombstone) return new StoredEvent(EventType.put, key, main, reader.version, value, previous);
    const kv = deletionKeyValue(value.subarray(reader.keyStart, reader.keyEnd), main);
    return new StoredEvent(EventType.delete, key, main, 0, kv, previous);
  }
}
