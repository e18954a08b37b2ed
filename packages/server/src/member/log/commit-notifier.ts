// Decides when a leader announces its commit index. Under steady load the next batch carries it, which saves each follower a
// message, a wakeup and a response per batch. If no batch follows, or a follower's client is waiting, it is sent separately,
// after the responses to the leader's own clients.
import { type Clock, coverageMark } from '@quorate/base';
import type { RawNode, ReadState } from '@quorate/raft';
import type { PeerTransport } from '../../contracts/transport.ts';
import { COMMIT_NOTIFY_DELAY_MS, STEADY_BATCH_GAP_MS } from '../limits.ts';

export interface CommitNotifierOptions {
  readonly node: RawNode;
  readonly clock: Clock;
  readonly transport: PeerTransport | undefined;
  readonly hooks: {
    /** Read indices were confirmed. */
    readStates(states: readonly ReadState[]): void;
  };
}

export class CommitNotifier {
  readonly #node: RawNode;
  readonly #clock: Clock;
  readonly #transport: PeerTransport | undefined;
  readonly #hooks: CommitNotifierOptions['hooks'];
  /** When a batch was last sent or committed. The time between those two depends on disk and network, not on the load. */
  #lastBatchMs = Number.NEGATIVE_INFINITY;
  #steady = false;
  /** For each follower with a forwarded proposal, the last index that it waits for. */
  readonly #awaited = new Map<bigint, number>();
  /** The commit index last seen, and when it became unannounced. */
  #seen = 0;
  #sinceMs = 0;
  #waiting = false;
  #stopped = false;

  constructor({ node, clock, transport, hooks }: CommitNotifierOptions) {
    this.#node = node;
    this.#clock = clock;
    this.#transport = transport;
    this.#hooks = hooks;
  }

  /** A batch was sent, and with it the commit index. */
  batchSent(): void {
    const nowMs = this.#clock.nowMs();
    this.#steady = nowMs - this.#lastBatchMs < STEADY_BATCH_GAP_MS;
    this.#lastBatchMs = nowMs;
  }

  /** Entries up to `index` are awaited by a follower. */
  followerAwaits(id: bigint, index: number): void {
    this.#awaited.set(id, index);
  }

  /** Raft is idle: announces the commit index, or schedules that. */
  pumped(): void {
    const { committed } = this.#node;
    if (committed === this.#seen) return;
    this.#seen = committed;
    const isUnannounced = this.#node.hasCommitNews;
    for (const [id, index] of this.#awaited) {
      this.#node.announceCommitTo(id);
      if (index <= committed) this.#awaited.delete(id);
    }
    if (!isUnannounced) return;
    this.#lastBatchMs = this.#clock.nowMs();
    this.#sinceMs = this.#lastBatchMs;
    if (!this.#steady) this.#node.announceCommit();
    else if (!this.#waiting && this.#node.hasCommitNews) this.#wait(COMMIT_NOTIFY_DELAY_MS);
    this.#send();
  }

  stop(): void {
    this.#stopped = true;
  }

  #wait(delayMs: number): void {
    this.#waiting = true;
    this.#clock.setTimer(delayMs, () => {
      this.#waiting = false;
      if (this.#stopped || !this.#node.hasCommitNews) return;
      // A later batch has carried the index that this timer was set for, and has since been committed too.
      const restMs = this.#sinceMs + COMMIT_NOTIFY_DELAY_MS - this.#clock.nowMs();
      if (restMs > 0) this.#wait(restMs);
      else {
        this.#node.announceCommit();
        this.#send();
      }
    });
  }

  #send(): void {
    const urgent = this.#node.takeUrgent();
    if (urgent === undefined) return;
    this.#transport?.send(urgent.messages, 'after-answers');
    // A follower's response arrived in this turn, and the timer fired before the pump.
    if (urgent.readStates.length === 0) return;
    coverageMark('a commit notification finds a confirmed read');
    this.#hooks.readStates(urgent.readStates);
  }
}
