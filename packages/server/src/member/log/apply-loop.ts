// Applies committed entries in order, in time slices. A normal batch is applied in the turn that commits it, and a long backlog
// (restart, catch-up) does not block the event loop. Apply pauses while the backend lags, because uncommitted data is held in
// memory.

import { assert, type Clock, coverageMark, type Steps, TurnBudget } from '@quorate/base';
import { type Entry, EntryType, payloadBytes } from '@quorate/raft';
import type { Fetch } from '@quorate/storage';
import { ENTRY_OVERHEAD_BYTES, MAX_FETCH_WAIT_MS, STORE_POLL_MS } from '../limits.ts';

export interface ApplyHooks {
  /** @returns the steps of an entry that takes more than one */
  apply(entry: Entry): Steps | undefined;
  /** The entry has taken effect. */
  applied?(entry: Entry): void;
  /** `apply` or a step threw. Must stop the loop or throw. */
  failed(error: unknown): void;
  /** False while work that the next entry needs is running on another thread. `drain` does not wait for it. */
  prepare?(entry: Entry): boolean;
  /** The backend holds too much uncommitted data, or a snapshot is overdue. */
  isStoreBehind(): boolean;
  /** Entries were applied, up to `appliedIndex`. */
  progressed(entries: number, durationMs: number): void;
}

export class ApplyLoop {
  readonly #clock: Clock;
  readonly #budget: TurnBudget;
  readonly #hooks: ApplyHooks;
  /** Batches in commit order; `#at` is the next entry of the first. */
  #batches: (readonly Entry[])[] = [];
  #at = 0;
  /** The remaining steps of the entry at `#at`. */
  #steps: Steps | undefined;
  /** The fetch that the last step requested. */
  #fetch: Fetch | undefined;
  /** The entry after this index has waited too long for a fetch, and does not wait for further ones. */
  #overdueIndex = -1;
  #waitingBytes = 0;
  #running = false;
  #scheduled = false;
  #stopped = false;
  #appliedIndex: number;
  #appliedTerm: number;

  constructor(clock: Clock, hooks: ApplyHooks, appliedIndex: number, appliedTerm: number) {
    this.#clock = clock;
    this.#budget = new TurnBudget(clock, 'committed');
    this.#hooks = hooks;
    this.#appliedIndex = appliedIndex;
    this.#appliedTerm = appliedTerm;
  }

  get appliedIndex(): number {
    return this.#appliedIndex;
  }

  /** Term of the entry applied last. */
  get appliedTerm(): number {
    return this.#appliedTerm;
  }

  get isIdle(): boolean {
    return this.#batches.length === 0;
  }

  /** Whether an entry is being applied over several turns. */
  get isMidEntry(): boolean {
    return this.#steps !== undefined;
  }

  /** Approximate memory of the batches that are not fully applied. */
  get waitingBytes(): number {
    return this.#waitingBytes;
  }

  /** The first `limit` queued entries after this index. */
  entriesAfter(index: number, limit: number): Entry[] {
    const entries: Entry[] = [];
    for (const batch of this.#batches) {
      const from = Math.max(0, index + 1 - (batch[0]?.index ?? 0));
      if (entries.push(...batch.slice(from, from + limit - entries.length)) === limit) break;
    }
    return entries;
  }

  /** Called during a step that is not an entry's last: the next one waits for the fetch, except in `drain`. */
  readonly onCold = (fetch: Fetch): void => {
    if (this.#overdueIndex !== this.#appliedIndex) this.#fetch = fetch;
  };

  /** Queues committed entries. Unless apply is paused, has a backlog or has spent its slice, they are applied before this returns. */
  push(entries: readonly Entry[]): void {
    if (this.#stopped) return;
    this.#batches.push(entries);
    this.#waitingBytes += memoryOf(entries);
    if (!this.#running && !this.#scheduled) this.#resume();
  }

  /** Applies all queued entries, ignoring the time slice and the backend's lag. */
  drain(): void {
    if (!this.#running) this.#apply('all');
  }

  stop(): void {
    this.#stopped = true;
    this.#batches = [];
    if (!this.#running) this.#steps?.return();
  }

  #apply(extent: 'slice' | 'all'): void {
    const isSliced = extent === 'slice';
    if (isSliced && this.#hooks.isStoreBehind()) {
      coverageMark('apply waits for the store to commit');
      this.#poll();
      return;
    }
    this.#running = true;
    const startedMs = this.#clock.nowMs();
    let applied = 0;
    let isPreparing = false;
    let steps = 0;
    try {
      while (this.#batches.length > 0) {
        const batch = this.#batches[0] as readonly Entry[];
        while (this.#at < batch.length) {
          // Most entries are very fast, but any of them may take longer than a slice.
          if (isSliced && steps++ > 0 && !this.#budget.admits()) break;
          isPreparing = isSliced && this.#hooks.prepare?.(batch[this.#at] as Entry) === false;
          if (isPreparing) break;
          const isApplied = this.#step(batch[this.#at] as Entry);
          if (this.#stopped) return;
          if (!isSliced) this.#fetch = undefined;
          if (this.#fetch !== undefined) break;
          if (!isApplied) continue;
          this.#at++;
          applied++;
        }
        if (this.#at < batch.length) break;
        this.#batches.shift();
        this.#waitingBytes -= memoryOf(batch);
        this.#at = 0;
      }
    } finally {
      this.#running = false;
      if (this.#stopped) this.#steps?.return();
    }
    this.#startFetch();
    if (applied > 0) this.#hooks.progressed(applied, this.#clock.nowMs() - startedMs);
    if (isPreparing) this.#poll();
    else if (this.#batches.length > 0) this.#schedule();
  }

  /** @returns whether the entry is now applied */
  #step(entry: Entry): boolean {
    if (entry.index <= this.#appliedIndex) return true;
    assert(entry.index === this.#appliedIndex + 1, 'entries are applied without a gap');
    try {
      this.#steps ??= this.#hooks.apply(entry);
      if (this.#steps?.next().done === false) return false;
    } catch (error) {
      this.#hooks.failed(error);
      return false;
    }
    this.#steps = undefined;
    this.#appliedIndex = entry.index;
    this.#appliedTerm = entry.term;
    this.#hooks.applied?.(entry);
    return true;
  }

  #startFetch(): void {
    const fetch = this.#fetch;
    if (fetch === undefined) return;
    this.#fetch = undefined;
    this.#scheduled = true;
    let isOverdue = false;
    const timer = this.#clock.setTimer(MAX_FETCH_WAIT_MS, () => {
      isOverdue = true;
      this.#overdueIndex = this.#appliedIndex;
      this.#resume();
    });
    fetch(() => {
      timer.cancel();
      if (!isOverdue) this.#resume();
    });
  }

  #poll(): void {
    this.#scheduled = true;
    this.#clock.setTimer(STORE_POLL_MS, this.#resume);
  }

  #schedule(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    coverageMark('apply continues in a later turn');
    this.#budget.wait(this.#next);
  }

  readonly #resume = (): void => {
    this.#scheduled = true;
    this.#budget.runOrWait(this.#next);
  };

  readonly #next = (): void => {
    this.#scheduled = false;
    if (!this.#stopped && this.#batches.length > 0) this.#apply('slice');
  };
}

export function changesMembership(entries: readonly Entry[]): boolean {
  return entries.some(({ type }) => type !== EntryType.EntryNormal);
}

function memoryOf(entries: readonly Entry[]): number {
  return payloadBytes(entries) + entries.length * ENTRY_OVERHEAD_BYTES;
}
