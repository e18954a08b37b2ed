// Schedules long-running loops, which run for one time slice in each turn of the event loop. Each loop has a `TurnBudget`, and
// all loops on one clock share `TURN_BUDGET_MS` in a turn.
//
// Example: apply (weight 1) and reads (weight 0.5) both have a backlog, so they get 6.7 and 3.3 ms. If reads need only 1 ms,
// apply gets 9. A compaction that runs alongside both backlogs gets 2.5 ms. Alongside only a few requests, it gets
// `SHORT_SLICE_MS`, because it would otherwise dominate their latency.
import { AcceptPacer } from './accept-pacer.ts';
import { assert } from './assert.ts';
import type { Clock } from './clock.ts';
import { coverageMark, tunable } from './probes.ts';
import { BoundedQueue } from './queue.ts';

export let TURN_BUDGET_MS = 10;
/**
 * The step limit of a slice. Time alone is not enough, because sockets are written after the slice, so their cost is not
 * measured.
 */
export let MAX_SLICE_STEPS = 1024;
/**
 * While there are requests, a background slice is limited to the larger of this value and `BACKGROUND_SHARE` of the event loop's
 * busy time minus its idle time, both measured since the previous slice.
 */
export let SHORT_SLICE_MS = 0.25;
const BACKGROUND_SHARE = 1 / 3;
/** Maintenance takes long slices once there has been no request for this long. */
const IDLE_AFTER_MS = 100;
assert(TURN_BUDGET_MS < 20, 'slices stay well below the longest allowed stall of the event loop');
tunable({ TURN_BUDGET_MS }, (value) => (TURN_BUDGET_MS = value));
tunable({ MAX_SLICE_STEPS }, (value) => (MAX_SLICE_STEPS = value));
tunable({ SHORT_SLICE_MS }, (value) => (SHORT_SLICE_MS = value));

/**
 * The weights by which the kinds of loops divide a turn's budget. Each is also the largest fraction that a loop gets on its own.
 */
const WEIGHTS = {
  /** Apply and the delivery of events, whose backlog takes memory and delays every client. */
  committed: 1,
  /** Small reads, handshakes and decompression. */
  request: 0.5,
  /** Background work for which one client waits, such as a large range. */
  bulk: 0.5,
  /** Background work for which no ordinary client waits. */
  maintenance: 0.5,
} as const;

export type TurnClock = Pick<Clock, 'nowMs' | 'idleMs' | 'defer'>;

/** A loop's current or last slice. */
interface Slice {
  readonly kind: keyof typeof WEIGHTS;
  startMs: number;
  untilMs: number;
  /** When the loop last asked for a step. */
  endMs: number;
  /** The clock's `idleMs` at its start. Only kept for background work. */
  idleMs: number;
}

/** Decides only the length of each slice. Each loop defers its own work, so a loop that throws or stops cannot block the others. */
class Scheduler {
  readonly #clock: TurnClock;
  readonly pacer: AcceptPacer;
  /** The slices that began within the last turn. */
  readonly open = new Set<Slice>();
  #lastRequestMs = Number.NEGATIVE_INFINITY;

  constructor(clock: TurnClock) {
    this.#clock = clock;
    this.pacer = new AcceptPacer(clock);
  }

  begin(slice: Slice): void {
    const nowMs = this.#clock.nowMs();
    const weight = WEIGHTS[slice.kind];
    let weights = weight;
    // If other work makes the turns long, a fixed budget would starve a loop with a backlog, so its budget grows with its wait.
    const hasBacklog = slice.endMs >= slice.untilMs;
    const budgetMs = Math.max(TURN_BUDGET_MS, hasBacklog ? (nowMs - slice.endMs) / 2 : 0);
    let leftMs = budgetMs;
    for (const other of this.open) {
      weights += WEIGHTS[other.kind];
      leftMs -= other.endMs - other.startMs;
    }
    let lengthMs = Math.min(TURN_BUDGET_MS * weight, Math.max(leftMs, (budgetMs * weight) / weights));
    if (slice.kind !== 'maintenance') this.#lastRequestMs = nowMs;
    if (slice.kind === 'bulk' || slice.kind === 'maintenance') {
      const idleMs = (this.#clock.idleMs?.() ?? 0) - slice.idleMs;
      const busyMs = nowMs - slice.endMs - idleMs;
      slice.idleMs += idleMs;
      if (nowMs - this.#lastRequestMs < IDLE_AFTER_MS)
        lengthMs = Math.min(lengthMs, Math.max(SHORT_SLICE_MS, (busyMs - idleMs) * BACKGROUND_SHARE));
    }
    slice.startMs = nowMs;
    slice.endMs = nowMs;
    slice.untilMs = nowMs + lengthMs;
    this.open.add(slice);
  }
}

const schedulers = new WeakMap<TurnClock, Scheduler>();

/**
 * There is one scheduler per clock, because a clock represents an event loop, which the members and servers of one thread share.
 */
export function schedulerOf(clock: TurnClock): Scheduler {
  if (!schedulers.has(clock)) schedulers.set(clock, new Scheduler(clock));
  return schedulers.get(clock) as Scheduler;
}

/**
 * One loop's time budget in each turn of the event loop. Steps run synchronously while the budget lasts, and then wait for a later
 * turn.
 */
export class TurnBudget {
  readonly #clock: TurnClock;
  readonly #scheduler: Scheduler;
  readonly #slice: Slice;
  readonly #waiting = new BoundedQueue<() => void>(Number.POSITIVE_INFINITY);
  #isScheduled = false;
  /** The steps of the current slice, or 0 if none has begun. */
  #steps = 0;

  constructor(clock: TurnClock, kind: Slice['kind'] = 'committed') {
    this.#clock = clock;
    this.#scheduler = schedulerOf(clock);
    this.#slice = {
      kind,
      startMs: 0,
      untilMs: Number.POSITIVE_INFINITY,
      endMs: clock.nowMs(),
      idleMs: clock.idleMs?.() ?? 0,
    };
  }

  /** Whether a step may run now. Otherwise, pass it to `wait`. A slice has at least `minSteps`, however long they take. */
  admits(minSteps = 1): boolean {
    if (this.#steps > 0) return ++this.#steps <= minSteps || !this.isSpent;
    if (this.#scheduler.pacer.isPaused) return false;
    this.begin();
    return true;
  }

  /** Begins this turn's slice if it has not begun. Use it for a step that must run regardless of the budget. */
  begin(): void {
    if (this.#steps > 0) return;
    this.#scheduler.begin(this.#slice);
    this.#steps = 1;
    this.#schedule();
  }

  /** Whether a slice has begun and is used up. Reading this does not count as a step. */
  get isSpent(): boolean {
    if (this.#steps === 0) return false;
    if (this.#slice.endMs < this.#slice.untilMs) this.#slice.endMs = this.#clock.nowMs();
    return this.#steps > MAX_SLICE_STEPS || this.#slice.endMs >= this.#slice.untilMs;
  }

  /** Admits and runs a step in a later turn, after those that already wait. */
  wait(step: () => void): void {
    this.#waiting.push(step);
    this.#schedule();
  }

  /** Runs a step now if it is admitted, and otherwise in a later turn. */
  runOrWait(step: () => void): void {
    if (this.admits()) step();
    else this.wait(step);
  }

  /** Runs the first step now, and the others as the budget admits them. */
  run(steps: Iterator<void>): void {
    while (steps.next().done !== true) if (!this.admits()) return void this.wait(() => this.run(steps));
  }

  #schedule(): void {
    if (!this.#isScheduled) this.#clock.defer(this.#nextTurn);
    this.#isScheduled = true;
  }

  readonly #nextTurn = (): void => {
    this.#isScheduled = false;
    this.#steps = 0;
    this.#scheduler.open.delete(this.#slice);
    for (let due = this.#waiting.length; due > 0 && this.admits(); due--) this.#waiting.shift()?.();
    if (this.#waiting.length === 0) return;
    if (this.#steps === 0) coverageMark('sliced work pauses for new connections');
    this.#schedule();
  };
}
