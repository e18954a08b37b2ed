// The events of a revision that is too large for one turn of the event loop. They are matched against the watchers and
// encoded portion by portion, then delivered together: a watcher never sees a part of a revision.
import { varintSize, writeVarint } from '@quorate/proto';
import { eventFieldSize, type StoredEvent, writeEventField } from './events.ts';
import {
  eventRunBytes,
  gatheredEventBytes,
  gatheredGroupBytes,
  keptEventBytes,
  minEventRunLength,
} from './limits.ts';
import type { WatchEvent } from './types.ts';
import type { WatcherGroup, WatcherSet, Watching } from './watcher-set.ts';

export class LargeRevision<W extends Watching> {
  readonly #watchers: WatcherSet<W>;
  readonly #byGroup = new Map<WatcherGroup<W>, WatchEvent[]>();
  #keptBytes = 0;

  /** Watchers that join the set after this moment miss events; the caller must keep them out of the delivery. */
  constructor(watchers: WatcherSet<W>) {
    this.#watchers = watchers;
  }

  /**
   * Takes the next events of the revision, as far as they fit `maxBytes` of the heap.
   * @returns the groups that missed some, whose watchers the caller must keep out of the delivery
   */
  add(events: readonly StoredEvent[], maxBytes = Number.POSITIVE_INFINITY): Set<WatcherGroup<W>> {
    const missed = new Set<WatcherGroup<W>>();
    let matchedBytes = 0;
    const matches = new Map<WatcherGroup<W>, StoredEvent[]>();
    for (const event of events) {
      this.#watchers.visit(event.key, (group) => {
        const matched = matches.get(group);
        matchedBytes += matched === undefined ? gatheredGroupBytes : gatheredEventBytes;
        if (this.#keptBytes + matchedBytes > maxBytes) return void missed.add(group);
        // Read now: a compaction may remove the previous value before the delivery.
        if (group.wantPrevious > 0) void event.prevKv;
        (matched ?? listOf(matches, group)).push(event);
      });
    }
    const packed: PackedRuns = new Map();
    for (const [group, matched] of matches) {
      if (missed.has(group)) continue;
      const packs =
        matched.length >= minEventRunLength && [...group.lists()].every((list) => list[0]?.sink.acceptsRuns);
      const kept = packs ? sharedRuns(packed, matched, group.wantPrevious > 0) : matched;
      this.#keptBytes += kept.length * keptEventBytes;
      listOf(this.#byGroup, group).push(...kept);
    }
    return missed;
  }

  get keptBytes(): number {
    return this.#keptBytes;
  }

  /** Hands the events to their groups, and adds those that had none to `touched`. */
  finish(touched: WatcherGroup<W>[]): void {
    for (const [group, events] of this.#byGroup) {
      if (group.gathered.length === 0) touched.push(group);
      group.gathered = group.gathered.concat(events);
    }
  }
}

export function listOf<K, V>(lists: Map<K, V[]>, key: K): V[] {
  let list = lists.get(key);
  if (list === undefined) {
    list = [];
    lists.set(key, list);
  }
  return list;
}

/** The runs that were already packed, keyed by their first event. */
type PackedRuns = Map<
  StoredEvent,
  { events: readonly StoredEvent[]; withPrev: boolean; runs: WatchEvent[] }[]
>;

/** Groups with different ranges share the runs of a portion if they match the same events. */
function sharedRuns(packed: PackedRuns, events: readonly StoredEvent[], withPrev: boolean): WatchEvent[] {
  const candidates = listOf(packed, events[0] as StoredEvent);
  for (const known of candidates) {
    if (known.withPrev !== withPrev || known.events.length !== events.length) continue;
    if (known.events.every((event, at) => event === events[at])) return known.runs;
  }
  const runs = [...runsOf(events, withPrev)];
  candidates.push({ events, withPrev, runs });
  return runs;
}

/** A run holds one type of event, so that filters can take or drop it whole. */
function* runsOf(events: readonly StoredEvent[], withPrev: boolean): Generator<WatchEvent> {
  for (let from = 0, to = 0; from < events.length; from = to) {
    const { type, modRevision, version, kv } = events[from] as StoredEvent;
    for (let bytes = 0; to < events.length; to++) {
      const event = events[to] as StoredEvent;
      bytes += eventFieldSize(event, withPrev);
      if (to > from && (event.type !== type || bytes > eventRunBytes)) break;
    }
    const run = events.slice(from, to);
    const encoded = encodeRun(run, false);
    const encodedWithPrev = withPrev ? encodeRun(run, true) : encoded;
    yield {
      type,
      modRevision,
      version,
      kv: Uint8Array.from(kv),
      encoded,
      encodedWithPrev,
      runLength: run.length,
    };
  }
}

function encodeRun(events: readonly StoredEvent[], withPrev: boolean): Uint8Array {
  const bytes = Buffer.allocUnsafeSlow(
    events.reduce((size, event) => size + eventFieldSize(event, withPrev), 0),
  );
  let at = 0;
  for (const event of events) at = writeEventField(event, withPrev, bytes, at);
  return bytes;
}

/** Encodes values as a repeated, length-delimited protobuf field with a one-byte tag. */
export function repeatedField(tag: number, values: readonly Uint8Array[]): Uint8Array {
  let size = 0;
  for (const { length } of values) size += 1 + varintSize(length) + length;
  // Not from the shared pool: the result outlives its neighbours there and would keep them in memory.
  const bytes = Buffer.allocUnsafeSlow(size);
  let at = 0;
  for (const value of values) {
    bytes[at] = tag;
    at = writeVarint(bytes, at + 1, value.length);
    bytes.set(value, at);
    at += value.length;
  }
  return bytes;
}

/** The number of changes that events stand for, runs included. */
export function countEvents(events: readonly WatchEvent[]): number {
  let count = 0;
  for (const event of events) count += event.runLength ?? 1;
  return count;
}
