// The clock of one simulated machine: virtual time at its own rate, a wall clock that can be set, and time that passes
// while its process is kept busy (a slow disk, a pause), during which none of its events run.
import { type Clock, coverageMark, type Timer } from '@quorate/base';
import { type Age, NEW_CLUSTER } from './age.ts';
import { type EventOwner, type Scheduler, TURN_MS } from './scheduler.ts';

export class SimClock implements Clock, EventOwner {
  life = 0;
  busyUntilMs = 0;
  /** Local milliseconds in a millisecond of the world. */
  readonly rate: number;
  /** The local time that the process has spent paused. */
  pausedMs = 0;
  wallOffsetMs = 0;
  #latestOffsetMs = 0;
  #earliestOffsetMs = 0;
  readonly #scheduler: Scheduler;
  readonly #turnMs: number;
  readonly #uptimeMs: number;
  /** The wall clock when `nowMs` was 0. */
  readonly #wallStartMs: number;

  constructor(
    scheduler: Scheduler,
    rate: number,
    { uptimeMs, wallMs }: Age = NEW_CLUSTER,
    turnMs: number = TURN_MS,
  ) {
    this.#turnMs = turnMs;
    this.#uptimeMs = uptimeMs;
    this.#wallStartMs = wallMs - uptimeMs;
    this.#scheduler = scheduler;
    this.rate = rate;
  }

  /** The world time that this machine has reached. */
  get worldMs(): number {
    return Math.max(this.#scheduler.nowMs, this.busyUntilMs);
  }

  nowMs(): number {
    return this.localMs(this.worldMs);
  }

  /** What `nowMs` returns at a time of the world. */
  localMs(worldMs: number): number {
    return this.#uptimeMs + worldMs * this.rate;
  }

  /** Sets the wall clock. */
  jumpWall(byMs: number): void {
    this.wallOffsetMs += byMs;
    this.#earliestOffsetMs = Math.min(this.#earliestOffsetMs, this.wallOffsetMs);
    this.#latestOffsetMs = Math.max(this.#latestOffsetMs, this.wallOffsetMs);
  }

  /** What the wall clock would say if it had only been set forward. */
  latestWallMs(): number {
    return Math.ceil(this.#wallStartMs + this.#latestOffsetMs + this.nowMs());
  }

  /** A lower bound of the wall clock's readings since `nowMs` returned `sinceMs`. */
  earliestWallMs(sinceMs: number): number {
    return Math.floor(this.#wallStartMs + this.#earliestOffsetMs + sinceMs);
  }

  wallMs(): number {
    return Math.floor(this.#wallStartMs + this.wallOffsetMs + this.nowMs());
  }

  setTimer(delayMs: number, fn: () => void): Timer {
    const event = this.#scheduler.at(this.worldMs + Math.max(0, delayMs) / this.rate, this, fn);
    return {
      cancel: () => {
        event.cancelled = true;
      },
    };
  }

  defer(fn: () => void): void {
    this.#scheduler.at(this.worldMs + this.#turnMs, this, fn);
  }

  /** Keeps the machine's process busy for this long (world time). */
  consume(durationMs: number): void {
    this.busyUntilMs = this.worldMs + durationMs;
  }

  /** Pauses the machine for this long (world time) from now, regardless of any other work. */
  standStill(durationMs: number): void {
    if (this.busyUntilMs > this.#scheduler.nowMs) coverageMark('two pauses overlap');
    this.pausedMs += Math.max(0, this.#scheduler.nowMs + durationMs - this.worldMs) * this.rate;
    this.busyUntilMs = Math.max(this.busyUntilMs, this.#scheduler.nowMs + durationMs);
  }

  /** Cancels everything that has been scheduled so far. */
  kill(): void {
    this.life++;
    this.busyUntilMs = 0;
  }
}
