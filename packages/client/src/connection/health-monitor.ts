/**
 * Monitors one member for the client or a proxy. It keeps the last check's result, and evicts the member's users: its
 * connections, requests or streams. At each interval it calls the owner's `review`, which decides whether to check, and whether
 * to leave the member.
 */
import { type Clock, systemClock, type Timer } from '@quorate/base';

export interface HealthMonitorOptions<Result> {
  /** The pause before the first review, and after each. */
  readonly intervalMs: number;
  /** Checks the member once. Never rejects. */
  readonly probe: () => Promise<Result>;
  /**
   * Calls `check` if one is due, and acts on the result. Never rejects.
   * @param wasUsed whether the member had a user since the previous review
   * @returns whether to review again even if the member has no users
   */
  readonly review: (wasUsed: boolean) => Promise<boolean>;
  readonly clock?: Pick<Clock, 'nowMs' | 'setTimer'>;
}

/** Tells a connection, request or stream to leave the member. */
export type Evict<Reason = Error> = (reason: Reason) => void;

export class HealthMonitor<Result, Reason = Error> {
  /** The result of the last check. */
  result: Result | undefined;
  readonly #options: HealthMonitorOptions<Result>;
  readonly #clock: Pick<Clock, 'nowMs' | 'setTimer'>;
  readonly #users = new Set<Evict<Reason>>();
  #wasUsed = false;
  #checkedAtMs = Number.NEGATIVE_INFINITY;
  #check: Promise<Result> | undefined;
  /** Set until the review that it starts has ended, so that reviews never overlap. */
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(options: HealthMonitorOptions<Result>) {
    this.#options = options;
    this.#clock = options.clock ?? systemClock;
  }

  /** The time since the last check ended; infinite before the first. */
  get resultAgeMs(): number {
    return this.#clock.nowMs() - this.#checkedAtMs;
  }

  /** Schedules a review, unless one is scheduled or running. */
  start(): void {
    if (this.#isStopped) return;
    this.#timer ??= this.#clock.setTimer(this.#options.intervalMs, () => void this.#review());
  }

  /** Ends the reviews for good. */
  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** Keeps the reviews going until the user is evicted or calls the returned function. */
  use(evict: Evict<Reason>): () => void {
    this.#users.add(evict);
    this.#wasUsed = true;
    this.start();
    return () => void this.#users.delete(evict);
  }

  /** Probes the member. Concurrent callers share one probe. */
  check(): Promise<Result> {
    this.#check ??= this.#options.probe().then((result) => {
      this.#check = undefined;
      this.#checkedAtMs = this.#clock.nowMs();
      this.result = result;
      return result;
    });
    return this.#check;
  }

  /** Evicts the current users. A user that registers again at once, for lack of another member, is not evicted a second time. */
  evict(reason: Reason): void {
    for (const evict of [...this.#users]) if (this.#users.delete(evict)) evict(reason);
  }

  async #review(): Promise<void> {
    const wasUsed = this.#wasUsed;
    this.#wasUsed = this.#users.size > 0;
    const goesOn = await this.#options.review(wasUsed);
    this.#timer = undefined;
    if (goesOn || this.#wasUsed) this.start();
  }
}
