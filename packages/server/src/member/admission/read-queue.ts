// Shares the event loop among reads. Each turn of the loop has a budget for them; when it is spent, further reads wait and are
// served fairly in later turns, so that sockets, Raft and the disk get their turn in between. Nothing here depends on a leader.
import { type Clock, coverageMark, type EtcdError, errors, TurnBudget } from '@quorate/base';
import type { HeldBack, QueuedCaller } from './held-back.ts';
import { freeReadsPerTurn, maxQueuedRequests, maxReadUnits, readUnitMs, streamTurnMs } from './limits.ts';
import { RequestQueue } from './request-queue.ts';

/** A read that waits in the queue. Exactly one of its methods is called, once. Neither may throw. */
export interface WaitingRead {
  takeTurn(): void;
  failed(error: EtcdError): void;
}

export class ReadQueue {
  readonly #clock: Clock;
  readonly #waiting: RequestQueue<WaitingRead>;
  readonly #budget: TurnBudget;
  /** A stream has used up its time, which ends the slice. */
  #isStreamOver = false;
  #isScheduled = false;
  /** Set while a waiting read takes its turn. If the read is a stream, its next requests may run until this time. */
  #streamUntilMs: number | undefined;

  constructor(clock: Clock, heldBack: HeldBack) {
    this.#clock = clock;
    this.#budget = new TurnBudget(clock, 'request');
    this.#waiting = new RequestQueue({
      name: 'reads',
      clock,
      heldBack,
      capacity: maxQueuedRequests,
      refuse: (read) => read.failed(errors.tooManyRequests),
    });
  }

  /** Whether a read may run now. If not, pass it to `add`. */
  admits(): boolean {
    if (this.#streamUntilMs !== undefined) return this.#continuesStream(this.#streamUntilMs);
    return this.#waiting.length === 0 && this.#budget.admits(freeReadsPerTurn);
  }

  add(caller: QueuedCaller, read: WaitingRead, bytes: number): void {
    coverageMark('a read waits for its turn');
    this.#waiting.add(caller, read, bytes);
    this.#schedule();
  }

  /**
   * Whether a stream's next request may run in the same turn. A stream's responses share one socket write,
   * so its turns can be short at little cost. Other requests need several turns each.
   */
  #continuesStream(untilMs: number): boolean {
    this.#isStreamOver = this.#clock.nowMs() >= untilMs || this.#budget.isSpent;
    return !this.#isStreamOver;
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#budget.wait(this.#serve);
  }

  readonly #serve = (): void => {
    this.#isScheduled = false;
    this.#isStreamOver = false;
    let nowMs = this.#clock.nowMs();
    do {
      const read = this.#waiting.next(nowMs);
      if (read === undefined) return;
      const beganMs = nowMs;
      this.#streamUntilMs = nowMs + streamTurnMs;
      read.takeTurn();
      this.#streamUntilMs = undefined;
      nowMs = this.#clock.nowMs();
      this.#waiting.charge(Math.min((nowMs - beganMs) / readUnitMs, maxReadUnits));
    } while (!this.#isStreamOver && this.#budget.admits());
    if (this.#waiting.length > 0) this.#schedule();
  };
}
