// Encodes the admitted writes as one batch of entries per turn, and tracks them until they are applied.

import { assert, type Clock, coverageMark, EtcdError, errors, type Random } from '@quorate/base';
import { ConfChange, DowngradeInfoSetRequest } from '@quorate/proto';
import { type Consensus, type Entry, EntryType, newEntry } from '@quorate/raft';
import type { ServerConfig } from '../../config/index.ts';
import type { InternalErrors } from '../../contracts/internal-errors.ts';
import type { RaftOp } from '../../contracts/member-api.ts';
import type { InternalOp, LogOp } from '../../state/apply/internal-op.ts';
import type { Lessor } from '../../state/lease/lessor.ts';
import type { Backlog } from '../admission/backlog.ts';
import { Deque } from '../admission/fair-queue.ts';
import type { Ticket } from '../admission/ticket.ts';
import { MAX_BATCH_BYTES, MAX_BATCH_ENTRIES } from '../limits.ts';
import { encodeEntry, randomLeaseId } from './entry-encode.ts';
import { isMembershipOp, type MembershipChanges, type MembershipOp } from './membership-changes.ts';
import { RequestIds } from './request-id.ts';
import { encodeV2Entry } from './v2-entry.ts';

export interface ProposalsOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly node: Consensus;
  readonly memberId: bigint;
  readonly lessor: Lessor;
  readonly changes: MembershipChanges;
  readonly settings: ServerConfig;
  readonly internalErrors: InternalErrors;
  readonly backlog: Backlog;
}

export class Proposals {
  readonly #options: ProposalsOptions;
  readonly #node: Consensus;
  readonly #backlog: Backlog;
  readonly #ids: RequestIds;
  /** The batch that a flush is building. */
  #batch: Ticket[] = [];
  #entries: Entry[] = [];
  #batchBytes = 0;
  /** Proposals that this member appended as the leader, in index order, and those that it forwarded, by request ID. */
  readonly #appended = new Deque<Ticket>();
  readonly #forwarded = new Map<bigint, Ticket>();
  /** The term in which all of them were proposed. */
  #term = 0;
  /** Forwarded proposals that had no response for an election timeout, as of the last tick. */
  #overdue = 0;

  constructor(options: ProposalsOptions) {
    this.#options = options;
    this.#node = options.node;
    this.#backlog = options.backlog;
    this.#ids = new RequestIds(options.memberId, options.clock);
  }

  /** Proposed requests that have no response yet. */
  get pending(): number {
    return this.#appended.length + this.#forwarded.size;
  }

  /** The same without the forwarded ones that seem to be lost. */
  get inFlight(): number {
    return this.pending - Math.min(this.#overdue, this.#forwarded.size);
  }

  get hasEarlierTerm(): boolean {
    return this.pending > 0 && this.#term !== this.#node.term;
  }

  get batchChangesMembership(): boolean {
    return this.#batch.some(({ op }) => isMembershipOp(op));
  }

  /** The requests that may still be applied, as far as this member tracks them. */
  unappliedOps(): (RaftOp | InternalOp)[] {
    return [...this.#forwarded.values(), ...this.#appended.toArray(), ...this.#batch].map(({ op }) => op);
  }

  /** Proposes one batch. @returns whether another could follow at once */
  flush(): boolean {
    const hasMore = this.#backlog.drain(this.#add);
    if (this.#batch.length === 0) return hasMore;
    const [batch, entries] = [this.#batch, this.#entries];
    this.#batch = [];
    this.#entries = [];
    this.#batchBytes = 0;
    assert(!this.hasEarlierTerm, 'the pending proposals are of one term');
    const result = this.#node.propose(entries);
    if (result.kind === 'refused') {
      for (const ticket of batch) this.#backlog.giveBack(ticket);
      return false;
    }
    this.#term = this.#node.term;
    for (let at = 0; at < batch.length; at++) {
      const ticket = batch[at] as Ticket;
      if (result.kind === 'forwarded') {
        ticket.isTermBound = result.isTermBound;
        this.#forwarded.set(ticket.id, ticket);
      } else {
        ticket.index = result.firstIndex + at;
        this.#appended.push(ticket);
      }
      ticket.sink?.proposed?.();
    }
    return hasMore;
  }

  /** The request of this member that an entry holds. It is called for every entry, before that is applied. */
  take(index: number, term: number): Ticket | undefined {
    if (this.#appended.first?.index !== index) return undefined;
    const ticket = this.#appended.shift() as Ticket;
    if (term === this.#term) return this.#backlog.applying(ticket);
    this.#lost(ticket);
    return undefined;
  }

  /** The request that was proposed through another leader. */
  takeForwarded(requestId: bigint): Ticket | undefined {
    const ticket = this.#forwarded.size === 0 ? undefined : this.#forwarded.get(requestId);
    if (ticket === undefined) return undefined;
    this.#forwarded.delete(requestId);
    return this.#backlog.applying(ticket);
  }

  /**
   * The first entry of a new term was applied. Pending proposals that were bound to an earlier term are lost. Other forwarded ones
   * are most likely lost, but may still be on their way to the new leader: they fail now instead of timing out.
   */
  termBegan(term: number): void {
    if (term <= this.#term) return;
    while (this.#appended.length > 0) this.#lost(this.#appended.shift() as Ticket);
    for (const ticket of this.#forwarded.values()) {
      if (ticket.isTermBound) this.#lost(ticket);
      else this.#backlog.fail(ticket, errors.timeoutDueToLeaderFail);
    }
    this.#forwarded.clear();
  }

  /** Fails requests that have timed out. Their entries may still be applied. */
  expire(nowMs: number): void {
    for (const ticket of this.#appended.toArray()) this.#backlog.expire(ticket, nowMs);
    this.#overdue = 0;
    for (const [id, ticket] of this.#forwarded) {
      if (this.#backlog.expire(ticket, nowMs)) this.#forwarded.delete(id);
      else if (nowMs - ticket.startedMs > this.#options.settings.electionTimeoutMs) {
        // A lost message must not hold back other writes until it times out.
        this.#overdue++;
        this.#backlog.window.release(ticket);
      }
    }
  }

  abandon(): void {
    while (this.#appended.length > 0) this.#backlog.fail(this.#appended.shift() as Ticket, errors.stopped);
    for (const ticket of this.#forwarded.values()) this.#backlog.fail(ticket, errors.stopped);
    this.#forwarded.clear();
  }

  /** @returns whether the batch has room for more */
  readonly #add = (ticket: Ticket): boolean => {
    try {
      const data = this.#encode(ticket);
      // v2 requests are exempt, because the v2 API's form size limit bounds them.
      if (
        !ticket.isInternal &&
        ticket.op.kind !== 'v2' &&
        data.length > this.#options.settings.maxRequestBytes
      )
        throw errors.requestTooLarge;
      this.#entries.push(
        newEntry(isMembershipOp(ticket.op) ? EntryType.EntryConfChange : EntryType.EntryNormal, data),
      );
      this.#batch.push(ticket);
      this.#batchBytes += data.length;
    } catch (thrown) {
      // Nothing has been proposed, so only this request fails. A bug in an internal
      // request is fatal, because the member depends on those.
      if (ticket.isInternal && !(thrown instanceof EtcdError)) throw thrown;
      this.#backlog.fail(ticket, this.#options.internalErrors.ofRequest(ticket.op.kind, thrown));
    }
    return this.#batch.length < MAX_BATCH_ENTRIES && this.#batchBytes < MAX_BATCH_BYTES;
  };

  #encode(ticket: Ticket): Uint8Array {
    const { op } = ticket;
    this.#ids.next();
    // A leader finds its proposals by index; a follower needs the request ID.
    if (!this.#node.isLeader || op.kind === 'v2' || isMembershipOp(op)) ticket.id = this.#ids.toBigint();
    if (isMembershipOp(op)) return ConfChange.encode(this.#options.changes.prepare(op, ticket.id));
    if (op.kind === 'v2') {
      op.request.ID = ticket.id;
      return encodeV2Entry(op.request);
    }
    const logOp = this.#toLogOp(op);
    ticket.op = logOp;
    return encodeEntry(logOp, this.#ids);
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
   * Handles an entry that can never be committed. A client's request is proposed
   * again. An internal one fails, as it may be outdated.
   */
  #lost(ticket: Ticket): void {
    coverageMark('a proposal is lost in a leader change');
    if (ticket.isInternal) this.#backlog.fail(ticket, errors.leaderChanged);
    else this.#backlog.giveBack(ticket);
  }
}
