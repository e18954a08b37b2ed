// Virtual time: events in order of their time, equal times in the order in which they were scheduled.
import { assert, Heap } from '@quorate/base';
import { EventLane } from './event-lane.ts';

/** The duration of one turn of the event loop. */
export const TURN_MS = 0.01;

/** A scheduled event. */
export class SimEvent {
  readonly run: () => void;
  /** If the owner is paused when the event is due, the event is postponed. Undefined if the world itself owns the event. */
  readonly owner: EventOwner | undefined;
  readonly life: number;
  cancelled = false;
  /** Its sort key and position while it is in the scheduler's heap. */
  atMs = 0;
  order = 0;
  heapIndex = -1;

  constructor(owner: EventOwner | undefined, run: () => void) {
    this.owner = owner;
    this.life = owner === undefined ? 0 : owner.life;
    this.run = run;
  }
}

export interface EventOwner {
  /** Counts the owner's restarts. Events that were scheduled before the last one never run. */
  readonly life: number;
  /** The world time until which the owner is paused. */
  readonly busyUntilMs: number;
}

export class Scheduler {
  /** The world time of the current event. */
  nowMs = 0;
  /** Events run so far. */
  executed = 0;
  readonly #heap = new Heap<SimEvent>((a, b) => a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order));
  /** The events that are due now. Time advances only when all of them have run. */
  readonly #due = new EventLane();
  /** The events of the next turn, as long as they are scheduled in order. */
  readonly #turns = new EventLane();
  #order = 0;

  /** Number of events that wait, cancelled ones included. */
  get size(): number {
    return this.#heap.size + this.#due.size + this.#turns.size;
  }

  at(atMs: number, owner: EventOwner | undefined, run: () => void): SimEvent {
    const event = new SimEvent(owner, run);
    this.#push(atMs, event);
    return event;
  }

  after(delayMs: number, run: () => void): SimEvent {
    return this.at(this.nowMs + delayMs, undefined, run);
  }

  /** Takes the next event that may run now and moves time to it; undefined when there is none up to `untilMs`. */
  next(untilMs: number): SimEvent | undefined {
    const due = this.#due;
    const turns = this.#turns;
    const heap = this.#heap;
    for (;;) {
      let first = due;
      let atMs = due.firstMs;
      if (turns.firstMs <= atMs && turns.size > 0) {
        if (turns.firstMs < atMs || turns.firstOrder < first.firstOrder) first = turns;
        atMs = turns.firstMs;
      }
      const top = heap.peek();
      const isTopFirst =
        top !== undefined && (top.atMs < atMs || (top.atMs === atMs && top.order < first.firstOrder));
      if (isTopFirst) atMs = top.atMs;
      if (atMs > untilMs || atMs === Number.POSITIVE_INFINITY) {
        this.nowMs = Math.max(this.nowMs, untilMs);
        return undefined;
      }
      if (isTopFirst) heap.remove(top);
      const event = isTopFirst ? top : first.shift();
      const { owner } = event;
      if (event.cancelled) continue;
      if (owner !== undefined) {
        if (owner.life !== event.life) continue;
        const { busyUntilMs } = owner;
        if (busyUntilMs > atMs) {
          this.#push(busyUntilMs, event);
          continue;
        }
      }
      assert(atMs >= this.nowMs, 'time goes forward');
      this.nowMs = atMs;
      this.executed++;
      return event;
    }
  }

  /** An event in the past happens now. */
  #push(atMs: number, event: SimEvent): void {
    const { nowMs } = this;
    const order = this.#order++;
    if (atMs <= nowMs) this.#due.push(nowMs, order, event);
    else if (atMs <= nowMs + TURN_MS && atMs >= this.#turns.lastMs) this.#turns.push(atMs, order, event);
    else {
      event.atMs = atMs;
      event.order = order;
      this.#heap.push(event);
    }
  }
}
