// A clock for tests, whose time stands still until it is moved.
import type { Clock, Timer } from '../clock.ts';

interface Pending {
  readonly atMs: number;
  readonly fn: () => void;
}

export interface FakeClockOptions {
  /** Default 1000. */
  readonly startMs?: number;
  /** How far the wall clock is ahead of `nowMs`. Default 0. */
  readonly wallOffsetMs?: number;
  /** Deferred calls run as timers without a delay. By default they run in the next turn of the real event loop. */
  readonly defersAsTimers?: boolean;
}

export class FakeClock implements Clock {
  /** Timers set so far. */
  timersSet = 0;
  readonly #options: FakeClockOptions;
  /** In the order in which they were set, which breaks ties. */
  readonly #timers = new Set<Pending>();
  #nowMs: number;

  constructor(options: FakeClockOptions = {}) {
    this.#options = options;
    this.#nowMs = options.startMs ?? 1000;
  }

  get pendingTimers(): number {
    return this.#timers.size;
  }

  nowMs(): number {
    return this.#nowMs;
  }

  wallMs(): number {
    return this.#nowMs + (this.#options.wallOffsetMs ?? 0);
  }

  setTimer(delayMs: number, fn: () => void): Timer {
    const timer = { atMs: this.#nowMs + Math.max(0, delayMs), fn };
    this.timersSet++;
    this.#timers.add(timer);
    return { cancel: () => void this.#timers.delete(timer) };
  }

  defer(fn: () => void): void {
    if (this.#options.defersAsTimers === true) this.setTimer(0, fn);
    else setImmediate(fn);
  }

  /** Runs the next timer that is due by `untilMs`. @returns false if there is none */
  step(untilMs: number): boolean {
    let next: Pending | undefined;
    for (const timer of this.#timers) {
      if (timer.atMs <= untilMs && (next === undefined || timer.atMs < next.atMs)) next = timer;
    }
    if (next === undefined) return false;
    this.#timers.delete(next);
    this.#nowMs = Math.max(this.#nowMs, next.atMs);
    next.fn();
    return true;
  }

  /** Moves the time, and runs the timers that become due. */
  advance(ms: number): void {
    const untilMs = this.#nowMs + ms;
    while (this.step(untilMs));
    this.#nowMs = untilMs;
  }

  /** Like `advance`, but waits for `settle` after each timer. */
  async advanceTo(untilMs: number, settle: () => Promise<void>): Promise<void> {
    while (this.step(untilMs)) await settle();
    this.#nowMs = untilMs;
  }

  /** Moves the time without running anything. */
  skip(ms: number): void {
    this.#nowMs += ms;
  }
}
