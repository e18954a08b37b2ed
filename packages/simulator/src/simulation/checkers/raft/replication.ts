// Appending, acknowledging, committing and applying (Raft thesis, 3.5, 3.6.2, 3.10 and 5.1).
import { hex64 } from '@quorate/base';
import { type Entry, type Message, MessageType, Role } from '@quorate/raft';
import type { Report } from '../../violation.ts';
import { describePosition, type LogTree, type Position } from './log-tree.ts';
import { isQuorum, type Raft, type Step } from './step.ts';

/** Whether a member has `entry` on its disk. */
export type HasStored = (id: bigint, entry: Position) => boolean;

export class ReplicationChecker {
  readonly #raft: Raft;
  readonly #tree: LogTree;
  readonly #hasStored: HasStored;
  readonly #report: Report;
  /** The highest index that each member has acknowledged to this leader in its term. */
  readonly #acknowledged = new Map<bigint, number>();
  #handedOut: number;

  constructor(raft: Raft, tree: LogTree, hasStored: HasStored, report: Report) {
    this.#raft = raft;
    this.#tree = tree;
    this.#hasStored = hasStored;
    this.#report = report;
    this.#handedOut = raft.log.applied;
    this.#expectMatching(raft.log.firstIndex());
    this.#expectCommitted(raft.log.committed);
  }

  stepped(step: Step): void {
    const { before, after } = step;
    if (after.term !== before.term) this.#acknowledged.clear();
    if (after.log.index !== before.log.index || after.log.term !== before.log.term) this.#logChanged(step);
    if (after.role === Role.leader) this.#led(step);
    if (after.committed < before.committed)
      this.#report('commit', `lowers its commit index from ${before.committed} to ${after.committed}`);
    if (after.committed > before.committed) {
      if (after.role === Role.leader) this.#leaderCommitted(after.committed);
      this.#expectCommitted(after.committed);
      const { message } = step;
      if (message?.type === MessageType.MsgApp && after.committed > message.index + message.entries.length)
        this.#report('commit', `commits entry ${after.committed}, which the append has not checked`);
    }
    for (const sent of step.sent) this.#sent(sent);
  }

  /** Entries go to the state machine in order, once, and only when they are committed. */
  applying(entries: readonly Entry[]): void {
    for (const entry of entries) {
      if (entry.index !== ++this.#handedOut || !this.#tree.contains(this.#tree.committed, entry))
        this.#report(
          'commit',
          `applies ${describePosition(entry)} in place of committed entry ${this.#handedOut}`,
        );
    }
  }

  #logChanged({ message, before, after }: Step): void {
    // A follower may have acknowledged its entries, so it drops them only if its leader does not have them.
    const isKept = this.#tree.contains(after.log, before.log);
    if (!isKept && this.#tree.termAt(after.term, before.log.index) === before.log.term)
      this.#report('log-matching', `drops ${describePosition(before.log)}, which its leader has`);
    if (this.#tree.termAt(after.term, after.log.index) !== after.log.term)
      this.#report('log-matching', `appends ${describePosition(after.log)}, which its leader does not have`);
    this.#expectMatching(message?.type === MessageType.MsgApp ? message.index : before.log.index);
  }

  /** From `from` on, the log equals every other log with the same last entry. */
  #expectMatching(from: number): void {
    const { log } = this.#raft;
    const lastTerm = log.lastTerm();
    for (let index = Math.max(from, log.firstIndex()); index <= log.lastIndex(); index++) {
      const term = log.term(index);
      if (term !== this.#tree.termAt(lastTerm, index))
        this.#report('log-matching', `has ${describePosition({ index, term })} in a log of term ${lastTerm}`);
    }
  }

  #led({ message, after }: Step): void {
    if (message?.type === MessageType.MsgAppResp && message.term === after.term && !message.reject)
      this.#acknowledged.set(message.from, Math.max(this.#acknowledgedBy(message.from), message.index));
    for (const { id, match } of this.#raft.tracker.members) {
      if (id !== this.#raft.id && match > this.#acknowledgedBy(id))
        this.#report('commit', `counts on entry ${match} at ${hex64(id)}, which has not acknowledged it`);
    }
  }

  #acknowledgedBy(id: bigint): number {
    return this.#acknowledged.get(id) ?? 0;
  }

  /**
   * Every possible next leader must have the entry. That holds if a quorum has stored it and it is of the current term:
   * an older entry can still lose to a log with a later last term (figure 3.7).
   */
  #leaderCommitted(index: number): void {
    const { log, term, tracker } = this.#raft;
    const entry = { index, term: log.term(index) };
    if (entry.term !== term)
      this.#report('commit', `commits ${describePosition(entry)} by counting in term ${term}`);
    if (
      !isQuorum(tracker.membership, (id) => this.#acknowledgedBy(id) >= index && this.#hasStored(id, entry))
    )
      this.#report(
        'commit',
        `commits ${describePosition(entry)}, which no quorum has stored and acknowledged`,
      );
    if (this.#tree.contains(entry, this.#tree.committed)) this.#tree.committed = entry;
  }

  #expectCommitted(index: number): void {
    const entry = { index, term: this.#raft.log.term(index) };
    if (!this.#tree.contains(this.#tree.committed, entry))
      this.#report('commit', `commits ${describePosition(entry)}, which is not in the committed log`);
  }

  #sent(sent: Message): void {
    const { log, term } = this.#raft;
    const { to, index } = sent;
    switch (sent.type) {
      case MessageType.MsgAppResp: {
        const isCompacted = index < log.firstIndex();
        if (!sent.reject && !isCompacted && log.term(index) !== this.#tree.termAt(term, index))
          this.#report('log-matching', `acknowledges entry ${index} but does not have the leader's`);
        return;
      }
      case MessageType.MsgApp:
        if (sent.logTerm !== this.#tree.termAt(term, index) || sent.commit > log.committed)
          this.#report('log-matching', `misstates its log or commit index in an append after entry ${index}`);
        return;
      case MessageType.MsgHeartbeat:
        // A heartbeat has no consistency check.
        if (sent.commit > log.committed || sent.commit > this.#acknowledgedBy(to))
          this.#report('commit', `tells ${hex64(to)} to commit entry ${sent.commit}, which it may not have`);
        return;
      case MessageType.MsgSnap:
        if (sent.snapshot === undefined || !this.#tree.contains(this.#tree.committed, sent.snapshot.metadata))
          this.#report('commit', `sends ${hex64(to)} a snapshot that is not of the committed log`);
        return;
      case MessageType.MsgTimeoutNow:
        if (this.#acknowledgedBy(to) < log.lastIndex())
          this.#report('leader-stability', `transfers leadership to ${hex64(to)}, which is behind`);
    }
  }
}
