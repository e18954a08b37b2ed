// Holds forwarded proposals back while the leader's apply lags. A follower bounds its writes by its own apply, so a flood at a
// faster follower would otherwise build a backlog here, which the leader's own clients would have to wait for.
import { type Clock, coverageMark } from '@quorate/base';
import { type Message, payloadBytes } from '@quorate/raft';
import { MAX_WAITING_REQUEST_BYTES, MAX_WAITING_REQUESTS, PACED_RETRY_MS } from '../limits.ts';

export interface PacerHooks {
  /** Whether this member leads and its apply lags. */
  isBehind(): boolean;
  accept(message: Message): void;
}

export class ProposalPacer {
  readonly #clock: Clock;
  readonly #hooks: PacerHooks;
  readonly #held: Message[] = [];
  #heldBytes = 0;
  #isPolling = false;

  constructor(clock: Clock, hooks: PacerHooks) {
    this.#clock = clock;
    this.#hooks = hooks;
  }

  /** Passes every message on, now or later, and in order. */
  offer(message: Message): void {
    if (this.#held.length === 0 && !this.#hooks.isBehind()) {
      this.#hooks.accept(message);
      return;
    }
    coverageMark('a lagging leader holds forwarded proposals');
    this.#held.push(message);
    this.#heldBytes += payloadBytes(message.entries);
    // Release the queue if it is over its limits. Go etcd keeps sending, and
    // dropping its proposals would be worse than the backlog.
    if (this.#held.length > MAX_WAITING_REQUESTS || this.#heldBytes > MAX_WAITING_REQUEST_BYTES)
      this.#release();
    else this.#poll();
  }

  #poll(): void {
    if (this.#isPolling) return;
    this.#isPolling = true;
    this.#clock.setTimer(PACED_RETRY_MS, () => {
      this.#isPolling = false;
      if (this.#held.length > 0 && this.#hooks.isBehind()) this.#poll();
      else this.#release();
    });
  }

  #release(): void {
    this.#heldBytes = 0;
    for (const message of this.#held.splice(0)) this.#hooks.accept(message);
  }
}
