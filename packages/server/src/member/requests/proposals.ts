// Queues proposals, encodes them as one batch of entries per turn, and tracks them until they are applied.

import { type Clock, coverageMark, EtcdError, errors, type Random } from '@quorate/base';
import { ConfChange, DowngradeInfoSetRequest } from '@quorate/proto';
import { type Consensus, type Entry, EntryType, newEntry } from '@quorate/raft';
import type { Alarms } from '../../apply/alarms.ts';
import type { InternalOp, LogOp } from '../../apply/internal-op.ts';
import { isCapped, leaseGrantCost, putCost, type Quota, txnCost } from '../../apply/quota.ts';
import type { Sickness } from '../../contracts/fitness.ts';
import type { InternalErrors } from '../../contracts/internal-errors.ts';
import type { ApplyResult, RaftOp, ResultSink } from '../../contracts/member-api.ts';
import type { Lessor } from '../../lease/lessor.ts';
import { isAboutKeys } from '../features/v2-support.ts';
import {
  MAX_APPLY_LAG_ENTRIES,
  MAX_BATCH_BYTES,
  MAX_BATCH_ENTRIES,
  MAX_PENDING_PROPOSALS,
  MAX_QUEUED_PROPOSALS,
  MAX_UNAPPLIED_BYTES,
} from '../limits.ts';
import type { MemberSettings } from '../settings.ts';
import { encodeEntry, randomLeaseId } from './entry-encode.ts';
import { isMembershipOp, type MembershipChanges, type MembershipOp } from './membership-changes.ts';
import { PendingRing, Proposal } from './pending.ts';
import { RequestIds } from './request-id.ts';
import { encodeV2Entry } from './v2-entry.ts';

export interface ProposalsOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly node: Consensus;
  readonly memberId: bigint;
  readonly lessor: Lessor;
  readonly quota: Quota;
  readonly alarms: Alarms;
  readonly changes: MembershipChanges;
  readonly settings: MemberSettings;
  readonly internalErrors: InternalErrors;
  readonly hooks: ProposalHooks;
}

export interface ProposalHooks {
  /** Index of the entry applied last. */
  appliedIndex(): number;
  /** Whether a large delete is being applied. */
  isMidEntry(): boolean;
  /** Memory of the entries that wait to be applied. */
  unappliedBytes(): number;
  /** The error for a request that timed out. */
  timeoutError(startedMs: number): EtcdError;
  /** Raises the NOSPACE alarm, then fails `sink` with noSpace. */
  outOfSpace(sink: ResultSink | undefined): void;
  /** True if compaction may still make room for a write, which then waits. */
  requestSpace(costBytes: number): boolean;
  /** Why no request for v2 keys may be proposed now. */
  v2Rejection(): EtcdError | undefined;
  /** Whether such a request must stay queued. There is no quorum meanwhile, so those behind it lose nothing. */
  v2MustWait(): boolean;
  /** Whether nothing may be proposed now, because it would probably get no response. */
  isHeld(): boolean;
  /** Whether the disk has room for an entry that adds this much data, or for one that adds none. */
  claimDisk(costBytes: number): boolean;
  /** A request was refused, failed or timed out. */
  failed(): void;
}

/** Takes the outcome of a request that the member makes itself. */
class InternalSink implements ResultSink {
  cancelled = false;
  readonly done: (result: ApplyResult) => void;
  readonly failed: (error: EtcdError) => void;
  constructor(done: (result: ApplyResult) => void, failed: (error: EtcdError) => void) {
    this.done = done;
    this.failed = failed;
  }
}

export class Proposals {
  readonly #options: ProposalsOptions;
  readonly #node: Consensus;
  readonly #hooks: ProposalHooks;
  readonly #ids: RequestIds;
  /** Not proposed yet, oldest first. */
  #queue: Proposal[] = [];
  /** Writes that wait for a compaction, and membership changes that wait for the previous one. They return to the queue at each tick. */
  readonly #postponed: Proposal[] = [];
  /** Proposed here as leader, by index; proposed through another leader, by request id. */
  readonly #pending = new PendingRing();
  readonly #forwarded = new Map<bigint, Proposal>();
  /** Lost in a leader change, in their original order. They return to the front of the queue. */
  readonly #retried: Proposal[] = [];
  /** Forwarded proposals that had no response for an election timeout, as of the last tick. */
  #overdue = 0;
  readonly #lostBound = (proposal: Proposal): void => this.#lost(proposal);
  readonly #replacedBound = (proposal: Proposal): void => this.#replaced(proposal);

  constructor(options: ProposalsOptions) {
    this.#options = options;
    this.#node = options.node;
    this.#hooks = options.hooks;
    this.#ids = new RequestIds(options.memberId, options.clock);
  }

  /** Requests not proposed yet. */
  get queued(): number {
    return this.#queue.length + this.#retried.length;
  }

  /** Proposed requests that have no response yet. */
  get pending(): number {
    return this.#pending.length + this.#forwarded.size;
  }

  /** Queued and pending requests. A forwarded one whose message was lost must not hold back others until it times out. */
  get inFlight(): number {
    return this.queued + this.pending - Math.min(this.#overdue, this.#forwarded.size);
  }

  /** The requests that may still be applied, as far as this member tracks them. */
  unappliedOps(): (RaftOp | InternalOp)[] {
    const proposals = [...this.#forwarded.values()];
    this.#pending.visitOldest((proposal) => proposals.push(proposal) > 0);
    return proposals.concat(this.#retried, this.#postponed, this.#queue).map(({ op }) => op);
  }

  /** Queues a client's request; false when too many wait. */
  add(op: RaftOp, sink: ResultSink, nowMs: number): boolean {
    if (this.#queue.length + this.#postponed.length >= MAX_QUEUED_PROPOSALS) return false;
    this.#queue.push(new Proposal(op, sink, nowMs, nowMs + this.#options.settings.requestTimeoutMs));
    return true;
  }

  /** Queues a request of the member's own: limits of clients do not apply. */
  addInternal(
    op: RaftOp | InternalOp,
    done: (result: ApplyResult) => void,
    failed: (error: EtcdError) => void,
  ): void {
    const nowMs = this.#options.clock.nowMs();
    const proposal = new Proposal(
      op,
      new InternalSink(done, failed),
      nowMs,
      nowMs + this.#options.settings.requestTimeoutMs,
    );
    proposal.isInternal = true;
    this.#queue.push(proposal);
  }

  /**
   * Proposes what waits, up to the bound of a batch, unless there is no leader or apply is far behind.
   * @returns whether something was taken from the queue and more is left
   */
  flush(): boolean {
    this.#requeue(this.#retried);
    const queue = this.#queue;
    if (queue.length === 0 || this.#node.leader === 0n || this.#hooks.isHeld()) return false;
    if (this.#node.log.committed - this.#hooks.appliedIndex() > MAX_APPLY_LAG_ENTRIES) return false;
    if (this.#hooks.unappliedBytes() > MAX_UNAPPLIED_BYTES) return false;
    if (this.#pending.length + MAX_BATCH_ENTRIES > MAX_PENDING_PROPOSALS) return false;
    const proposals: Proposal[] = [];
    const entries: Entry[] = [];
    let bytes = 0;
    let taken = 0;
    let isChanging = this.#node.obstacle('change') === 'change-pending';
    while (taken < queue.length && entries.length < MAX_BATCH_ENTRIES && bytes < MAX_BATCH_BYTES) {
      const proposal = queue[taken] as Proposal;
      // Once committed, a membership change forces everything before it to be applied in one go.
      if (this.#hooks.isMidEntry() && isMembershipOp(proposal.op)) break;
      if (proposal.op.kind === 'v2' && isAboutKeys(proposal.op.request) && this.#hooks.v2MustWait()) break;
      taken++;
      if (proposal.sink?.cancelled === true) continue;
      if (proposal.isInternal && isLeaderOnly(proposal.op) && !this.#node.isLeader) {
        proposal.sink?.failed(errors.notLeader);
        continue;
      }
      if (proposal.isInternal && this.#isRenewed(proposal.op)) {
        coverageMark('a queued revocation finds its lease renewed');
        proposal.sink?.failed(errors.leaderChanged);
        continue;
      }
      // Raft takes one membership change at a time, and would refuse the whole batch.
      if (isChanging && isMembershipOp(proposal.op)) {
        this.#postponed.push(proposal);
        continue;
      }
      if (
        (!proposal.isInternal || isLeaderOnly(proposal.op)) &&
        !this.#hooks.claimDisk(diskCostOf(proposal.op))
      ) {
        this.#fail(proposal, errors.noSpace);
        continue;
      }
      const entry = this.#encode(proposal);
      if (entry === undefined) continue;
      isChanging ||= entry.type === EntryType.EntryConfChange;
      entries.push(entry);
      proposals.push(proposal);
      bytes += entry.data.length;
    }
    // The sinks of rejected requests may have appended to the same array.
    this.#queue = taken === queue.length ? [] : queue.slice(taken);
    if (entries.length > 0 && !this.#propose(proposals, entries)) return false;
    return taken > 0 && this.#queue.length > 0;
  }

  /** The request of this member that an applied entry holds. */
  take(index: number, term: number): Proposal | undefined {
    const proposal = this.#pending.take(index, this.#lostBound);
    if (proposal === undefined || proposal.term === term) return proposal;
    this.#lost(proposal);
    return undefined;
  }

  /** The request that was proposed through another leader. */
  takeForwarded(requestId: bigint): Proposal | undefined {
    if (this.#forwarded.size === 0) return undefined;
    const proposal = this.#forwarded.get(requestId);
    if (proposal !== undefined) this.#forwarded.delete(requestId);
    return proposal;
  }

  /**
   * The first entry of a new term was applied. Pending proposals that were bound to an earlier term are lost. Other forwarded ones
   * are most likely lost, but may still be on their way to the new leader: they fail now instead of timing out.
   */
  termBegan(term: number): void {
    this.#pending.takeBefore(term, this.#lostBound);
    for (const [id, proposal] of this.#forwarded) {
      if (proposal.term >= term) continue;
      this.#forwarded.delete(id);
      if (proposal.isTermBound) this.#lost(proposal);
      else this.#fail(proposal, errors.timeoutDueToLeaderFail);
    }
  }

  /** Lets the owners of queued requests refuse them. */
  shed(sickness: Sickness): void {
    const queue = this.#queue;
    this.#queue = [];
    this.#requeue(queue.filter(({ sink }) => sink?.shed?.(sickness) !== true));
  }

  /** Fails requests that have timed out. Their entries may still be applied. */
  expire(nowMs: number): void {
    this.#requeue(this.#postponed);
    this.#requeue(this.#retried);
    const queue = this.#queue;
    if (queue.length > 0 && (queue[0] as Proposal).deadlineMs <= nowMs) {
      this.#queue = queue.filter((proposal) => proposal.deadlineMs > nowMs);
      for (const proposal of queue) if (proposal.deadlineMs <= nowMs) this.#timedOut(proposal);
    }
    this.#pending.visitOldest((proposal) => {
      if (proposal.deadlineMs > nowMs) return false;
      this.#timedOut(proposal);
      return true;
    });
    this.#overdue = 0;
    for (const [id, proposal] of this.#forwarded) {
      if (proposal.deadlineMs > nowMs) {
        if (nowMs - proposal.startedMs > this.#options.settings.electionTimeoutMs) this.#overdue++;
        continue;
      }
      this.#forwarded.delete(id);
      this.#timedOut(proposal);
    }
  }

  /** Fails all queued and pending requests. */
  abandon(error: EtcdError): void {
    const queue = [...this.#retried.splice(0), ...this.#postponed.splice(0), ...this.#queue];
    this.#queue = [];
    for (const proposal of queue) this.#fail(proposal, error);
    this.#pending.takeAll((proposal) => this.#fail(proposal, error));
    for (const proposal of this.#forwarded.values()) this.#fail(proposal, error);
    this.#forwarded.clear();
  }

  /** Moves proposals to the front of the queue. */
  #requeue(proposals: Proposal[]): void {
    if (proposals.length > 0) this.#queue = proposals.splice(0).concat(this.#queue);
  }

  #propose(proposals: Proposal[], entries: Entry[]): boolean {
    const result = this.#node.propose(entries);
    if (result.kind === 'refused') {
      // A leadership transfer is in progress, or too much is uncommitted: they stay queued until their deadlines.
      this.#queue = [...proposals, ...this.#queue];
      return false;
    }
    if (result.kind === 'forwarded') {
      for (const proposal of proposals) {
        proposal.term = this.#node.term;
        proposal.isTermBound = result.isTermBound;
        this.#forwarded.set(proposal.id, proposal);
        proposal.sink?.proposed?.();
      }
      return true;
    }
    for (let at = 0; at < proposals.length; at++) {
      const proposal = proposals[at] as Proposal;
      proposal.index = result.firstIndex + at;
      proposal.term = result.term;
      this.#pending.add(proposal, this.#replacedBound);
      proposal.sink?.proposed?.();
    }
    return true;
  }

  /** The entry for a request; undefined if the request was rejected or waits for space. */
  #encode(proposal: Proposal): Entry | undefined {
    const { op } = proposal;
    this.#ids.next();
    // A leader finds its proposals by index; a follower needs the request ID.
    if (!this.#node.isLeader || op.kind === 'v2' || isMembershipOp(op)) proposal.id = this.#ids.toBigint();
    let data: Uint8Array | undefined;
    if (op.kind === 'v2') {
      const refusal = isAboutKeys(op.request) ? this.#hooks.v2Rejection() : undefined;
      if (refusal !== undefined) {
        this.#fail(proposal, refusal);
        return undefined;
      }
      op.request.ID = proposal.id;
      data = this.#tryEncoding(proposal, () => encodeV2Entry(op.request));
    } else if (isMembershipOp(op)) {
      data = this.#tryEncoding(proposal, () =>
        ConfChange.encode(this.#options.changes.prepare(op, proposal.id)),
      );
    } else data = this.#encodeRequest(op, proposal);
    if (data === undefined) return undefined;
    // The v2 API's form size limit bounds v2 requests.
    if (!proposal.isInternal && op.kind !== 'v2' && data.length > this.#options.settings.maxRequestBytes) {
      this.#fail(proposal, errors.requestTooLarge);
      return undefined;
    }
    return newEntry(isMembershipOp(op) ? EntryType.EntryConfChange : EntryType.EntryNormal, data);
  }

  #tryEncoding(proposal: Proposal, encode: () => Uint8Array): Uint8Array | undefined {
    try {
      return encode();
    } catch (thrown) {
      return this.#encodingFailed(proposal, thrown);
    }
  }

  /** Nothing has been proposed, so only this request fails. The member cannot do without its own requests. */
  #encodingFailed(proposal: Proposal, thrown: unknown): undefined {
    if (proposal.isInternal && !(thrown instanceof EtcdError)) throw thrown;
    this.#fail(proposal, this.#options.internalErrors.ofRequest(proposal.op.kind, thrown));
  }

  #encodeRequest(
    op: Exclude<RaftOp | InternalOp, MembershipOp | { kind: 'v2' }>,
    proposal: Proposal,
  ): Uint8Array | undefined {
    const logOp = this.#toLogOp(op);
    if (!proposal.isInternal && !this.#hasSpace(logOp)) {
      if (this.#hooks.requestSpace(costOf(logOp))) {
        this.#postponed.push(proposal);
        return undefined;
      }
      // Refused before it costs space in the log.
      this.#hooks.failed();
      this.#hooks.outOfSpace(proposal.sink);
      return undefined;
    }
    proposal.op = logOp;
    try {
      return encodeEntry(logOp, this.#ids);
    } catch (thrown) {
      return this.#encodingFailed(proposal, thrown);
    }
  }

  /**
   * Whether a request fits the quota. Under a NOSPACE alarm, apply rejects the entry, because only the log order tells when the
   * alarm ends. But apply may accept a txn whose puts are all nested, so that is rejected here.
   */
  #hasSpace(op: LogOp): boolean {
    const { quota, alarms } = this.#options;
    const cost = costOf(op);
    if (alarms.noSpace && op.kind === 'txn' && cost > 0 && !isCapped(op.request)) return false;
    return quota.fits(cost);
  }

  /** The form in which an op goes into the log. */
  #toLogOp(op: Exclude<RaftOp | InternalOp, MembershipOp | { kind: 'v2' }>): LogOp {
    switch (op.kind) {
      case 'leaseGrant': {
        const { random, lessor } = this.#options;
        // The TTL is fixed in the entry, so that it holds under every leader: members may have different minimum TTLs.
        const TTL = Math.max(op.request.TTL, lessor.minTtlSeconds);
        if (TTL > op.request.TTL) coverageMark('a TTL is raised to the minimum');
        let { ID } = op.request;
        if (ID !== 0n && TTL === op.request.TTL) return op;
        while (ID === 0n || (op.request.ID === 0n && lessor.has(ID))) ID = randomLeaseId(random);
        return {
          kind: 'leaseGrant',
          request: { ...op.request, ID, TTL },
          raw: undefined,
          requester: op.requester,
        };
      }
      case 'downgradeInfoSet': {
        const { enabled, targetVersion } = op.request;
        const request = DowngradeInfoSetRequest.create({ enabled, ver: targetVersion });
        return { kind: 'downgradeInfo', request, raw: undefined, requester: op.requester };
      }
      default:
        return op;
    }
  }

  /**
   * Whether this would revoke a lease that is no longer expired, or checkpoint less than its remaining TTL. Leadership may have
   * changed while the request waited for a read barrier or a leader; that resets the leases, which may since have been renewed.
   */
  #isRenewed(op: RaftOp | InternalOp): boolean {
    const { lessor } = this.#options;
    if (op.kind === 'leaseRevoke') return !lessor.isExpired(op.request.ID);
    if (op.kind !== 'leaseCheckpoint') return false;
    return !lessor.isCheckpointDue(
      op.request.checkpoints.map(({ ID, remainingTTL }) => ({ id: ID, remainingTtlSeconds: remainingTTL })),
    );
  }

  /** The proposal's entry can never be committed, so a client's request is proposed again. The member's own may be outdated. */
  #lost(proposal: Proposal): void {
    coverageMark('a proposal is lost in a leader change');
    if (proposal.isInternal || proposal.sink === undefined) this.#fail(proposal, errors.leaderChanged);
    else this.#retried.push(proposal);
  }

  /**
   * Another entry replaced the proposal's in the local log. The outcome is unknown: another member may still hold it, become
   * leader and commit it.
   */
  #replaced(proposal: Proposal): void {
    this.#fail(proposal, errors.timeoutDueToLeaderFail);
  }

  #timedOut(proposal: Proposal): void {
    if (proposal.sink !== undefined) this.#fail(proposal, this.#hooks.timeoutError(proposal.startedMs));
  }

  #fail(proposal: Proposal, error: EtcdError): void {
    this.#hooks.failed();
    const { sink } = proposal;
    proposal.sink = undefined;
    if (sink !== undefined && !sink.cancelled) sink.failed(error);
  }
}

/** A v2 write that is no delete counts as much as a put of its value. */
function diskCostOf(op: RaftOp | InternalOp): number {
  if (op.kind !== 'v2') return costOf(op);
  const { method, path, val } = op.request;
  return method === 'PUT' || method === 'POST' ? path.length + val.length : 0;
}

function costOf(op: RaftOp | InternalOp | LogOp): number {
  switch (op.kind) {
    case 'put':
      return putCost(op.request);
    case 'txn':
      return txnCost(op.request);
    case 'leaseGrant':
      return leaseGrantCost();
    default:
      return 0;
  }
}

/** Decisions that only the leader may make. A leader that was deposed while they were queued must not forward them. */
function isLeaderOnly(op: RaftOp | InternalOp): boolean {
  return op.kind === 'leaseRevoke' || op.kind === 'leaseCheckpoint';
}
