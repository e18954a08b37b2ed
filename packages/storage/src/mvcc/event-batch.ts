// Splits a group's events into batches of whole revisions, and selects each watcher's part of a batch.
import type { HubWatcher } from './hub-watcher.ts';
import { watchBatchBytes } from './limits.ts';
import type { WatchEvent } from './types.ts';

const noEvents: readonly WatchEvent[] = [];

export class EventBatch {
  readonly events: readonly WatchEvent[];
  /** The batch holds the group's events up to this revision. */
  readonly through: number;
  /** The cached selections of events, keyed by the watchers' filters and first revision. */
  #selections: Map<string, readonly WatchEvent[]> | undefined;

  /** The batch that starts at index `from` of `all`, which is complete up to the revision `through`. */
  constructor(all: readonly WatchEvent[], from: number, through: number) {
    const to = endOfBatch(all, from);
    const isLast = to === all.length;
    this.events = from === 0 && isLast ? all : all.slice(from, to);
    this.through = isLast ? through : (all[to - 1] as WatchEvent).modRevision;
  }

  /** Watchers with the same filters and position get the same array. */
  wantedBy(watcher: HubWatcher): readonly WatchEvent[] {
    const first = this.events[0] as WatchEvent;
    if (watcher.wantsAllFrom(first)) return this.events;
    if (watcher.next > this.through) return noEvents;
    this.#selections ??= new Map();
    const name = `${watcher.filters} ${Math.max(watcher.next, first.modRevision)}`;
    const wanted = this.#selections.get(name) ?? this.events.filter((event) => watcher.wants(event));
    this.#selections.set(name, wanted);
    return wanted;
  }
}

/** The exclusive end index of the batch that starts at `from`: whole revisions of about `watchBatchBytes` in total. */
function endOfBatch(events: readonly WatchEvent[], from: number): number {
  let bytes = 0;
  let to = from;
  while (to < events.length) {
    const { modRevision } = events[to] as WatchEvent;
    while (to < events.length && (events[to] as WatchEvent).modRevision === modRevision) {
      const event = events[to] as WatchEvent;
      bytes += (event.runLength === undefined ? event.kv : event.encoded).length;
      to++;
    }
    if (bytes >= watchBatchBytes) break;
  }
  return to;
}
