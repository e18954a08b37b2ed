// Defers requests while their connection has too many unsent response bytes. Otherwise a client that sends without
// reading could use unbounded memory. A request waits before its handler runs or, if that has started, before its
// response is built. The socket is not paused, because the responses need the window updates that arrive on it.

import type { Sender } from '../h2/sender.ts';
import type { SharedBudget } from '../h2/shared-budget.ts';
import type { Postponed } from '../types.ts';

interface DeferredRequestsLimits {
  readonly maxUntakenAnswerBytes: number;
  readonly streamHighWaterBytes: number;
}

export class DeferredRequests {
  readonly #sender: Sender;
  readonly #limits: DeferredRequestsLimits;
  readonly #budget: SharedBudget;
  /** Oldest first. */
  readonly #held = new Set<Postponed>();
  #scheduled = false;

  /** @param budget for the unsent responses of all connections */
  constructor(sender: Sender, limits: DeferredRequestsLimits, budget: SharedBudget) {
    this.#sender = sender;
    this.#limits = limits;
    this.#budget = budget;
    sender.onAnswersChanged = (change) => {
      budget.hold(change);
      if (change < 0) this.goOn();
    };
  }

  /** Whether the unsent responses exceed this connection's limit, so that new requests must wait. */
  get behind(): boolean {
    const { answerBytes } = this.#sender;
    const { maxUntakenAnswerBytes, streamHighWaterBytes } = this.#limits;
    // A small backlog is always allowed, because other connections may have exhausted the budget.
    if (answerBytes <= Math.min(maxUntakenAnswerBytes, streamHighWaterBytes)) return false;
    return answerBytes > maxUntakenAnswerBytes || answerBytes > this.#budget.shareBytes;
  }

  add(request: Postponed): void {
    this.#held.add(request);
  }

  delete(request: Postponed): void {
    this.#held.delete(request);
  }

  /**
   * Starts deferred requests if the backlog allows. Must also be polled: other connections free budget without notice.
   */
  goOn(): void {
    if (this.#scheduled || this.#held.size === 0 || this.behind) return;
    this.#scheduled = true;
    setImmediate(() => {
      this.#scheduled = false;
      this.#beginNext();
      this.goOn();
    });
  }

  /**
   * Starts one request per turn. Responses are asynchronous, so a whole batch would start before any of them was
   * charged.
   */
  #beginNext(): void {
    if (this.behind) return;
    for (const request of this.#held) {
      this.#held.delete(request);
      request.begin();
      return;
    }
  }
}
