// Receives Raft messages and the transport's reports about peers.

import { coverageMark, hex64 } from '@quorate/base';
import { ConfChange } from '@quorate/proto';
import { type Consensus, type Entry, EntryType, type Message, MessageType } from '@quorate/raft';
import { UnusableData } from '../../contracts/healing.ts';
import type { PeerReport, Rejection } from '../../contracts/peer-report.ts';
import type { PeerReceiver } from '../../contracts/transport.ts';
import { replacementAdvice } from '../../state/membership/replacement.ts';
import { v2MustWait, v2Rejection } from '../features/v2-support.ts';
import type { HistoryWatch } from '../history/history-watch.ts';
import type { Leading } from '../leadership/assemble.ts';
import type { Lifecycle } from '../lifecycle.ts';
import {
  FOLLOWERS_RETRY_MS,
  MAX_UNAPPLIED_BYTES,
  MAX_WAITING_REQUEST_BYTES,
  MAX_WAITING_REQUESTS,
  PACED_UNAPPLIED_BYTES,
} from '../limits.ts';
import { changesMembership } from '../log/apply-loop.ts';
import type { Log } from '../log/assemble.ts';
import type { MemberContext, MemberParts } from '../member-parts.ts';
import type { ReadBarriers } from '../requests/read-barriers.ts';
import type { Requests } from '../requests/requests.ts';
import type { Shutdown } from '../shutdown.ts';
import { requestTimeoutMs } from '../timeouts.ts';
import { PeerMessages } from './peer-messages.ts';
import { ProposalPacer } from './proposal-pacer.ts';

const BALLOTS: readonly number[] = [MessageType.MsgPreVote, MessageType.MsgVote, MessageType.MsgTimeoutNow];

/** A forwarded proposal that is held back, and its client's deadline. */
interface WaitingRequest {
  readonly message: Message;
  readonly untilMs: number;
}

/** What the inbox needs of the replica. It is read on use: the transport needs the inbox before these exist. */
export interface InboxTarget {
  readonly lifecycle: Lifecycle;
  readonly context: Pick<
    MemberContext,
    | 'cluster'
    | 'transport'
    | 'statistics'
    | 'features'
    | 'files'
    | 'v2'
    | 'contact'
    | 'kv'
    | 'room'
    | 'isPassive'
    | 'witness'
  >;
  readonly log: Log;
  readonly historyWatch: HistoryWatch;
  readonly leading: Pick<Leading, 'elections' | 'succession'>;
  readonly queues: { readonly requests: Requests; readonly reads: ReadBarriers };
  readonly shutdown: Pick<Shutdown, 'fail'>;
}

export class PeerInbox implements PeerReceiver {
  readonly #parts: MemberParts;
  readonly #node: Consensus;
  readonly #replica: InboxTarget;
  readonly #messages: PeerMessages;
  readonly #pacer: ProposalPacer;
  #waiting: WaitingRequest[] = [];
  #waitingBytes = 0;
  /** Since when the leader's commit index for this member has been past the end of the log. */
  #logLostSinceMs: number | undefined;

  constructor(parts: MemberParts, replica: InboxTarget) {
    this.#parts = parts;
    this.#node = parts.node;
    this.#replica = replica;
    this.#pacer = new ProposalPacer(parts.clock, {
      isBehind: () =>
        replica.lifecycle.isRunning &&
        this.#node.isLeader &&
        replica.log.loop.waitingBytes > PACED_UNAPPLIED_BYTES,
      accept: (message) => this.#accept(message),
    });
    this.#messages = new PeerMessages({
      ...parts,
      acceptsV2: () => v2Rejection(replica.context) === undefined && !v2MustWait(replica.context),
    });
  }

  readonly #stepLater = (message: Message): void => this.step(message);

  step(message: Message): void {
    const { lifecycle, historyWatch, context } = this.#replica;
    if (lifecycle.isOver || !historyWatch.screen(message, this.#stepLater)) return;
    context.contact.heard(message.from);
    if (message.type === MessageType.MsgProp) this.#pacer.offer(message);
    else this.#accept(message);
  }

  #accept(message: Message): void {
    const { lifecycle, log, queues, context } = this.#replica;
    if (lifecycle.isOver || context.files.hasFailed) return;
    // Take no part in elections without files: a vote that is written to a deleted WAL would be lost at a restart.
    if (context.files.isLost && BALLOTS.includes(message.type)) return;
    if (message.type === MessageType.MsgProp && this.#mustWait(message)) {
      const { clock, settings } = this.#parts;
      this.#hold({ message, untilMs: clock.nowMs() + requestTimeoutMs(settings) });
      return;
    }
    if (message.type === MessageType.MsgProp && message.term !== 0) {
      // The proposal is bound to a term, so never forward it to another leader. If a
      // later term begins without it, its sender proposes it again.
      if (this.#node.isLeader && this.#node.term === message.term) this.#accept({ ...message, term: 0 });
      return;
    }
    // Stop appending, or the log would grow at the cluster's pace until memory or disk space runs out. The leader resends the
    // entries.
    const mayAppend =
      log.loop.waitingBytes <= MAX_UNAPPLIED_BYTES && !context.room.isExhausted && !context.files.isLost;
    if (message.type === MessageType.MsgProp && !mayAppend) return;
    this.#node.setEligibility({ mayAppend });
    this.#messages.step(message);
    if (message.type === MessageType.MsgHeartbeat) this.#checkLog(message);
    queues.requests.scheduleFlush();
  }

  /**
   * Whether a forwarded proposal must be held back. A follower may apply a membership change and respond before the leader has
   * applied it, and Raft would reject the client's next change. A follower may also learn late that this member has stepped
   * down: Quorate then fails the request when a new leader is elected, but Go etcd waits for the timeout. Raft would also drop a
   * proposal during a leadership transfer, which may yet fail. Later proposals of the same follower wait too, so that
   * its clients' writes keep their order.
   */
  #mustWait({ from, entries }: Message): boolean {
    if (this.#waiting.some(({ message }) => message.from === from)) return true;
    if (this.#replica.context.files.isLost && this.#node.isLeader) return true;
    if (this.#wouldLoseQuorum(entries)) return true;
    const obstacle = this.#node.obstacle('change');
    const isBusy = obstacle === 'change-pending' || this.#replica.log.loop.isMidEntry;
    if (obstacle === 'transferring' || (isBusy && changesMembership(entries))) return true;
    return this.#node.leader === 0n && this.#replica.context.transport.softwareOf(from)?.isOurs === false;
  }

  /** A change of voters must wait until the peer of a member that goes on alone is back. */
  #wouldLoseQuorum(entries: readonly Entry[]): boolean {
    const witness = this.#replica.context.witness();
    if (witness === undefined || !this.#node.isLeader) return false;
    return entries.some(({ type, data }) => {
      try {
        return type === EntryType.EntryConfChange && witness.wouldLoseQuorum(ConfChange.decode(data));
      } catch {
        // Raft rejects the malformed proposal.
        return false;
      }
    });
  }

  /**
   * Detects lost entries. A heartbeat's commit index covers only entries that this member has
   * acknowledged. If the log ends before that index, the leader will never resend them. So that one stray
   * message cannot stop the member, the gap must last for an election timeout.
   */
  #checkLog({ from, term, commit }: Message): void {
    const { node, clock, settings } = this.#parts;
    if (from !== node.leader || term !== node.term) return;
    if (commit <= node.log.last) {
      this.#logLostSinceMs = undefined;
      return;
    }
    this.#logLostSinceMs ??= clock.nowMs();
    if (clock.nowMs() - this.#logLostSinceMs < settings.electionTimeoutMs) return;
    try {
      this.#parts.history.doubt.raise(commit);
    } catch (error) {
      this.#parts.logger.warn('cannot record that the log has lost entries', { error: String(error) });
    }
    this.reportFailure(
      new UnusableData(
        'reverted',
        `the log has lost entries: member ${hex64(node.id)} acknowledged index ${commit}, but its log ends at ${node.log.last}. ` +
          `Its data was wiped or rolled back. ${replacementAdvice(node.id)}`,
      ),
    );
  }

  #hold(request: WaitingRequest): void {
    const bytes =
      this.#waitingBytes + request.message.entries.reduce((sum, { data }) => sum + data.length, 0);
    if (this.#waiting.length >= MAX_WAITING_REQUESTS || bytes > MAX_WAITING_REQUEST_BYTES) return;
    this.#waitingBytes = bytes;
    if (this.#waiting.push(request) === 1) this.#retrySoon();
  }

  #retrySoon(): void {
    const { clock } = this.#parts;
    clock.setTimer(FOLLOWERS_RETRY_MS, () => {
      if (this.#replica.lifecycle.isOver) return;
      const waiting = this.#waiting;
      this.#waiting = [];
      this.#waitingBytes = 0;
      const nowMs = clock.nowMs();
      for (const request of waiting) {
        if (request.untilMs <= nowMs) continue;
        if (this.#mustWait(request.message)) this.#hold(request);
        // Bypass the pacer, which may be holding later proposals.
        else if (!this.#replica.historyWatch.isForeign(request.message.from)) this.#accept(request.message);
      }
    });
  }

  takesSnapshots(): boolean {
    const { lifecycle, context } = this.#replica;
    if (this.#node.isInstallingSnapshot) coverageMark('a snapshot arrives while another is pending');
    return (
      lifecycle.isRunning && !this.#node.isInstallingSnapshot && !context.room.isFull && !context.files.isLost
    );
  }

  isRemoved(id: bigint): boolean {
    return this.#parts.cluster.isRemoved(id);
  }

  report(asker?: PeerReport): PeerReport {
    const { historyWatch, context, leading } = this.#replica;
    const report = historyWatch.report(asker);
    const { compactRevision } = context.kv;
    const { candidacy } = leading.succession;
    // A passive learner sends no digest, because a difference would make a Quorate voter without a majority raise an alarm.
    const digest = context.isPassive() ? undefined : report.digest;
    const witness = context.witness()?.report;
    return {
      ...report,
      digest,
      compactRevision,
      candidacy,
      ...(context.room.isFull ? { isDiskFull: true } : {}),
      ...(witness && { witness }),
    };
  }

  admit(sender: PeerReport): Rejection | undefined {
    const { historyWatch, leading } = this.#replica;
    const rejection = historyWatch.admit(sender);
    if (rejection === undefined) leading.succession.priorities.heard(sender.candidacy?.pin);
    return rejection;
  }

  reportUnreachable(id: bigint): void {
    this.#node.unreachable(id);
    this.#replica.queues.requests.scheduleFlush();
  }

  reportSnapshot(id: bigint, succeeded: boolean): void {
    this.#node.snapshotEnded(id, succeeded ? 'delivered' : 'failed');
    if (succeeded) this.#replica.log.snapshots.snapshotSent(id);
    this.#replica.queues.requests.scheduleFlush();
  }

  appendSent(id: bigint, latencyMs: number, succeeded: boolean): void {
    this.#replica.context.statistics.sent(id, latencyMs, succeeded);
  }

  appendReceived(): void {
    this.#replica.context.statistics.recvAppendRequests++;
  }

  peerReachable(id: bigint): void {
    if (!this.#replica.lifecycle.isRunning) return;
    this.#replica.context.contact.peerReachable(id);
    this.#node.reachable(id);
    this.#replica.leading.elections.peerReachable(id);
    if (id === this.#node.leader) this.#replica.queues.reads.leaderReconnected();
    this.#replica.queues.requests.scheduleFlush();
  }

  peerGone(id: bigint): void {
    this.#replica.context.contact.peerGone(id);
    this.#replica.leading.elections.peerGone(id);
  }

  appliedState() {
    const { backend, v2 } = this.#parts;
    const { appliedIndex: index, appliedTerm: term } = this.#replica.log.loop;
    return { backend, v2, index, term, confState: this.#replica.log.snapshots.confState };
  }

  reportFailure(cause: unknown): void {
    this.#replica.shutdown.fail(cause);
  }
}
