// The current role and every change of it: terms, votes, campaigns and the election timer.
import { equalBytes, hex64 } from '@quorate/base';
import { type RaftMessage, RaftMessageType as Type } from '@quorate/proto';
import { type Ballot, Candidate, TRANSFER_CONTEXT } from './candidate.ts';
import type { Eligibility } from './contract.ts';
import { Follower } from './follower.ts';
import { Leader } from './leader.ts';
import { HUNG_WRITE_TIMEOUTS } from './limits.ts';
import type { Shared } from './shared.ts';

type Role = Follower | Candidate | Leader;

export class Elections {
  role: Role;
  readonly eligibility: Eligibility = { mayLead: true, mayAppend: true, mayElect: () => true };
  readonly #shared: Shared;
  #timeoutAtMs = 0;
  /** How many elections, since this member last knew a leader, got past the pre-vote and then timed out without a rejection. */
  #unansweredBallots = 0;

  constructor(shared: Shared) {
    this.#shared = shared;
    this.role = new Follower(shared);
    this.#restartTimer();
  }

  get leading(): Leader | undefined {
    return this.role instanceof Leader ? this.role : undefined;
  }

  get deadlineMs(): number {
    return this.leading?.deadlineMs ?? this.#timeoutAtMs;
  }

  #restartTimer(): void {
    const { timeMs, options } = this.#shared;
    this.#timeoutAtMs = timeMs + options.electionTimeoutMs * (1 + options.random.nextFloat());
  }

  /** Restarts the election timer while this member's vote is being synced. A candidate also adds time for the voters' syncs. */
  allowForSync(): void {
    const { journal, timeMs, options } = this.#shared;
    if (this.role.leader !== 0n || journal.vote === 0n || journal.isVoteDurable) return;
    this.#restartTimer();
    if (this.role.name !== 'candidate') return;
    // A voter may have to finish another sync first.
    const syncMs = Math.max(
      2 * journal.writingMs(timeMs),
      this.#unansweredBallots * options.electionTimeoutMs,
    );
    this.#timeoutAtMs += Math.min(syncMs, HUNG_WRITE_TIMEOUTS * options.electionTimeoutMs);
  }

  #assume<Next extends Role>(role: Next, reason: string): Next {
    // A follower's timer keeps running, so that a candidate with an outdated log cannot stop this member from campaigning.
    if (!(this.role instanceof Follower && role instanceof Follower)) this.#restartTimer();
    this.role = role;
    if (role.leader !== 0n) this.#unansweredBallots = 0;
    this.#shared.report('info', 'Raft state changed', {
      role: role.name,
      leader: hex64(role.leader),
      reason,
    });
    return role;
  }

  /** Becomes a follower without a leader, in the current term. */
  withdraw(reason: string): Follower {
    return this.#assume(new Follower(this.#shared), reason);
  }

  observeTerm(term: number): void {
    if (term <= this.#shared.journal.term) return;
    this.#shared.journal.enterTerm(term, 0n);
    this.withdraw('a peer has a higher term');
  }

  follow(leader: bigint): Follower {
    const follower =
      this.role instanceof Follower && this.role.leader === leader
        ? this.role
        : this.#assume(new Follower(this.#shared, leader), 'the leader made contact');
    follower.heardMs = this.#shared.timeMs;
    this.#restartTimer();
    return follower;
  }

  leaderExited(): void {
    if (this.role instanceof Leader || this.role.leader === 0n) return;
    this.withdraw('the leader has exited');
  }

  get #mayAskForVotes(): boolean {
    const { isVoter, log, journal } = this.#shared;
    if (!isVoter || !this.eligibility.mayLead || journal.incoming !== undefined) return false;
    return !log.hasCommittedChange();
  }

  get #mayCampaign(): boolean {
    return this.#mayAskForVotes && this.eligibility.mayElect(this.#shared.log.end);
  }

  /** Starts a ballot, if this member is eligible. */
  stand(ballot: Ballot = this.#shared.options.preVote ? 'pre-vote' : 'vote'): boolean {
    if (this.role instanceof Leader || !this.#mayCampaign) return false;
    const { id, journal } = this.#shared;
    if (ballot !== 'pre-vote') journal.enterTerm(journal.term + 1, id);
    this.#assume(new Candidate(this.#shared, ballot), `started a ${ballot}`);
    return true;
  }

  /**
   * Campaigns before the timeout. An election in progress is restarted only after a rejection, because votes may be waiting for
   * slow disks.
   */
  standEarly(): boolean {
    const { role } = this;
    if (role instanceof Follower && role.leader === 0n && this.#shared.isRecent(role.votedMs)) return false;
    if (!(role instanceof Candidate) || role.wasRejected) return this.stand();
    role.askAgain();
    return true;
  }

  onVoteRequest(request: RaftMessage): void {
    const shared = this.#shared;
    const { log, journal } = shared;
    const { from, term, index, logTerm } = request;
    if (term < journal.term) {
      // A pre-vote response tells the sender the current term, and cannot be counted as a vote in that term.
      shared.send(from, Type.MsgPreVoteResp, { reject: true });
      return;
    }
    const isPreVote = request.type === Type.MsgPreVote;
    const report = (response: string): void =>
      shared.report('info', `a peer asks for a ${isPreVote ? 'pre-vote' : 'vote'}`, {
        candidate: hex64(from),
        response,
      });
    if (this.#abstains(request)) {
      report('none, because this member has a live leader or may not vote now');
      return;
    }
    if (!isPreVote) this.observeTerm(term);
    const isFree =
      term > journal.term || journal.vote === from || (journal.vote === 0n && this.role.leader === 0n);
    const isOutdated = (logTerm - log.end.term || index - log.last) < 0;
    if (isOutdated) this.#learnCommittedChange(request);
    if (isOutdated || !isFree) {
      report(isOutdated ? 'rejected, because its log is behind' : 'rejected, because the vote is taken');
      // A non-voter never campaigns, so its rejection carries its commit index. That is its only way to tell the candidate about
      // a committed membership change.
      const hint =
        isOutdated && !shared.isVoter ? { commit: log.committed, logTerm: log.termAt(log.committed)! } : {};
      shared.send(from, isPreVote ? Type.MsgPreVoteResp : Type.MsgVoteResp, { reject: true, ...hint });
      return;
    }
    report('granted');
    if (isPreVote) shared.send(from, Type.MsgPreVoteResp, { term });
    else {
      (this.role instanceof Follower ? this.role : this.withdraw('voted for a peer')).voteFor(from);
      this.#restartTimer();
    }
  }

  /**
   * Takes the commit index from an outdated candidate, if it covers a membership change. Otherwise there might be no leader: that
   * candidate cannot win against this member's log, and this member may be unable to win in its old configuration. Logs with the
   * same term at an index are equal up to that index (paper, 5.3), so the candidate's commit index is as reliable as a leader's.
   */
  #learnCommittedChange({ type, term, index: last, commit, rejectHint: commitTerm }: RaftMessage): void {
    const { log } = this.#shared;
    if (this.role instanceof Leader || commit > last || log.termAt(commit) !== commitTerm) return;
    if (!log.changes.some((index) => index > log.committed && index <= commit)) return;
    // Adopt the candidate's term first. Otherwise this member would acknowledge the commit index to an earlier leader, whose log
    // may differ.
    this.observeTerm(type === Type.MsgPreVote ? term - 1 : term);
    log.commit(commit);
  }

  #abstains({ type, term, index, logTerm, context }: RaftMessage): boolean {
    const { journal } = this.#shared;
    const { role } = this;
    // Thesis, 4.2.3: a live leader is not deposed, unless it has asked for that.
    const hasLiveLeader =
      role instanceof Leader || (role instanceof Follower && this.#shared.isRecent(role.heardMs));
    if (hasLiveLeader && term > journal.term && !equalBytes(context, TRANSFER_CONTEXT)) return true;
    // Ignore pre-votes while a vote is being synced. Otherwise, on slow disks, each election would be superseded by the next
    // before its votes were durable.
    const isVoting = journal.vote !== 0n && !journal.isVoteDurable;
    if (isVoting && type === Type.MsgPreVote && term > journal.term) return true;
    return journal.incoming !== undefined || !this.eligibility.mayElect({ index, term: logTerm });
  }

  onVoteResponse(response: RaftMessage): void {
    const { type, term, reject, commit, logTerm } = response;
    const { log } = this.#shared;
    if (this.role instanceof Candidate && reject && log.termAt(commit) === logTerm) log.commit(commit);
    // A granted pre-vote echoes a term that has not begun.
    if (reject || type === Type.MsgVoteResp) this.observeTerm(term);
    if (this.role instanceof Candidate) this.role.count(response);
  }

  /** Makes the changes of role that follow from this turn's input and time. */
  settle(): void {
    if (this.role instanceof Leader) {
      if (!this.role.hasQuorum) {
        this.#shared.report('warn', 'the leader steps down, because no quorum has responded');
        this.withdraw('no quorum has responded');
      }
      return;
    }
    this.allowForSync();
    this.#concludeBallots();
    if (this.#shared.timeMs < this.#timeoutAtMs) return;
    if (this.role.name === 'candidate' && !this.role.wasRejected && this.#shared.options.preVote)
      this.#unansweredBallots++;
    this.#restartTimer();
    if (this.stand()) {
      this.#concludeBallots();
      return;
    }
    if (this.role.leader !== 0n) this.withdraw('the leader is silent');
    // A member whose log is too short to lead may be the only one that knows of a committed membership change. Its pre-vote requests
    // pass that on; see `#learnCommittedChange`. It does not assume the candidate's role, so it counts no response and cannot win.
    if (this.#mayAskForVotes) new Candidate(this.#shared, 'pre-vote').plan();
  }

  #concludeBallots(): void {
    const { role } = this;
    if (!(role instanceof Candidate)) return;
    if (!this.#mayCampaign) this.withdraw('not eligible to lead');
    else if (role.hasWon && role.isPreVote) this.stand('vote');
    else if (role.hasWon) this.#assume(new Leader(this.#shared), 'won the election');
  }
}
