// Terms, votes and elections (Raft thesis, 3.3, 3.4, 3.6.1, 4.2.3, 6.2 and 9.6).
import { hex64 } from '@quorate/base';
import { isVoter, type Message, MessageType, NO_NODE, Role } from '@quorate/raft';
import type { Report } from '../../violation.ts';
import { describePosition, type LogTree } from './log-tree.ts';
import { isQuorum, type Raft, type Step } from './step.ts';

/** Raft checks its quorum once per election timeout, so a period of this many contains a whole check. */
const QUORUM_CHECK_TIMEOUTS = 3;

export class TermChecker {
  readonly #raft: Raft;
  readonly #tree: LogTree;
  readonly #report: Report;
  /** Votes received in the current term. */
  readonly #votes = new Set<bigint>();
  /** Peers that this leader heard from in the last `#ticks` ticks. */
  readonly #heard = new Set<bigint>();
  #ticks = 0;

  constructor(raft: Raft, tree: LogTree, report: Report) {
    this.#raft = raft;
    this.#tree = tree;
    this.#report = report;
  }

  stepped(step: Step): void {
    const { message, before, after } = step;
    if (after.term < before.term) this.#report('term', `goes from term ${before.term} to ${after.term}`);
    if (after.term !== before.term) this.#votes.clear();
    else if (before.vote !== NO_NODE && after.vote !== before.vote)
      this.#report('vote-once', `changes its vote in term ${after.term} to ${hex64(after.vote)}`);
    if (message !== undefined && message.term !== 0) this.#received(message, step);
    if (after.role === Role.leader && (before.role !== Role.leader || before.term !== after.term))
      this.#elected(step);
    for (const sent of step.sent) this.#sent(sent, step);
  }

  /** A leader that no quorum responds to steps down. */
  ticked(): void {
    const { id, config, tracker, role } = this.#raft;
    if (role !== Role.leader || ++this.#ticks < QUORUM_CHECK_TIMEOUTS * config.electionTicks) return;
    if (!isQuorum(tracker.membership, (voter) => voter === id || this.#heard.has(voter)))
      this.#report('leader-stability', `still leads after ${this.#ticks} ticks without a quorum`);
    this.restartQuorumCheck();
  }

  restartQuorumCheck(): void {
    this.#heard.clear();
    this.#ticks = 0;
  }

  #received(message: Message, step: Step): void {
    const { type, term, from, reject } = message;
    if (term < step.before.term) this.#receivedStale(message, step);
    else if (term > step.before.term) this.#receivedNewer(message, step);
    else if (type === MessageType.MsgVoteResp && !reject) this.#votes.add(from);
    else if (step.before.role === Role.leader) this.#heard.add(from);
  }

  #receivedStale({ type, term }: Message, { before, after, sent, reads }: Step): void {
    const isUnchanged = JSON.stringify(before, withBigints) === JSON.stringify(after, withBigints);
    const isRejection = (response: Message): boolean =>
      response.reject || (response.type === MessageType.MsgAppResp && response.index === 0);
    if (!isUnchanged || reads.length > 0 || !sent.every(isRejection))
      this.#report('term', `acts on a message (type ${type}) of term ${term} in term ${before.term}`);
  }

  #receivedNewer({ type, term, reject, context }: Message, { before, after, sent }: Step): void {
    const isRequest = type === MessageType.MsgVote || type === MessageType.MsgPreVote;
    const hasLeader = before.leader !== NO_NODE && before.electionElapsed < this.#raft.config.electionTicks;
    // Only the requests of a leadership transfer have a context.
    if (isRequest && hasLeader && context.length === 0) {
      if (after.term !== before.term || sent.some((response) => !response.reject))
        this.#report('leader-stability', `accepts a campaign for term ${term} while its leader is active`);
    } else if (type === MessageType.MsgPreVote || (type === MessageType.MsgPreVoteResp && !reject)) {
      const hasWon = type === MessageType.MsgPreVoteResp && after.role === Role.candidate;
      if (!hasWon && (after.term !== before.term || after.vote !== before.vote))
        this.#report('leader-stability', `changes its term or vote on a pre-vote for term ${term}`);
    } else if (after.term < term || after.role === Role.leader) {
      this.#report('term', `does not follow a message (type ${type}) of term ${term} in term ${before.term}`);
    }
  }

  #elected({ before, after: { term } }: Step): void {
    const { membership } = this.#raft.tracker;
    const { committed } = this.#tree;
    if (!isQuorum(membership, (id) => this.#votes.has(id)))
      this.#report(
        'election-safety',
        `leads term ${term} with the votes of [${[...this.#votes].map(hex64)}]`,
      );
    if (!this.#tree.elect(term, before.log))
      this.#report('election-safety', `is the second leader of term ${term}`);
    // Delayed votes can elect a leader after a later one has committed.
    if (committed.term < term && !this.#tree.contains(before.log, committed))
      this.#report(
        'leader-completeness',
        `leads term ${term} without committed ${describePosition(committed)}`,
      );
    this.restartQuorumCheck();
  }

  #sent(sent: Message, { message, after }: Step): void {
    const { type, to } = sent;
    const { log } = after;
    if (type === MessageType.MsgVote || type === MessageType.MsgPreVote) {
      if (sent.index !== log.index || sent.logTerm !== log.term)
        this.#report(
          'leader-completeness',
          `campaigns with a log that does not end at ${describePosition(log)}`,
        );
      return;
    }
    if (sent.reject || (type !== MessageType.MsgVoteResp && type !== MessageType.MsgPreVoteResp)) return;
    if (type === MessageType.MsgVoteResp && (after.vote !== to || after.term !== sent.term))
      this.#report('vote-once', `votes for ${hex64(to)} in term ${sent.term} without recording it`);
    if (to === this.#raft.id) {
      if (!isVoter(this.#raft.tracker.membership, to))
        this.#report('membership', 'campaigns but is not a voter');
    } else if (message !== undefined) {
      const isBehind = message.logTerm === log.term ? message.index < log.index : message.logTerm < log.term;
      if (isBehind)
        this.#report('leader-completeness', `votes for a log older than ${describePosition(log)}`);
    }
  }
}

function withBigints(_key: string, value: unknown): unknown {
  return typeof value === 'bigint' ? String(value) : value;
}
