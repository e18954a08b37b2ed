// Requests that wait until their client has taken more of its answers: who asks without reading would otherwise have us
// hold any amount. They wait before their handler is called, or, when it was called while there was still room, before
// their answer is made. The socket is read on, because the window updates that let the answers go come in there.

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

  /** @param budget for the answers of all connections */
  constructor(sender: Sender, limits: DeferredRequestsLimits, budget: SharedBudget) {
    this.#sender = sender;
    this.#limits = limits;
    this.#budget = budget;
    sender.onAnswersChanged = (change) => {
      budget.hold(change);
      if (change < 0) this.goOn();
    };
  }

  /** The client has more answers before it than it may leave there: new requests wait. */
  get behind(): boolean {
    const { answerBytes } = this.#sender;
    const { maxUntakenAnswerBytes, streamHighWaterBytes } = this.#limits;
    // A little is nobody's fault: others may have used up what there is.
    if (answerBytes <= Math.min(maxUntakenAnswerBytes, streamHighWaterBytes)) return false;
    return answerBytes > maxUntakenAnswerBytes || answerBytes > this.#budget.shareBytes;
  }

  add(request: Postponed): void {
    this.#held.add(request);
  }

  delete(request: Postponed): void {
    this.#held.delete(request);
  }

  /** Begins what waits, if it need not any more. To be called from time to time, too: other connections do not tell. */
  goOn(): void {
    if (this.#scheduled || this.#held.size === 0 || this.behind) return;
    this.#scheduled = true;
    setImmediate(() => {
      this.#scheduled = false;
      this.#beginNext();
      this.goOn();
    });
  }

  /** One a turn: answers come later than their requests, and none would be counted yet when the last one began. */
  #beginNext(): void {
    if (this.behind) return;
    for (const request of this.#held) {
      this.#held.delete(request);
      request.begin();
      return;
    }
  }
}
