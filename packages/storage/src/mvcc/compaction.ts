// Physical compaction: deletes obsolete revisions from the backend, in batches with pauses. They go in revision order,
// which is the order of the backend's pages, so that each page is rewritten about once.
//
// Invariant: in every commit, the stored revisions of each key are a suffix of its history. `scheduledCompactRev` is
// committed no later than the first deletion, and `finishedCompactRev` no earlier than the last. Recovery depends on
// nothing else: no position is stored, and the order among different keys is free.
//
// Example: key a is put at revision 2 and deleted at 4, key b is put at 3 and 5, and the store is compacted at 5. The
// deletions are 2, 3 and 4, and the process crashes when only the first is committed. At the restart, a has just its
// tombstone, so it is still deleted; had 4 gone before 2, a would exist again. Reads below `scheduledCompactRev` fail,
// so no client sees the partial history. The compaction runs again on the rebuilt index, and deletes 3 and 4.
import { type Clock, clearTimer, coverageMark, type Steps, type Timer, TurnBudget } from '@quorate/base';
import type { Backend } from '../backend/index.ts';
import { DroppedRevisions, type KeyIndex } from './key-index.ts';
import { indexStepKeys, maxCompactionPassKeys, minAwaitedFreedBytes } from './limits.ts';
import { writeFinishedCompact } from './meta.ts';
import { ObsoleteRevisions } from './obsolete-revisions.ts';
import type { MvccCounters, MvccObserver } from './types.ts';

export interface CompactionOptions {
  readonly backend: Backend;
  readonly clock: Clock;
  readonly index: KeyIndex;
  readonly batchLimit: number;
  readonly sleepIntervalMs: number;
  /** Whether an open scan still reads below this revision. Scans whose grace period has expired are failed instead. */
  readonly scansBelow: (revision: number, waitedMs: number) => boolean;
  readonly onError: (error: Error) => void;
  readonly onCompacted?: ((revision: number, durationMs: number) => void) | undefined;
  readonly counters: MvccCounters;
}

interface Waiter {
  readonly revision: number;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

export class Compaction {
  /** The time budget of compaction slices. Hashes share it, because a compaction pauses while they scan the index. */
  readonly budget: TurnBudget;
  /** Whether `expedite` was called for the compactions that are still to complete. */
  isUrgent = false;
  private readonly options: CompactionOptions;
  private waiters: Waiter[] = [];
  /** The revision being worked on; 0: none. */
  private working = 0;
  private requested = 0;
  private finished = 0;
  /** Takes the obsolete revisions out of the index. Undefined once the index has none left. */
  private obsolete: ObsoleteRevisions | undefined;
  /** The hashes that are being computed, by compact revision in ascending order. Each resolves when it has ended. */
  private readonly hashing = new Map<number, Promise<unknown>>();
  /**
   * The store's used bytes at the first removal, including uncommitted writes, which would otherwise hide what the compaction
   * frees.
   */
  private bytesInUse = 0;
  private hasRemoved = false;
  private dropped = new DroppedRevisions();
  private droppedAt = 0;
  private timer: Timer | undefined;
  private waitingSinceMs = 0;
  private pauses = 0;
  private closed = false;
  private begunMs = 0;
  private observer: MvccObserver | undefined;

  constructor(options: CompactionOptions) {
    this.options = options;
    this.budget = new TurnBudget(options.clock, 'maintenance');
  }

  get active(): boolean {
    return this.working !== 0;
  }

  /**
   * A hash pins the pages that deletions free, so all batches but the first wait for it. They do not wait for the hashes of
   * later compactions, which could follow each other without end.
   */
  private get awaitsHash(): boolean {
    const [oldest = Number.POSITIVE_INFINITY] = this.hashing.keys();
    return this.hasRemoved && oldest <= this.working;
  }

  /** The compaction is working, although it deletes nothing: it scans the index, or its hash runs. */
  get isPreparing(): boolean {
    return this.awaitsHash || (this.obsolete !== undefined && this.dropped.mains.length === 0);
  }

  /** Until all requested compactions are complete, a hash that delays one runs at full speed. */
  expedite(): void {
    this.isUrgent = this.active;
  }

  /** Works towards `revision`. Resolves when everything below has been removed and that is committed. */
  request(revision: number, hash?: Promise<unknown>): Promise<void> {
    if (hash !== undefined) {
      const settled = (): boolean => this.hashing.delete(revision);
      this.hashing.set(revision, hash.then(settled, settled));
    }
    this.requested = Math.max(this.requested, revision);
    return new Promise((resolve, reject) => {
      this.waiters.push({ revision, resolve, reject });
      if (this.working === 0) this.begin();
    });
  }

  setObserver(observer: MvccObserver): void {
    this.observer = observer;
  }

  /** Between pause and resume nothing is removed. May be nested. */
  pause(): void {
    this.pauses++;
  }
  resume(): void {
    this.pauses--;
  }

  /** Appends the revisions that were removed from the index but not yet from the backend, as (main, sub) pairs. */
  pendingInto(out: number[]): void {
    const { mains, subMarks } = this.dropped;
    for (let at = this.droppedAt; at < mains.length; at++) {
      coverageMark('a hash skips what a compaction is about to remove');
      out.push(mains[at] as number, (subMarks[at] as number) >> 1);
    }
  }

  /** Stops. An unfinished compaction resumes when the store is reopened. */
  close(error: Error): void {
    this.closed = true;
    clearTimer(this.timer);
    for (const waiter of this.waiters.splice(0)) waiter.reject(error);
  }

  private begin(): void {
    this.working = this.requested;
    this.obsolete = new ObsoleteRevisions(this.options.index, this.working, maxCompactionPassKeys);
    this.hasRemoved = false;
    this.dropped = new DroppedRevisions();
    this.droppedAt = 0;
    this.begunMs = this.options.clock.nowMs();
    this.waitingSinceMs = this.begunMs;
    this.schedule();
  }

  /** @param sinceMs when the pause began */
  private schedule(sinceMs = this.options.clock.nowMs()): void {
    if (this.closed) return;
    const { backend, clock, sleepIntervalMs } = this.options;
    // The backend prepares during the pause.
    let awaited = 2;
    const ended = (): void => {
      if (--awaited === 0) this.budget.runOrWait(() => this.slice(this.batch()));
    };
    this.timer = clock.setTimer(Math.max(0, sleepIntervalMs - (clock.nowMs() - sinceMs)), ended);
    backend.prepareRemovals(ended);
  }

  /** A batch that must wait is abandoned. The next one continues from `dropped`, and asks the backend for a new allowance. */
  private slice(batch: Steps): void {
    if (this.closed) return;
    const { backend, clock, scansBelow, onError } = this.options;
    const { awaitsHash } = this;
    try {
      if (awaitsHash && this.isUrgent) backend.expediteHashes();
      if (this.pauses > 0 || awaitsHash || scansBelow(this.working, clock.nowMs() - this.waitingSinceMs))
        this.schedule();
      else if (batch.next().done !== true) this.budget.wait(() => this.slice(batch));
    } catch (error) {
      onError(error as Error);
    }
  }

  /** The work between two pauses. Yields when a slice is spent. */
  private *batch(): Steps {
    if (yield* this.prepareBatch()) return;
    const removed = yield* this.remove();
    const removedMs = this.options.clock.nowMs();
    // Preparing the next batch now saves a cold store a second pause for each one.
    if (removed > 0 && (yield* this.prepareBatch())) return;
    if (this.obsolete !== undefined || this.droppedAt < this.dropped.mains.length) this.schedule(removedMs);
    else this.finish();
  }

  /** Calls `step` while `hasMore`, and reports the length of each slice. */
  private *repeat(metric: 'indexSlice' | 'removalSlice', hasMore: () => boolean, step: () => void): Steps {
    const { clock } = this.options;
    for (; ; yield) {
      const startedMs = clock.nowMs();
      do for (let count = 0; count < indexStepKeys && hasMore(); count++) step();
      while (hasMore() && this.budget.admits());
      this.observer?.[metric](clock.nowMs() - startedMs);
      if (!hasMore()) return;
      if (metric === 'indexSlice') coverageMark('a compaction scans the index over several turns');
      else coverageMark('a compaction removes a batch over several turns');
    }
  }

  /** Takes the next batch from the index, once the last is deleted. @returns whether a fetch schedules the next slice */
  private *prepareBatch(): Steps<boolean> {
    const { obsolete } = this;
    if (obsolete === undefined || this.droppedAt < this.dropped.mains.length) return false;
    this.dropped = new DroppedRevisions();
    this.droppedAt = 0;
    const { mains } = this.dropped;
    const hasMore = (): boolean => !obsolete.isDone && mains.length < this.options.batchLimit;
    yield* this.repeat('indexSlice', hasMore, () => obsolete.step(this.dropped));
    if (obsolete.isDone) this.obsolete = undefined;
    return mains.length > 0 && this.fetchDropped();
  }

  /**
   * Prefetches the batch's pages if the store is cold. Otherwise the writer thread, and thus every commit, would wait for them.
   * @returns whether the removal waits for a fetch
   */
  private fetchDropped(): boolean {
    const { pageCache } = this.options.backend;
    if (pageCache?.isCold !== true) return false;
    const { mains, subMarks } = this.dropped;
    const fetch = pageCache.fetchOf({
      revisions: mains.flatMap((main, at) => [main, (subMarks[at] as number) >> 1]),
    });
    fetch?.(() => this.schedule());
    return fetch !== undefined;
  }

  /** @returns the number of revisions deleted */
  private *remove(): Steps<number> {
    const { backend, batchLimit, counters } = this.options;
    const { mains, subMarks } = this.dropped;
    const allowance = Math.min(batchLimit, backend.removalAllowance());
    const end = Math.min(mains.length, this.droppedAt + allowance);
    const count = end - this.droppedAt;
    if (end < mains.length) coverageMark('the backend takes only a part of a batch of removals');
    if (!this.hasRemoved) this.bytesInUse = backend.size().bytesInUse + backend.pendingBytes;
    if (!this.hasRemoved && count > 0) backend.beginRemovals();
    const removeNext = (): void => {
      const subMark = subMarks[this.droppedAt] as number;
      backend.deleteRevision(mains[this.droppedAt++] as number, subMark >> 1, (subMark & 1) === 1);
      counters.compactedRevisions++;
    };
    yield* this.repeat('removalSlice', () => this.droppedAt < end, removeNext);
    this.hasRemoved ||= count > 0;
    return count;
  }

  /**
   * A compaction of one batch can end before its hash, which keeps the freed pages from being reused. A request waits for that
   * too if it has freed much, or if the hashes of frequent compactions begin to pile up.
   */
  private hashToAwait(revision: number, hasFreedMuch: boolean): Promise<unknown> | undefined {
    const [oldest = revision] = this.hashing.keys();
    return oldest < revision || hasFreedMuch ? this.hashing.get(revision) : undefined;
  }

  /** Freed pages can be reused only after one more commit, which must not be empty. Otherwise the next write would extend the file. */
  private async releasePages(hash: Promise<unknown> | undefined): Promise<void> {
    const { backend } = this.options;
    if (hash !== undefined) {
      backend.expediteHashes();
      await hash;
    }
    if (this.closed) return;
    writeFinishedCompact(backend, this.finished);
    await backend.forceCommit();
  }

  private finish(): void {
    const { backend, onError, clock, counters } = this.options;
    const revision = this.working;
    this.working = 0;
    this.finished = revision;
    writeFinishedCompact(backend, revision);
    counters.lastCompactionMs = clock.wallMs();
    const durationMs = clock.nowMs() - this.begunMs;
    this.observer?.compacted(durationMs);
    this.options.onCompacted?.(revision, durationMs);
    const done = this.waiters.filter((waiter) => waiter.revision <= revision);
    this.waiters = this.waiters.filter((waiter) => waiter.revision > revision);
    const { isUrgent, bytesInUse } = this;
    const resolve = (): void => {
      for (const waiter of done) waiter.resolve();
    };
    const reject = (error: Error): void => {
      for (const waiter of done) waiter.reject(error);
    };
    backend.forceCommit().then(
      () => {
        const hasFreedMuch = bytesInUse - backend.size().bytesInUse >= minAwaitedFreedBytes;
        const hash = isUrgent ? this.hashToAwait(revision, hasFreedMuch) : undefined;
        if (hasFreedMuch || hash !== undefined) this.releasePages(hash).then(resolve, reject);
        else resolve();
      },
      (error: Error) => {
        reject(error);
        onError(error);
      },
    );
    if (this.requested > revision) this.begin();
    else this.isUrgent = false;
  }
}
