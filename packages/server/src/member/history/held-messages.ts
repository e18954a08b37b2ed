// Holds Raft messages back until a peer has been asked for its report. A leader's entries would hide a fork, and an election
// would overlook a peer that has applied more. To Raft, this looks like a slow network.
import { type Message, MessageType } from '@quorate/raft';
import { MAX_HELD_MESSAGES, REPORT_POLL_MS } from '../limits.ts';

const FROM_LEADER: ReadonlySet<number> = new Set([MessageType.MsgApp, MessageType.MsgHeartbeat]);

const ELECTION: ReadonlySet<number> = new Set([
  MessageType.MsgVote,
  MessageType.MsgPreVote,
  MessageType.MsgVoteResp,
  MessageType.MsgPreVoteResp,
]);

export class HeldMessages {
  /** The peers whose report is awaited, and until when. */
  readonly #awaited = new Map<bigint, number>();
  /** The awaited peers that have not been asked since this member started. */
  readonly #unasked: Set<bigint>;
  #held: (() => void)[] = [];

  constructor(peers: readonly bigint[], nowMs: number) {
    this.#unasked = new Set(peers);
    for (const id of peers) this.awaitReport(id, nowMs);
  }

  awaitReport(id: bigint, nowMs: number): void {
    if (!this.#awaited.has(id)) this.#awaited.set(id, nowMs + REPORT_POLL_MS);
  }

  /** @returns whether the message is held. `deliver` is then called later, unless too many are waiting. */
  holds(message: Message, deliver: (message: Message) => void): boolean {
    if (this.#awaited.size === 0) return false;
    const mustWait = ELECTION.has(message.type)
      ? this.#unasked.size > 0
      : FROM_LEADER.has(message.type) && this.#awaited.has(message.from);
    if (mustWait && this.#held.length < MAX_HELD_MESSAGES) this.#held.push(() => deliver(message));
    return mustWait;
  }

  /** The peer has responded, or the request has failed. */
  release(id: bigint): void {
    if (!this.#awaited.delete(id)) return;
    this.#unasked.delete(id);
    const held = this.#held;
    this.#held = [];
    for (const deliver of held) deliver();
  }

  tick(nowMs: number): void {
    for (const [id, untilMs] of this.#awaited) if (nowMs >= untilMs) this.release(id);
  }
}
