// Carries calls that require a leader through an election. A Quorate follower notices a dead leader at once, whereas
// etcd's still names it for up to two election timeouts, so etcd's clients rarely see `no leader` during a failover.

import { type Clock, coverageMark, type Timer, tunable } from '@quorate/base';
import type { MemberApi } from '../contracts/member-api.ts';
import { electionWaitTimeouts, maxCallsAwaitingLeader, maxWaitingRequestBytes } from './limits.ts';

export class ElectionWait {
  readonly #unsubscribe: () => void;
  readonly #clock: Clock;
  #timer: Timer | undefined;
  #held: (() => void)[] = [];
  #heldBytes = 0;

  constructor(member: Pick<MemberApi, 'onLeaderChange'>, clock: Clock, electionTimeoutMs: number) {
    this.#clock = clock;
    this.#unsubscribe = member.onLeaderChange((leaderId) => {
      if (leaderId !== 0n) this.#release();
      else this.#timer ??= clock.setTimer(electionWaitTimeouts * electionTimeoutMs, () => this.#release());
    });
  }

  /** Whether the leader was lost so recently that a new one is expected, and there is room to wait for it. */
  get isOpen(): boolean {
    return this.#timer !== undefined && this.#held.length < maxCallsAwaitingLeader;
  }

  hasRoomFor(bytes: number): boolean {
    return this.#heldBytes + bytes <= tunable('waitingBytes', maxWaitingRequestBytes);
  }

  /** Calls `retry` when there is a leader or the wait is over. */
  hold(retry: () => void, bytes: number): void {
    coverageMark('a call waits for an election');
    this.#heldBytes += bytes;
    this.#held.push(retry);
  }

  close(): void {
    this.#unsubscribe();
    this.#release();
  }

  #release(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#heldBytes = 0;
    // Not from within the Raft loop, which reports the change.
    for (const retry of this.#held.splice(0)) this.#clock.defer(retry);
  }
}
