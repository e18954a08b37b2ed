// All watchers of a store. An open watcher is in one of three states:
// - synced: receives events in the next event loop turn, so writers get responses first and events are batched;
//   a delivery to many of them takes several turns, and the events of those turns go into the next one;
// - unsynced: lags, and catches up from history in time slices, sharing each read with other watchers;
// - paused: its sink is full; nothing is buffered, and only the revision to resume from is kept.
import {
  assert,
  type Clock,
  clearTimer,
  coverageMark,
  type Random,
  Scratch,
  type Timer,
  TurnBudget,
} from '@quorate/base';
import { EventReader, type WatchSource } from './event-reader.ts';
import type { StoredEvent } from './events.ts';
import { HubWatcher, WatchState } from './hub-watcher.ts';
import { LargeRevision } from './large-revision.ts';
import {
  catchUpPace,
  gatheredEventBytes,
  gatheredGroupBytes,
  keptEventBytes,
  maxMatchesPerStep,
  maxWatchersPerSync,
  watchResyncMs,
  watchSyncRecords,
  watchTurnMs,
} from './limits.ts';
import {
  MvccError,
  MvccErrorKind,
  type Watcher,
  type WatchHub,
  type WatchHubStats,
  type WatchQuery,
  type WatchSink,
} from './types.ts';
import { WatchDelivery } from './watch-delivery.ts';
import { type WatcherGroup, WatcherSet } from './watcher-set.ts';

export class StoreWatchHub implements WatchHub {
  private readonly source: WatchSource;
  private readonly clock: Clock;
  private readonly random: Random;
  private readonly onError: (error: Error) => void;
  private readonly syncedSet: WatcherSet<HubWatcher>;
  /** The unsynced watchers, in the order in which they will catch up. */
  private readonly unsynced = new Set<HubWatcher>();
  private paused = 0;
  private readonly liveDelivery: WatchDelivery;
  /**
   * Delivers past events to unsynced watchers. It does not share the short slices of `historyBudget`, because under constant
   * writes, watchers become synced only if a delivery fits one turn.
   */
  private readonly historyDelivery: WatchDelivery;
  private readonly historyBudget: TurnBudget;
  /** The delivery to synced watchers that is under way, and its first revision. */
  private round: { readonly steps: Generator<void, void>; readonly first: number } | undefined;
  private syncScheduled = false;
  /** The store's revision when the catch-up began, or at its last slice. */
  private lastSyncRevision = 0;
  /** When the current batch of unsynced watchers rotates to the back of the queue. */
  private turnUntilMs = 0;
  private resyncTimer: Timer | undefined;
  private closed = false;
  private readonly history: EventReader;
  /** The rest of the catch-up under way: one revision may take many slices. */
  private catchingUp: Generator<void, void> | undefined;
  /** The watchers of the last step of the catch-up. Building their set costs more than matching a step's events against it. */
  private lastStep: { readonly watchers: HubWatcher[]; readonly set: WatcherSet<HubWatcher> } | undefined;
  /**
   * The open `SlicedWriteTxn`, and the watchers that miss some of its events because they became synced too late, or because the
   * events exceeded `maxGatheredBytes`.
   */
  private sliced: { readonly events: LargeRevision<HubWatcher>; readonly late: Set<HubWatcher> } | undefined;
  /** Groups with gathered events. */
  private touched: WatcherGroup<HubWatcher>[] = [];
  private gatheredBytes = 0;
  private readonly maxGatheredBytes: number;
  /** Groups for which the current event did not fit `maxGatheredBytes`. */
  private readonly overflowed: WatcherGroup<HubWatcher>[] = [];
  /** First revision of which events were gathered and not delivered; 0 while there are none. */
  private firstGathered = 0;
  /** The events of each txn that is not delivered yet. They borrow their records from the cache and from `previousRecords`. */
  private borrowing: StoredEvent[][] = [];
  private readonly previousRecords = new Scratch();
  /** These watchers missed events of the current step of the catch-up, so they stay out of it even if they resume. */
  private readonly pausedInStep = new Set<HubWatcher>();
  private watchersPerStep = maxWatchersPerSync;
  // The event being matched. It is a field so that the visitor closure is allocated only once.
  private gathering: StoredEvent | undefined;
  private readonly gatherIfFits = (group: WatcherGroup<HubWatcher>): void => {
    this.gatheredBytes += group.gathered.length === 0 ? gatheredGroupBytes : gatheredEventBytes;
    if (this.gatheredBytes <= this.maxGatheredBytes)
      gather(group, this.gathering as StoredEvent, this.touched);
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
    this.historyBudget = new TurnBudget(clock, 'bulk');
    this.random = random;
    this.onError = onError;
    this.syncedSet = new WatcherSet(random);
    const pause = this.pause.bind(this);
    this.liveDelivery = new WatchDelivery(clock, { includes: (watcher) => watcher.synced, pause });
    this.historyDelivery = new WatchDelivery(clock, { includes: this.isInStep.bind(this), pause });
  }

  get stats(): WatchHubStats {
    const synced = this.syncedSet.size;
    const unsynced = this.unsynced.size;
    return {
      watchers: synced + unsynced + this.paused,
      synced,
      unsynced,
      paused: this.paused,
      eventsSent: this.liveDelivery.eventsSent + this.historyDelivery.eventsSent,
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
    this.assertOwn(watcher);
    this.leave(watcher);
    watcher.state = WatchState.ended;
  }

  resume(watcher: Watcher): void {
    this.assertOwn(watcher);
    if (watcher.state !== WatchState.paused) return;
    this.paused--;
    if (watcher.next > this.source.revision) this.toSynced(watcher);
    else this.toUnsynced(watcher);
  }

  /** The first revision that synced watchers have not been given in full. */
  get nextDelivery(): number {
    if (this.round !== undefined) return this.round.first;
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
      this.assertOwn(watcher);
      // Under load there may always be a delivery under way, so progress cannot wait for its end.
      if (watcher.synced && watcher.nextRevision <= revision && !this.closed) {
        this.liveDelivery.flush(
          this.syncedSet.groupOf(watcher) as WatcherGroup<HubWatcher>,
          watcher.sink,
          revision,
        );
      }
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
      for (const event of events) this.match(event);
    } finally {
      // Reading a damaged record throws after earlier events were gathered.
      if (this.touched.length > 0) this.borrowing.push(events);
    }
    if (before > 0 || this.touched.length === 0) return;
    this.firstGathered = revision;
    this.liveDelivery.budget.wait(this.deliverLater);
  }

  /** Begins a sliced txn. @returns the callback for its events */
  beginSliced(): (events: readonly StoredEvent[]) => void {
    const events = new LargeRevision(this.syncedSet);
    const late = new Set<HubWatcher>();
    this.sliced = { events, late };
    return (portion) => {
      for (const group of events.add(portion, this.maxGatheredBytes - (this.round ? this.gatheredBytes : 0)))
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
    const before = this.touched.length;
    events.finish(this.touched);
    if (this.round !== undefined) this.gatheredBytes += events.keptBytes;
    if (before > 0 || this.touched.length === 0) return;
    this.firstGathered = revision;
    this.liveDelivery.budget.wait(this.deliverLater);
  }

  close(): void {
    this.closed = true;
    clearTimer(this.resyncTimer);
    this.resyncTimer = undefined;
  }

  private assertOwn(watcher: Watcher): asserts watcher is HubWatcher {
    assert(watcher instanceof HubWatcher && watcher.hub === this, 'a watcher of this hub');
  }

  private match(event: StoredEvent): void {
    const before = this.gatheredBytes;
    this.gathering = event;
    this.syncedSet.visit(event.key, this.gatherIfFits);
    this.gathering = undefined;
    // During a long delivery, events pile up over many turns, so their records count toward the limit too.
    if (this.round !== undefined && this.gatheredBytes > before)
      this.gatheredBytes += keptEventBytes + event.recordBytes;
    if (this.overflowed.length === 0) return;
    for (const group of this.overflowed.splice(0))
      for (const watcher of [...group.lists()].flat()) this.setBack(watcher, event.modRevision);
  }

  /** Makes a synced watcher read the history from its first undelivered event on, or else from `revision`. */
  private setBack(watcher: HubWatcher, revision: number): void {
    coverageMark('a synced watcher is set back to the history');
    const { delivering, gathered } = this.syncedSet.groupOf(watcher) as WatcherGroup<HubWatcher>;
    this.leave(watcher);
    watcher.next = Math.max(watcher.next, (delivering ?? gathered)[0]?.modRevision ?? revision);
    this.toUnsynced(watcher);
  }

  /** Starts to give the synced watchers everything up to the store's revision, unless a delivery is under way. */
  private deliverGathered(): void {
    if (this.touched.length === 0 || this.closed || this.round !== undefined) return;
    const steps = this.liveDelivery.toGroups(this.touched, this.source.revision);
    this.round = { steps, first: this.firstGathered };
    this.firstGathered = 0;
    this.gatheredBytes = 0;
    this.touched = [];
    this.continueRound();
  }

  private continueRound(): void {
    this.liveDelivery.budget.begin();
    let isDone = true;
    try {
      isDone = this.round?.steps.next().done !== false;
    } finally {
      if (isDone) this.round = undefined;
      if (!isDone) {
        coverageMark('a delivery to synced watchers continues in a later turn');
        this.liveDelivery.budget.wait(() => this.guarded(() => this.continueRound()));
      } else if (this.touched.length > 0) this.liveDelivery.budget.wait(this.deliverLater);
      this.endBorrowing();
    }
  }

  /** Undelivered events are copied: deliveries may follow each other without a gap, and the cache must get its memory back. */
  private endBorrowing(): void {
    const { nextDelivery } = this;
    for (const events of this.borrowing) {
      for (const event of events) {
        if (event.modRevision >= nextDelivery) event.keep();
        else event.endBorrowing();
      }
    }
    this.borrowing = [];
    this.previousRecords.release();
  }

  private pause(watchers: readonly HubWatcher[]): void {
    for (const watcher of watchers) {
      // The sink may have cancelled the watcher during the call.
      if (!watcher.open) continue;
      if (!watcher.synced) this.pausedInStep.add(watcher);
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
    if (this.unsynced.size === 0) this.lastSyncRevision = this.source.revision;
    watcher.state = WatchState.unsynced;
    this.unsynced.add(watcher);
    this.scheduleSync();
  }

  private scheduleSync(): void {
    if (this.syncScheduled || this.closed) return;
    this.syncScheduled = true;
    // Use `defer` instead of `TurnBudget.wait`, so that both budgets of the catch-up have ended their last time slices.
    this.clock.defer(() => {
      this.syncScheduled = false;
      if (this.historyBudget.admits()) this.guarded(() => this.syncSlices());
      else this.scheduleSync();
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

  /** Under many writes, a short slice would never overtake them, so the catch-up may take as long as a delivery. */
  private syncSlices(): void {
    const { budget } = this.historyDelivery;
    budget.begin();
    const minSteps = (catchUpPace * (this.source.revision - this.lastSyncRevision)) / watchSyncRecords;
    this.lastSyncRevision = this.source.revision;
    do {
      if (this.history.isFetching) return;
      this.catchingUp ??= this.catchUp();
      if (this.catchingUp.next().done === true || this.unsynced.size === 0) this.catchingUp = undefined;
    } while (this.unsynced.size > 0 && !budget.isSpent && this.historyBudget.admits(minSteps));
    if (this.unsynced.size > 0) {
      coverageMark('a catch-up continues in a later turn');
      this.scheduleSync();
    } else {
      this.lastStep = undefined;
      this.pausedInStep.clear();
      this.watchersPerStep = maxWatchersPerSync;
    }
  }

  private isInStep(watcher: HubWatcher): boolean {
    return watcher.state === WatchState.unsynced && !this.pausedInStep.has(watcher);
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
   * Advances one batch of unsynced watchers by one read of the history. Yields for the disk, and between short pieces of work.
   */
  private *catchUp(): Generator<void, void> {
    const { source } = this;
    const batch: HubWatcher[] = [];
    let from = Number.POSITIVE_INFINITY;
    for (const watcher of this.unsynced) {
      if (batch.length === this.watchersPerStep) break;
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
    const reachesEnd = through === source.revision;
    const due = batch.filter((watcher) => watcher.next <= through);
    const members = this.takeSetOf(due);
    const nowMs = this.clock.nowMs();
    const isTurnOver = nowMs >= this.turnUntilMs;
    if (isTurnOver) {
      this.turnUntilMs = nowMs + watchTurnMs;
      // A watcher may have been cancelled while the history was fetched.
      for (const watcher of batch) if (this.unsynced.delete(watcher)) this.unsynced.add(watcher);
    }
    const touched: WatcherGroup<HubWatcher>[] = [];
    const stepEvents = Math.ceil(maxMatchesPerStep / members.size);
    const large = new LargeRevision(members);
    if (events === undefined) {
      for (let sub = 0; from >= source.compactRevision;) {
        const portion = yield* this.history.portion(through, sub);
        if (portion.events.length === 0) break;
        yield* this.history.preparePrevious(portion.events, members);
        for (let at = 0; at < portion.events.length; at += stepEvents) {
          coverageMark('a catch-up reads one revision in several steps');
          large.add(portion.events.slice(at, at + stepEvents));
          yield;
        }
        sub = portion.nextSub;
      }
      large.finish(touched);
    } else {
      yield* this.history.preparePrevious(events, members);
      let matches = 0;
      for (const event of events) {
        if (from < source.compactRevision) return;
        members.visit(event.key, (group) => {
          matches++;
          gather(group, event, touched);
        });
        if (matches < maxMatchesPerStep) continue;
        matches = 0;
        yield;
      }
    }
    // Some of the events may have gone meanwhile; the next round cancels these watchers.
    if (from < source.compactRevision) return;
    this.pausedInStep.clear();
    yield* this.historyDelivery.toGroups(touched, through);
    this.history.adaptSlice({ hasPaused: this.pausedInStep.size > 0 });
    if (events !== undefined) this.lastStep = { watchers: due, set: members };
    for (const watcher of batch) {
      if (!this.isInStep(watcher)) continue;
      if (watcher.next <= through) watcher.next = through + 1;
      if (watcher.next > source.revision) {
        this.unsynced.delete(watcher);
        this.toSynced(watcher);
      }
    }
    // Halve the batch of watchers if writes have overtaken this step, and double it if it has caught up. Under constant writes,
    // only a step that fits one turn ends at the store's revision.
    if (through === source.revision)
      this.watchersPerStep = Math.min(2 * this.watchersPerStep, maxWatchersPerSync);
    else if (reachesEnd) this.watchersPerStep = Math.ceil(batch.length / 2);
  }
}

function gather(
  group: WatcherGroup<HubWatcher>,
  event: StoredEvent,
  touched: WatcherGroup<HubWatcher>[],
): void {
  // Read now: a compaction may take the previous value away before the delivery.
  if (group.wantPrevious > 0) void event.prevKv;
  if (group.gathered.length > 0) return void group.gathered.push(event);
  touched.push(group);
  // Allocate a new list. The empty one may be in V8's old generation, where it would keep its events alive until the next full
  // collection.
  group.gathered = [event];
}
