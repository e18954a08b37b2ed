// A follower in one term. It records its pending responses, and sends them once the state that they promise is durable.
import { assert } from '@quorate/base';
import { type RaftMessage, type RaftSnapshot, RaftMessageType as Type } from '@quorate/proto';
import type { MessageProblem } from './contract.ts';
import { HUNG_WRITE_TIMEOUTS } from './limits.ts';
import type { Shared } from './shared.ts';

export class Follower {
  readonly name = 'follower';
  /** 0 if it is unknown. */
  readonly leader: bigint;
  heardMs = -Infinity;
  votedMs = -Infinity;
  readonly #shared: Shared;
  #owesVote = false;
  /** The lowest and the highest index that await an acknowledgement. The log matches the leader's up to both. */
  #owed: { low: number; high: number } | undefined;

  constructor(shared: Shared, leader = 0n) {
    assert(leader !== shared.id, 'a member does not follow itself');
    this.#shared = shared;
    this.leader = leader;
  }

  voteFor(candidate: bigint): void {
    const { vote } = this.#shared.journal;
    assert(vote === 0n || vote === candidate, 'a member votes once in a term');
    this.#shared.journal.vote = candidate;
    this.votedMs = this.#shared.timeMs;
    this.#owesVote = true;
  }

  onAppend({ index, logTerm, entries, commit }: RaftMessage): void {
    const { log, journal } = this.#shared;
    assert(journal.incoming === undefined, 'the log is frozen while a snapshot replaces it');
    if (index < log.committed) this.#owe(log.committed);
    else if (log.termAt(index) === logTerm) {
      const verified = index + entries.length;
      log.merge(entries);
      assert(log.termAt(verified) === (entries.at(-1)?.term ?? logTerm), 'the log matches the append');
      log.commit(Math.min(commit, verified));
      this.#owe(verified);
    } else {
      const rejectHint = log.lastAtMost(index, logTerm);
      this.#shared.send(this.leader, Type.MsgAppResp, {
        reject: true,
        index,
        rejectHint,
        logTerm: log.termAt(rejectHint) ?? 0,
      });
    }
  }

  onHeartbeat({ commit, context }: RaftMessage): MessageProblem | undefined {
    const { log, journal, timeMs, options } = this.#shared;
    if (journal.incoming === undefined) {
      if (commit > log.last) return { kind: 'commit-beyond-log' };
      log.commit(commit);
    }
    // A member that cannot write must not count towards its leader's quorum.
    const timeouts = options.isQuorate?.(this.leader) === true ? HUNG_WRITE_TIMEOUTS : 0.5;
    if (journal.writingMs(timeMs) < timeouts * options.electionTimeoutMs)
      this.#shared.send(this.leader, Type.MsgHeartbeatResp, { context });
    return undefined;
  }

  onSnapshot(snapshot: RaftSnapshot): void {
    const { id, log, journal } = this.#shared;
    const { index, term, confState } = snapshot.metadata;
    assert(journal.incoming === undefined, 'one snapshot is installed at a time');
    if (index > log.committed && [...confState.voters, ...confState.learners].includes(id)) {
      if (log.termAt(index) !== term) {
        journal.incoming = snapshot;
        return;
      }
      log.commit(index);
    }
    this.#owe(log.committed);
  }

  #owe(index: number): void {
    assert(this.leader !== 0n, 'an acknowledgement is owed to a known leader');
    assert(index <= this.#shared.log.last, 'only entries in the log are acknowledged');
    const { low = index, high = index } = this.#owed ?? {};
    this.#owed = { low: Math.min(low, index), high: Math.max(high, index) };
  }

  plan(): void {
    const { log, journal } = this.#shared;
    if (!journal.isVoteDurable) return;
    if (this.#owesVote) this.#shared.send(journal.vote, Type.MsgVoteResp);
    this.#owesVote = false;
    if (this.#owed === undefined) return;
    const { low, high } = this.#owed;
    const index = Math.min(high, log.durable);
    if (index < low) return;
    this.#shared.send(this.leader, Type.MsgAppResp, { index });
    this.#owed = index < high ? { low: index + 1, high } : undefined;
  }
}
