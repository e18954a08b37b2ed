// What can be seen of one process from outside: its messages, its WAL, and what its status and its snapshots say. The Raft checkers
// know nothing else, and count their own quorums, so they judge any implementation of the protocol.
import { type Entry, EntryType } from '@quorate/proto';
import type { Member } from '@quorate/server/internal';
import type { SimDisk } from '../../../sim-disk.ts';
import type { Report } from '../../violation.ts';
import { EMPTY_LOG, type LogTree, type Position } from './log-tree.ts';
import { type LogState, WalTail } from './wal-tail.ts';

/** What the checkers need of a machine. */
export interface RaftHost {
  readonly name: string;
  readonly memberId: bigint;
  readonly disk: SimDisk;
  readonly clock: { nowMs(): number; readonly pausedMs: number };
  readonly isRotten: boolean;
  readonly timing: { readonly heartbeatIntervalMs: number; readonly electionTimeoutMs: number };
  /** Undefined while the process starts. */
  readonly member: Pick<Member, 'committedIndex' | 'leaderId' | 'membership' | 'lease'> | undefined;
}

export class MemberView {
  readonly id: bigint;
  readonly host: RaftHost;
  readonly tree: LogTree;
  readonly wal: WalTail;
  readonly report: Report;
  applied = EMPTY_LOG;
  /** The voters of each configuration that this process has applied, oldest first. */
  readonly configurations: (readonly bigint[])[] = [];
  /** The sets of which a majority has been a quorum, oldest first: the voters, or this member alone while it holds the witness's record. */
  readonly quorums: (readonly bigint[])[] = [];
  isAlone = false;
  /** The indexes of the membership changes in its WAL that it has not applied. */
  changes: number[] = [];
  /** The last term in which this process has acted as the leader, or 0. */
  ledTerm = 0;
  /** The terms of the leaders whose entries or snapshots have reached it. */
  readonly leaderTerms = new Set<number>();

  constructor(host: RaftHost, tree: LogTree, report: Report) {
    const { disk, name } = host;
    this.id = host.memberId;
    this.host = host;
    this.tree = tree;
    this.report = (checker, message) => {
      if (!disk.crashed) report(checker, `${name} ${message}`);
    };
    this.wal = new WalTail(disk, tree, (entry, log) => {
      // Record the term's leader here too, because the power may have failed during its first write.
      tree.elect(entry.term, log);
      this.noteEntry(entry);
    });
  }

  /** Reports a violation that was found by reading the WAL, unless the disk is damaged and so does not hold what the member wrote. */
  reportOfWal(checker: string, message: string): void {
    if (!this.host.isRotten) this.report(checker, message);
  }

  noteEntry(entry: Entry): void {
    const { index, type } = entry;
    this.tree.onWritten?.(entry);
    while ((this.changes.at(-1) ?? 0) >= index) this.changes.pop();
    if (type !== EntryType.EntryNormal) this.changes.push(index);
  }

  get voters(): readonly bigint[] {
    return this.configurations.at(-1) ?? [];
  }

  /** The number of the current configuration, for `isQuorum`. */
  get configuration(): number {
    return Math.max(0, this.quorums.length - 1);
  }

  /**
   * Whether `counts` holds for a quorum of any configuration from number `since` on. A member's decision is observed later than
   * it is made, so each of them may have been in force.
   */
  isQuorum(since: number, counts: (id: bigint) => boolean): boolean {
    return this.quorums.slice(since).some((voters) => 2 * voters.filter(counts).length > voters.length);
  }

  /**
   * The prefix of an earlier log that matches the log of every leader since then, so that none can have told this member to
   * replace it.
   */
  undisputed({ term, log }: LogState): Position {
    const { tree } = this;
    let { index } = log;
    for (const leaderTerm of this.leaderTerms)
      while (
        leaderTerm >= term &&
        index > 0 &&
        tree.termAt(leaderTerm, index) !== tree.termAt(log.term, index)
      )
        index--;
    return tree.prefix(log, index);
  }
}
