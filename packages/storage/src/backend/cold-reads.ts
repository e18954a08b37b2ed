// Detects when reads of the memory map wait for the disk, and then interrupts the reads whose callers can wait for a fetch
// instead.
import type { Clock } from '@quorate/base';
import { coldAfterFaults, coldForMs, slowReadMs } from './limits.ts';
import type { Fetch, FetchRequest, PageCache } from './types.ts';

export interface ColdReadsOptions {
  readonly clock: Pick<Clock, 'nowMs'>;
  /** A counter of page faults, which tells a wait for the disk from one for a CPU or the garbage collector. */
  faults(): number;
  /** The first revision that needs no fetch, because it and all later ones are still in memory. */
  firstPendingRevision(): number;
  fetch(request: FetchRequest, done: (hasMissed: boolean) => void): void;
}

const interruption = /* @__PURE__ */ new Error('a read of a cold store was interrupted');

export class ColdReads implements PageCache {
  readonly #options: ColdReadsOptions;
  #coldUntilMs: number | undefined;
  #mayInterrupt = false;
  #startedMs = 0;
  #faults: number;
  #faultsInARow = 0;

  constructor(options: ColdReadsOptions) {
    this.#options = options;
    this.#faults = options.faults();
  }

  get isCold(): boolean {
    if (this.#coldUntilMs !== undefined && this.#options.clock.nowMs() >= this.#coldUntilMs)
      this.#coldUntilMs = undefined;
    return this.#coldUntilMs !== undefined;
  }

  attempt<T>(read: () => T): T | null {
    const before = this.#mayInterrupt;
    this.#mayInterrupt = true;
    try {
      return read();
    } catch (error) {
      if (error !== interruption) throw error;
      return null;
    } finally {
      this.#mayInterrupt = before;
    }
  }

  fetchOf(request: FetchRequest): Fetch | undefined {
    const pendingFrom = this.#options.firstPendingRevision();
    const revisions = request.revisions.filter((_, at, all) => (all[at & ~1] as number) < pendingFrom);
    if (revisions.length === 0) return undefined;
    return (resume) =>
      this.#options.fetch({ ...request, revisions }, (hasMissed) => {
        if (hasMissed) this.#turnCold();
        resume();
      });
  }

  /** Call before one or more reads of the file. Throws to interrupt an attempt. */
  begin(): void {
    this.proceed();
    this.#startedMs = this.#options.clock.nowMs();
  }

  /** Call before each further read. Throws to interrupt an attempt. */
  proceed(): void {
    if (this.#mayInterrupt && this.isCold) throw interruption;
  }

  /** After each read. */
  end(): void {
    const nowMs = this.#options.clock.nowMs();
    if (nowMs - this.#startedMs >= slowReadMs) this.checkFaults();
    this.#startedMs = nowMs;
  }

  /** Call when a read may have waited for the disk since the last call. */
  checkFaults(): void {
    const faults = this.#options.faults();
    this.#faultsInARow = faults === this.#faults ? 0 : this.#faultsInARow + 1;
    this.#faults = faults;
    if (this.#faultsInARow >= coldAfterFaults) this.#turnCold();
  }

  #turnCold(): void {
    this.#coldUntilMs = this.#options.clock.nowMs() + coldForMs;
  }
}
