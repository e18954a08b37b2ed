// Reads past events from the backend in bounded batches, for unsynced watchers.
import { asBuffer } from '@quorate/base';
import type { Backend, RevisionEntry } from '../backend/index.ts';
import { deletionKeyValue, type PreviousReader, StoredEvent } from './events.ts';
import { KeyValueReader } from './key-value.ts';
import { watchSyncBytes, watchSyncRecords } from './limits.ts';
import { EventType } from './types.ts';

/** What watches read of the store. */
export interface WatchSource extends Pick<Backend, 'readRevisions'> {
  readonly revision: number;
  readonly compactRevision: number;
  readonly previous: PreviousReader;
}

export class EventReader {
  readonly #source: WatchSource;
  readonly #reader = new KeyValueReader();

  constructor(source: WatchSource) {
    this.#source = source;
  }

  /**
   * All events of the revisions `from` to `through`. `events` is undefined if the first revision, `through`, fills a
   * portion by itself: read it with `portionsOf`.
   */
  read(from: number): { events: StoredEvent[] | undefined; through: number } {
    let through = this.#source.revision;
    const entries = this.#source.readRevisions(from, 0, through + 1, watchSyncRecords, watchSyncBytes);
    let bytes = 0;
    for (const entry of entries) bytes += entry.value.length;
    if (entries.length >= watchSyncRecords || bytes >= watchSyncBytes) {
      // The last revision may be incomplete.
      const last = (entries.at(-1) as RevisionEntry).main;
      while (entries.at(-1)?.main === last) entries.pop();
      if (entries.length === 0) return { events: undefined, through: last };
      through = last - 1;
    }
    return { events: entries.map((entry) => this.#toEvent(entry)), through };
  }

  /** The events of one revision. Each portion is read when it is asked for. */
  *portionsOf(revision: number): Generator<StoredEvent[]> {
    for (let sub = 0; ; ) {
      const entries = this.#source.readRevisions(
        revision,
        sub,
        revision + 1,
        watchSyncRecords,
        watchSyncBytes,
      );
      const last = entries.at(-1);
      if (last === undefined) return;
      sub = last.sub + 1;
      yield entries.map((entry) => this.#toEvent(entry));
    }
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
