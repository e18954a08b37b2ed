// Physical compaction: scans the index for obsolete revisions and deletes them from the backend, in batches with
// pauses. A key's oldest revisions are deleted first, so that a crash never makes an overwritten or deleted value look
// current.
import { type Clock, clearTimer, coverageMark, type Timer } from '@quorate/base';
import type { Backend } from '../backend/index.ts';
import { DroppedRevisions, type KeyIndex } from './key-index.ts';
import { indexSliceKeys, sliceMs } from './limits.ts';
import { writeFinishedCompact } from './meta.ts';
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

/** How many slots are visited between checks of the time budget. */
const CLOCK_SLOTS = 256;

export class Compaction {
  private readonly options: CompactionOptions;
  private waiters: Waiter[] = [];
  /** The revision being worked on; 0: none. */
  private working = 0;
  private requested = 0;
  private nextSlot = 0;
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
  }

  get active(): boolean {
    return this.working !== 0;
  }

  /** Works towards `revision`. Resolves when everything below has been removed and that is committed. */
  request(revision: number): Promise<void> {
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
    this.nextSlot = 0;
    this.dropped = new DroppedRevisions();
    this.droppedAt = 0;
    this.begunMs = this.options.clock.nowMs();
    this.waitingSinceMs = this.begunMs;
    this.schedule();
  }

  private schedule(): void {
    if (this.closed) return;
    const { backend, clock, sleepIntervalMs, onError } = this.options;
    // The backend prepares during the pause.
    let awaited = backend.prepareRemovals === undefined ? 1 : 2;
    const ended = (): void => {
      if (--awaited > 0 || this.closed) return;
      try {
        this.slice();
      } catch (error) {
        onError(error as Error);
      }
    };
    this.timer = clock.setTimer(sleepIntervalMs, ended);
    backend.prepareRemovals?.(ended);
  }

  private slice(): void {
    const { clock, scansBelow, index } = this.options;
    if (this.pauses > 0 || scansBelow(this.working, clock.nowMs() - this.waitingSinceMs)) {
      this.schedule();
      return;
    }
    if (this.droppedAt === this.dropped.mains.length) {
      const startedMs = clock.nowMs();
      this.walk();
      this.observer?.indexSlice(clock.nowMs() - startedMs);
      if (this.fetchDropped()) return;
    }
    const startedMs = clock.nowMs();
    this.remove();
    this.observer?.removalSlice(clock.nowMs() - startedMs);
    if (this.nextSlot < index.slots.capacity || this.droppedAt < this.dropped.mains.length) this.schedule();
    else this.finish();
  }

  /** Continues the index scan until it has a batch of revisions to delete, or the slice ends. */
  private walk(): void {
    const { clock, index, batchLimit } = this.options;
    const untilMs = clock.nowMs() + sliceMs;
    this.dropped = new DroppedRevisions();
    this.droppedAt = 0;
    const end = Math.min(index.slots.capacity, this.nextSlot + indexSliceKeys);
    while (this.nextSlot < end && this.dropped.mains.length < batchLimit) {
      const slot = this.nextSlot;
      if (index.slots.isFree(slot) || index.compact(slot, this.working, batchLimit, this.dropped))
        this.nextSlot++;
      if (slot % CLOCK_SLOTS === 0 && clock.nowMs() >= untilMs) break;
    }
  }

  /** Otherwise the writer would wait for these pages, and every commit with it. @returns whether the removal waits for a fetch */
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

  private remove(): void {
    const { backend, batchLimit } = this.options;
    const { mains, subMarks } = this.dropped;
    const allowance = Math.min(batchLimit, backend.removalAllowance?.() ?? batchLimit);
    const end = Math.min(mains.length, this.droppedAt + allowance);
    this.options.counters.compactedRevisions += end - this.droppedAt;
    for (; this.droppedAt < end; this.droppedAt++) {
      const subMark = subMarks[this.droppedAt] as number;
      backend.deleteRevision(mains[this.droppedAt] as number, subMark >> 1, (subMark & 1) === 1);
    }
  }

  private finish(): void {
    const { backend, onError, clock, counters } = this.options;
    const revision = this.working;
    this.working = 0;
    writeFinishedCompact(backend, revision);
    counters.lastCompactionMs = clock.wallMs();
    const durationMs = clock.nowMs() - this.begunMs;
    this.observer?.compacted(durationMs);
    this.options.onCompacted?.(revision, durationMs);
    const done = this.waiters.filter((waiter) => waiter.revision <= revision);
    this.waiters = this.waiters.filter((waiter) => waiter.revision > revision);
    backend.forceCommit().then(
      () => {
        for (const waiter of done) waiter.resolve();
      },
      (error: Error) => {
        for (const waiter of done) waiter.reject(error);
        onError(error);
      },
    );
    if (this.requested > revision) this.begin();
  }
}
