// All watchers of a store. An open watcher is in one of three states:
// - synced: receives events in the next event loop turn, so writers get responses first and events are batched;
// - unsynced: lags, and catches up from history in time slices, sharing each read with other watchers;
// - paused: its sink is full; nothing is buffered, and only the revision to resume from is kept.
import { assert, type Clock, clearTimer, type Random, Scratch, type Timer } from '@quorate/base';
import { EventReader, type WatchSource } from './event-reader.ts';
import { StoredEvent } from './events.ts';
import { HubWatcher, WatchState } from './hub-watcher.ts';
import { countEvents, LargeRevision } from './large-revision.ts';
import {
  gatheredEventBytes,
  gatheredGroupBytes,
  maxWatchersPerSync,
  watchBatchBytes,
  watchResyncMs,
  watchSyncMs,
  watchTurnMs,
} from './limits.ts';
import {
  MvccError,
  MvccErrorKind,
  type WatchEvent,
  type Watcher,
  type WatchHub,
  type WatchHubStats,
  type WatchQuery,
  type WatchSink,
} from './types.ts';
import { type WatcherGroup, WatcherSet } from './watcher-set.ts';

export class StoreWatchHub implements WatchHub {
  private readonly source: WatchSource;
  private readonly clock: Clock;
  private readonly random: Random;
  private readonly onError: (error: Error) => void;
  private readonly syncedSet: WatcherSet<HubWatcher>;
  /** In the order in which they are synced. */
  private readonly unsynced = new Set<HubWatcher>();
  private paused = 0;
  private eventsSent = 0;
  private syncScheduled = false;
  /** When the current batch of unsynced watchers rotates to the back of the queue. */
  private turnUntilMs = 0;
  private resyncTimer: Timer | undefined;
  private closed = false;
  private readonly history: EventReader;
  /** The rest of the catch-up under way: one revision may take many slices. */
  private catchingUp: Generator<void, void> | undefined;
  /** The watchers of the last step of the catch-up. Building their set costs more than matching a step's events against it. */
  private lastStep: { readonly watchers: HubWatcher[]; readonly set: WatcherSet<HubWatcher> } | undefined;
  /** The sliced txn under way, and the watchers that miss a part of it: they became synced too late, or it did not fit. */
  private sliced: { readonly events: LargeRevision<HubWatcher>; readonly late: Set<HubWatcher> } | undefined;
  /** Groups with gathered events. */
  private touched: WatcherGroup<HubWatcher>[] = [];
  private gatheredBytes = 0;
  private readonly maxGatheredBytes: number;
  /** Groups for which the current event did not fit `maxGatheredBytes`. */
  private overflowed: WatcherGroup<HubWatcher>[] = [];
  /** First revision of which events were gathered and not delivered; 0 while there are none. */
  private firstGathered = 0;
  /** The events of each txn that is not delivered yet. They borrow their records from the cache and from `previousRecords`. */
  private borrowing: StoredEvent[][] = [];
  private readonly previousRecords = new Scratch();
  /** A sink may start another delivery. */
  private deliveryDepth = 0;
  private isDeliveringHistory = false;
  // The event being matched. It is a field so that the visitor closure is allocated only once.
  private gathering: StoredEvent | undefined;
  private readonly gatherOne = (group: WatcherGroup<HubWatcher>): void => this.gatherFor(group);
  private readonly gatherIfFits = (group: WatcherGroup<HubWatcher>): void => {
    this.gatheredBytes += group.gathered.length === 0 ? gatheredGroupBytes : gatheredEventBytes;
    // During a delivery, the group may have earlier events that are no longer in `gathered`.
    if (this.gatheredBytes <= this.maxGatheredBytes || this.deliveryDepth > 0) this.gatherFor(group);
    else this.overflowed.push(group);
  };
  private readonly deliverLater = (): void => this.guarded(() => this.deliverGathered());

  constructor(
    source: WatchSource,
    clock: Clock,
    random: Random,
    onError: (error: Error) => void,
    maxGatheredBytes = Number.POSITIVE_INFINITY,
  ) {
    this.maxGatheredBytes = maxGatheredBytes;
    this.source = source;
    this.history = new EventReader(source, () => this.scheduleSync());
    this.clock = clock;
    this.random = random;
    this.onError = onError;
    this.syncedSet = new WatcherSet(random);
  }

  get stats(): WatchHubStats {
    const synced = this.syncedSet.size;
    const unsynced = this.unsynced.size;
    return {
      watchers: synced + unsynced + this.paused,
      synced,
      unsynced,
      paused: this.paused,
      eventsSent: this.eventsSent,
    };
  }

  /** Whether a txn has to make events at all. */
  get active(): boolean {
    return this.syncedSet.size > 0;
  }

  wantsPrevious(key?: string): boolean {
    return this.syncedSet.wantsPrevious(key);
  }

  watch(query: WatchQuery, sink: WatchSink): Watcher {
    const { rangeEnd: end, key } = query;
    const fromKey = end.length === 1 && end[0] === 0;
    if (end.length > 0 && !fromKey && Buffer.compare(key, end) >= 0) {
      throw new MvccError(MvccErrorKind.emptyWatchRange);
    }
    if (this.closed) throw new MvccError(MvccErrorKind.closed);
    const watcher = new HubWatcher(query, sink, this, this.source.revision);
    if (watcher.next > this.source.revision) this.toSynced(watcher);
    else this.toUnsynced(watcher);
    return watcher;
  }

  cancel(watcher: Watcher): void {
    assert(watcher instanceof HubWatcher, 'a watcher of this hub');
    this.leave(watcher);
    watcher.state = WatchState.ended;
  }

  resume(watcher: Watcher): void {
    assert(watcher instanceof HubWatcher, 'a watcher of this hub');
    if (watcher.state !== WatchState.paused) return;
    // The step would take it for a watcher that got all of its events.
    if (this.isDeliveringHistory) return void this.clock.defer(() => this.resume(watcher));
    this.paused--;
    if (watcher.next > this.source.revision) this.toSynced(watcher);
    else this.toUnsynced(watcher);
  }

  /** The first revision that synced watchers have not been given in full. */
  get nextDelivery(): number {
    return this.firstGathered > 0 ? this.firstGathered : this.source.revision + 1;
  }

  /** No event borrows a record of an earlier revision. This also covers the open txn. */
  get oldestBorrowedRevision(): number {
    return this.borrowing[0]?.[0]?.modRevision ?? this.source.revision + 1;
  }

  progress(watchers: Iterable<Watcher>): number | undefined {
    this.deliverGathered();
    const { revision } = this.source;
    for (const watcher of watchers) {
      // A watcher with a future start revision may come from a member that is ahead. Progress must not move it back.
      if (!watcher.synced || watcher.nextRevision > revision + 1) return undefined;
    }
    return revision;
  }

  /** Queues all events of a finished txn. The synced watchers receive them in a later turn. */
  notify(events: StoredEvent[], revision: number): void {
    const before = this.touched.length;
    if (before === 0) this.gatheredBytes = 0;
    for (const event of events) event.beginBorrowing(this.previousRecords);
    try {
      this.gather(this.syncedSet, events, this.gatherIfFits);
    } finally {
      // Reading a damaged record throws after earlier events were gathered.
      if (this.touched.length > 0) this.borrowing.push(events);
    }
    if (before > 0 || this.touched.length === 0) return;
    this.firstGathered = revision;
    this.clock.defer(this.deliverLater);
  }

  /** Begins a sliced txn. @returns the callback for its events */
  beginSliced(): (events: readonly StoredEvent[]) => void {
    const events = new LargeRevision(this.syncedSet);
    const late = new Set<HubWatcher>();
    this.sliced = { events, late };
    return (portion) => {
      for (const group of events.add(portion, this.maxGatheredBytes))
        for (const watchers of group.lists()) for (const watcher of watchers) late.add(watcher);
    };
  }

  /** The sliced txn ends. Called before the store's revision moves. */
  endSliced(): void {
    assert(this.sliced !== undefined, 'a sliced txn is open');
    const revision = this.source.revision + 1;
    this.deliverGathered();
    const { events, late } = this.sliced;
    this.sliced = undefined;
    for (const watcher of late) if (watcher.synced) this.setBack(watcher, revision);
    this.touched = events.finish();
    this.gatheredBytes = 0;
    if (this.touched.length === 0) return;
    this.firstGathered = revision;
    this.clock.defer(this.deliverLater);
  }

  close(): void {
    this.closed = true;
    clearTimer(this.resyncTimer);
    this.resyncTimer = undefined;
  }

  private gather(
    watchers: WatcherSet<HubWatcher>,
    events: readonly StoredEvent[],
    take = this.gatherOne,
  ): void {
    for (const event of events) {
      this.gathering = event;
      watchers.visit(event.key, take);
      if (this.overflowed.length > 0) this.setBackOverflowed(event);
    }
    this.gathering = undefined;
  }

  private setBackOverflowed(event: StoredEvent): void {
    for (const group of this.overflowed) {
      const { modRevision } = group.gathered[0] ?? event;
      for (const watcher of [...group.lists()].flat()) this.setBack(watcher, modRevision);
    }
    this.overflowed = [];
  }

  /** Makes a synced watcher read the history from `revision` on. */
  private setBack(watcher: HubWatcher, revision: number): void {
    this.leave(watcher);
    watcher.next = Math.max(watcher.next, revision);
    this.toUnsynced(watcher);
  }

  private gatherFor(group: WatcherGroup<HubWatcher>): void {
    const event = this.gathering as StoredEvent;
    // Read now: a compaction may take the previous value away before the delivery.
    if (group.wantPrevious > 0) void event.prevKv;
    if (group.gathered.length === 0) this.touched.push(group);
    group.gathered.push(event);
  }

  /** Gives the synced watchers everything up to the store's revision. */
  private deliverGathered(): void {
    if (this.touched.length === 0 || this.closed) return;
    this.firstGathered = 0;
    const { touched } = this;
    this.touched = [];
    const { revision } = this.source;
    this.deliveryDepth++;
    try {
      for (const group of touched) this.deliverToGroup(group, revision + 1);
    } finally {
      if (--this.deliveryDepth === 0 && this.touched.length === 0) this.endBorrowing();
    }
  }

  private endBorrowing(): void {
    for (const events of this.borrowing) for (const event of events) event.endBorrowing();
    this.borrowing = [];
    this.previousRecords.release();
  }

  /** Everything below `next` has been gathered for the group. */
  private deliverToGroup(group: WatcherGroup<HubWatcher>, next: number): void {
    const { gathered } = group;
    group.gathered = [];
    for (let from = 0; from < gathered.length; ) {
      const to = endOfBatch(gathered, from);
      const isLast = to === gathered.length;
      const events = from === 0 && isLast ? gathered : gathered.slice(from, to);
      const through = isLast ? next - 1 : (gathered[to - 1] as WatchEvent).modRevision;
      for (const watchers of group.lists()) this.deliverTo(watchers, events, through);
      from = to;
    }
  }

  private deliverTo(watchers: readonly HubWatcher[], events: readonly WatchEvent[], through: number): void {
    // Copy the list first: a sink call may cancel or pause watchers, which modifies it.
    const first = events[0] as WatchEvent;
    const alike: HubWatcher[] = [];
    let others: HubWatcher[] | undefined;
    for (const watcher of watchers) {
      if (!watcher.open) continue;
      if (watcher.wantsAllFrom(first)) alike.push(watcher);
      else {
        others ??= [];
        others.push(watcher);
      }
    }
    if (alike.length > 0) this.hand(alike, events, through);
    if (others === undefined) return;
    for (const watcher of others) {
      if (!watcher.open) continue;
      const wanted = events.filter((event) => watcher.wants(event));
      if (wanted.length > 0) this.hand([watcher], wanted, through);
    }
  }

  private hand(watchers: readonly HubWatcher[], events: readonly WatchEvent[], through: number): void {
    const { sink } = watchers[0] as HubWatcher;
    if (sink.declines?.(watchers) === true) {
      for (const watcher of watchers) watcher.next = (events[0] as WatchEvent).modRevision;
      this.pause(watchers);
      return;
    }
    for (const watcher of watchers) watcher.next = through + 1;
    this.eventsSent += watchers.length * countEvents(events);
    if (sink.borrowsEvents !== true) keepAll(events);
    if (sink.events(watchers, events, through)) return;
    keepAll(events);
    this.pause(watchers);
  }

  private pause(watchers: readonly HubWatcher[]): void {
    for (const watcher of watchers) {
      // The sink may have ended it in the call.
      if (!watcher.open) continue;
      this.leave(watcher);
      watcher.state = WatchState.paused;
      this.paused++;
    }
  }

  private leave(watcher: HubWatcher): void {
    if (watcher.state === WatchState.synced) this.syncedSet.remove(watcher);
    else if (watcher.state === WatchState.unsynced) this.unsynced.delete(watcher);
    else if (watcher.state === WatchState.paused) this.paused--;
  }

  private toSynced(watcher: HubWatcher): void {
    watcher.state = WatchState.synced;
    this.syncedSet.add(watcher);
    this.sliced?.late.add(watcher);
  }

  private toUnsynced(watcher: HubWatcher): void {
    watcher.state = WatchState.unsynced;
    this.unsynced.add(watcher);
    this.scheduleSync();
  }

  private scheduleSync(): void {
    if (this.syncScheduled || this.closed) return;
    this.syncScheduled = true;
    this.clock.defer(() => {
      this.syncScheduled = false;
      this.guarded(() => this.syncSlices());
    });
    // A sink that throws must not stop catch-up for the others: look again after a while in any case.
    this.resyncTimer ??= this.clock.setTimer(watchResyncMs, () => {
      this.resyncTimer = undefined;
      if (this.unsynced.size > 0) this.scheduleSync();
    });
  }

  private guarded(work: () => void): void {
    if (this.closed) return;
    try {
      work();
    } catch (error) {
      this.onError(error as Error);
    }
  }

  /** Runs several slices per turn, because one turn can write as many revisions as one slice reads. */
  private syncSlices(): void {
    const untilMs = this.clock.nowMs() + watchSyncMs;
    do {
      if (this.history.isFetching) return;
      this.catchingUp ??= this.catchUp();
      if (this.catchingUp.next().done === true || this.unsynced.size === 0) this.catchingUp = undefined;
    } while (this.unsynced.size > 0 && this.clock.nowMs() < untilMs);
    if (this.unsynced.size > 0) this.scheduleSync();
    else this.lastStep = undefined;
  }

  /** A step that is abandoned leaves events in its set, so only a completed step puts it back into `lastStep`. */
  private takeSetOf(watchers: readonly HubWatcher[]): WatcherSet<HubWatcher> {
    const last = this.lastStep;
    this.lastStep = undefined;
    if (last?.watchers.length === watchers.length && last.watchers.every((one, at) => one === watchers[at]))
      return last.set;
    const set = new WatcherSet<HubWatcher>(this.random);
    for (const watcher of watchers) set.add(watcher);
    return set;
  }

  /**
   * Advances one batch of unsynced watchers by one read of the history. Yields for the disk, and between the parts of a large revision.
   */
  private *catchUp(): Generator<void, void> {
    const { source } = this;
    const batch: HubWatcher[] = [];
    let from = Number.POSITIVE_INFINITY;
    for (const watcher of this.unsynced) {
      if (batch.length === maxWatchersPerSync) break;
      batch.push(watcher);
      if (watcher.next < from) from = watcher.next;
    }
    const compacted = batch.filter((watcher) => watcher.next < source.compactRevision);
    if (compacted.length > 0) {
      for (const watcher of compacted) {
        if (watcher.state !== WatchState.unsynced) continue;
        this.cancel(watcher);
        watcher.sink.compacted(watcher, source.compactRevision);
      }
      return;
    }
    if (batch.length === 0) return;
    const { events, through } = yield* this.history.read(from);
    const due = batch.filter((watcher) => watcher.next <= through);
    const members = this.takeSetOf(due);
    const nowMs = this.clock.nowMs();
    const isTurnOver = nowMs >= this.turnUntilMs;
    if (isTurnOver) {
      this.turnUntilMs = nowMs + watchTurnMs;
      // A watcher may have been cancelled while the history was fetched.
      for (const watcher of batch) if (this.unsynced.delete(watcher)) this.unsynced.add(watcher);
    }
    const large = new LargeRevision(members);
    if (events === undefined) {
      for (let sub = 0; from >= source.compactRevision; ) {
        const portion = yield* this.history.portion(through, sub);
        if (portion.events.length === 0) break;
        yield* this.history.preparePrevious(portion.events, members);
        large.add(portion.events);
        sub = portion.nextSub;
        yield;
      }
    } else yield* this.history.preparePrevious(events, members);
    // Some of the events may have gone meanwhile; the next round cancels these watchers.
    if (from < source.compactRevision) return;
    // What was gathered for synced watchers goes first: the two must not mix in `touched`.
    this.deliverGathered();
    if (events === undefined) this.touched = large.finish();
    else this.gather(members, events);
    const { touched } = this;
    this.touched = [];
    this.isDeliveringHistory = true;
    try {
      for (const group of touched) this.deliverToGroup(group, through + 1);
    } finally {
      this.isDeliveringHistory = false;
    }
    if (events !== undefined) this.lastStep = { watchers: due, set: members };
    for (const watcher of batch) {
      if (watcher.state !== WatchState.unsynced) continue;
      if (watcher.next <= through) watcher.next = through + 1;
      if (watcher.next > source.revision) {
        this.unsynced.delete(watcher);
        this.toSynced(watcher);
      }
    }
  }
}

function keepAll(events: readonly WatchEvent[]): void {
  for (const event of events) if (event instanceof StoredEvent) event.keep();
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
