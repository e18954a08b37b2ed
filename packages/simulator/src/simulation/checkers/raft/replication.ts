// Appending and committing (Raft thesis, 3.5, 3.6.2, 3.10 and 5.1).
import { hex64 } from '@quorate/base';
import { type Message, MessageType } from '@quorate/raft';
import { describePosition, type Position } from './log-tree.ts';
import type { MemberView } from './member-view.ts';

export class ReplicationChecker {
  readonly #view: MemberView;
  /** The highest index that each follower has acknowledged in the term that this member last led. */
  readonly #acknowledged = new Map<bigint, number>();
  /** The highest index that a heartbeat of that term has told each follower to commit. */
  readonly #confirmed = new Map<bigint, number>();
  /** By a leader's term, the longest log that this member may have accepted from it, written or not. */
  readonly #accepted = new Map<number, Position>();
  /** The highest commit index for which this member has evidence. */
  #provenCommit: number;
  #provenAlone: Position = { index: 0, term: 0 };

  constructor(view: MemberView) {
    this.#view = view;
    this.#provenCommit = Math.max(view.wal.written.commit, view.tree.foundingIndex);
  }

  elected(): void {
    this.#acknowledged.clear();
    this.#confirmed.clear();
  }

  received({ type, term, from, index, logTerm, entries, commit, reject, snapshot }: Message): void {
    const { tree, wal, ledTerm } = this.#view;
    if (type === MessageType.MsgApp) {
      const previous = { index, term: logTerm };
      const matches = (log: Position): boolean => tree.contains(log, previous);
      // An entry of this member's last term as leader matches too, because a leader sends its entries before it has written them.
      if (matches(wal.written.log) || logTerm === ledTerm || [...this.#accepted.values()].some(matches))
        this.#accept(term, { index: index + entries.length, term: entries.at(-1)?.term ?? logTerm }, commit);
    } else if (type === MessageType.MsgSnap && snapshot !== undefined) {
      this.#accept(term, snapshot.metadata, snapshot.metadata.index);
    } else if (type === MessageType.MsgAppResp && term === ledTerm && !reject) {
      this.#acknowledged.set(from, Math.max(this.#acknowledgedBy(from), index));
      if (index > this.#provenCommit) this.countReplicas();
    } else this.#provenCommit = Math.max(this.#provenCommit, commit);
  }

  /**
   * Every possible next leader must have a committed entry. That holds if a quorum has stored it and it is of the current term:
   * an older entry can still lose to a log with a later last term (figure 3.7).
   */
  countReplicas(): void {
    const { id, tree, wal, voters, host, ledTerm: term } = this.#view;
    if (term === 0 || wal.written.term > term) return;
    const synced = wal.synced.log.term === term ? wal.synced.log.index : 0;
    const own = host.isRotten ? Math.max(synced, ...this.#acknowledged.values()) : synced;
    const indexes = voters.map((voter) => (voter === id ? own : this.#acknowledgedBy(voter)));
    const index = indexes.sort((a, b) => b - a)[voters.length >> 1] ?? 0;
    // The holder of a witness's record may commit what it has synced. It need not, because it stops counting alone before it frees
    // the record, so such an entry counts as committed only once the member shows that.
    if (this.#view.isAlone && own > 0) this.#provenAlone = { index: own, term };
    if (tree.termAt(term, index) !== term) return;
    this.#provenCommit = Math.max(this.#provenCommit, index);
    if (tree.contains({ index, term }, tree.committed)) tree.committed = { index, term };
  }

  /** Counts as committed what the member had synced while it held a witness's record, up to a commit index that it has shown. */
  committedAlone(commit: number): void {
    const view = this.#view;
    const alone = { index: commit, term: this.#provenAlone.term };
    if (
      commit > this.#provenCommit &&
      commit <= this.#provenAlone.index &&
      view.tree.termAt(alone.term, commit) === alone.term
    ) {
      this.#provenCommit = commit;
      if (view.tree.contains(alone, view.tree.committed)) view.tree.committed = alone;
    }
  }

  /** The member shows a commit index: in a message, its WAL or its status. */
  announcing(commit: number): void {
    const view = this.#view;
    this.committedAlone(commit);
    if (commit > this.#provenCommit)
      view.reportOfWal(
        'commit',
        `commits entry ${commit}; its leader or a quorum has confirmed only ${this.#provenCommit}`,
      );
    view.tree.announced = Math.max(view.tree.announced, commit);
  }

  /** A log equals every other log with the same last entry. */
  writing(entry: Position, log: Position): void {
    const { tree } = this.#view;
    if (!tree.contains(entry, entry) || !tree.contains(log, tree.prefix(entry, entry.index - 1)))
      this.#view.reportOfWal(
        'log-matching',
        `writes ${describePosition(entry)} after ${describePosition(log)}`,
      );
  }

  sending({ type, term, to, index, logTerm, commit, snapshot }: Message): void {
    const { tree, report, wal, ledTerm } = this.#view;
    this.announcing(commit);
    if (type === MessageType.MsgApp && logTerm !== tree.termAt(term, index))
      report('log-matching', `misstates its log in an append after entry ${index}`);
    if (
      type === MessageType.MsgSnap &&
      (snapshot === undefined || !tree.contains(tree.committed, snapshot.metadata))
    )
      report('commit', `sends ${hex64(to)} a snapshot that is not of the committed log`);
    if (term !== ledTerm) return;
    // A heartbeat has no consistency check.
    if (type === MessageType.MsgHeartbeat && commit > this.#acknowledgedBy(to))
      report('commit', `tells ${hex64(to)} to commit entry ${commit}, which it may not have`);
    const confirmed = this.#confirmed.get(to) ?? 0;
    if (type === MessageType.MsgHeartbeat) this.#confirmed.set(to, Math.max(confirmed, commit));
    if (type === MessageType.MsgApp && index < confirmed)
      report(
        'replication',
        `goes back to entry ${index}, although it knew that ${hex64(to)} has ${confirmed}`,
      );
    const { log } = wal.written;
    if (type === MessageType.MsgTimeoutNow && log.term === term && this.#acknowledgedBy(to) < log.index)
      report('leader-stability', `transfers leadership to ${hex64(to)}, which is behind`);
  }

  #accept(term: number, log: Position, commit: number): void {
    if (log.index > (this.#accepted.get(term)?.index ?? 0)) this.#accepted.set(term, log);
    this.#provenCommit = Math.max(this.#provenCommit, Math.min(commit, log.index));
  }

  #acknowledgedBy(id: bigint): number {
    return this.#acknowledged.get(id) ?? 0;
  }
}
