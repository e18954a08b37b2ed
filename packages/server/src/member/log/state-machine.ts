// Applies one committed entry to the replicated state, and responds to the request that proposed it. Entries at or below the
// backend's consistent index are replayed only to the v2 store and the membership.

import { coverageMark, EtcdError, errors, FatalError, hex64, utf8Text } from '@quorate/base';
import { ConfChange, type V2Request } from '@quorate/proto';
import { ConfChangeType, type ConfState, type Entry, EntryType } from '@quorate/raft';
import type { Backend, MvccStore } from '@quorate/storage';
import type { V2Store } from '@quorate/v2store';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import type { ApplyResult, MembershipResult, RaftOp, ResultSink } from '../../contracts/member-api.ts';
import type { V2Applied } from '../../contracts/v2-applied.ts';
import type { Applier, ApplyOutcome } from '../../state/apply/applier.ts';
import { concernsBackendOnly, decodeEntry } from '../../state/apply/entry-decode.ts';
import { type InternalOp, type LogOp, toLogOp } from '../../state/apply/internal-op.ts';
import type { Steps } from '../../state/apply/large-deletes.ts';
import { applyV2Request, type V2Membership } from '../../state/apply/v2-apply.ts';
import { type Cluster, memberOfAttributesPath } from '../../state/membership/cluster.ts';
import { parseMemberContext } from '../../state/membership/cluster-member.ts';
import type { Ticket } from '../admission/ticket.ts';

export interface StateMachineHooks {
  /** Applies a membership change to Raft. */
  applyConfChange(index: number, change: ConfChange): ConfState;
  /** The voters as of the last applied entry. */
  voters(): readonly bigint[];
  /** The configuration changed. */
  confState(state: ConfState): void;
  /** The first entry of a leader's term was applied. */
  termBegan(term: number): void;
  /** Takes the local proposal that was forwarded to the leader under this request ID. */
  takeForwarded(requestId: bigint): Ticket | undefined;
  /** For the `ttl` of v2 events. */
  nowWallMs(): number;
  /** A write exceeded the quota: raises the alarm, then fails the request. */
  quotaExceeded(sink: ResultSink | undefined): void;
  /** True if compaction may still make room, so that such a write succeeds without an alarm. */
  requestSpace(): boolean;
  /** Starts to fetch what a request will read. @returns the steps that remain before it is applied, if any */
  prefetch?(op: LogOp, index: number, wantResult: boolean): Steps | undefined;
}

/** Notified of membership changes. */
export interface MembershipListener {
  memberAdded(member: ClusterMember): void;
  memberUpdated(member: ClusterMember): void;
  memberPromoted?(id: bigint): void;
  memberRemoved(id: bigint): void;
}

export interface StateMachineOptions {
  readonly kv: MvccStore;
  readonly backend: Backend;
  readonly cluster: Cluster;
  readonly applier: Applier;
  readonly v2: V2Store;
  readonly listener: MembershipListener;
  readonly hooks: StateMachineHooks;
}

type Outcome<Kind> = Extract<ApplyOutcome, { kind: Kind }>;

export class StateMachine {
  readonly #kv: MvccStore;
  readonly #backend: Backend;
  readonly #cluster: Cluster;
  readonly #applier: Applier;
  readonly #v2: V2Store;
  /** Membership for v2 entries that the backend has not seen yet, and for those that it has. */
  readonly #newMembership: V2Membership;
  readonly #seenMembership: V2Membership;
  readonly #listener: MembershipListener;
  readonly #hooks: StateMachineHooks;

  constructor(options: StateMachineOptions) {
    this.#kv = options.kv;
    this.#backend = options.backend;
    this.#cluster = options.cluster;
    this.#applier = options.applier;
    this.#v2 = options.v2;
    this.#newMembership = membershipFor(options.cluster, true);
    this.#seenMembership = membershipFor(options.cluster, false);
    this.#listener = options.listener;
    this.#hooks = options.hooks;
  }

  /**
   * Applies an entry; `proposal` is the request of this member that the entry holds.
   * @returns for a large delete or after a fetch, the steps that apply it; the entry takes effect in the last one
   * @throws FatalError
   */
  apply(entry: Entry, proposal: Ticket | undefined): Steps | undefined {
    const { consistentIndex, consistentTerm } = this.#kv;
    const rest = this.#applyEntry(entry, proposal);
    // Backend commits continue between the steps, and must not record this entry as applied.
    if (rest !== undefined) this.#kv.setConsistentIndex(consistentIndex, consistentTerm);
    return rest;
  }

  #applyEntry(entry: Entry, proposal: Ticket | undefined): Steps | undefined {
    const isNew = entry.index > this.#kv.consistentIndex;
    if (isNew) this.#kv.setConsistentIndex(entry.index, entry.term);
    switch (entry.type) {
      case EntryType.EntryNormal:
        if (entry.data.length === 0) {
          this.#hooks.termBegan(entry.term);
          return;
        }
        if (proposal === undefined) return this.#applyBytes(entry, isNew);
        return this.#applyOp(proposal.op, entry, proposal, isNew);
      case EntryType.EntryConfChange:
        this.#applyConfChange(entry, proposal, isNew);
        return;
      default:
        throw new FatalError(
          `log entry ${entry.index} has a type that this version does not support (${entry.type})`,
        );
    }
  }

  #applyBytes(entry: Entry, isNew: boolean): Steps | undefined {
    if (!isNew && concernsBackendOnly(entry.data)) return;
    const { v2, v3 } = decodeEntry(entry.data, entry.index);
    if (v2 !== undefined) {
      const applied = this.#applyV2Request(v2, entry.index, isNew);
      const proposal = this.#hooks.takeForwarded(v2.ID);
      if (proposal !== undefined) this.#respondV2(proposal, applied);
      return;
    }
    if (v3 === undefined) return;
    const op = toLogOp(v3, entry.index);
    if (op === undefined) return;
    const proposal = this.#hooks.takeForwarded(v3.header?.ID ?? v3.ID);
    return this.#applyOp(op, entry, proposal, isNew);
  }

  #applyOp(
    op: RaftOp | InternalOp,
    entry: Entry,
    proposal: Ticket | undefined,
    isNew: boolean,
  ): Steps | undefined {
    switch (op.kind) {
      case 'v2': {
        const applied = this.#applyV2Request(op.request, entry.index, isNew);
        if (proposal !== undefined) this.#respondV2(proposal, applied);
        return;
      }
      case 'memberAdd':
      case 'memberRemove':
      case 'memberUpdate':
      case 'memberPromote':
      case 'downgradeInfoSet':
        throw new FatalError(`log entry ${entry.index} does not match its proposal (${op.kind})`);
      case 'clusterVersionSet':
      case 'clusterMemberAttrSet':
      case 'downgradeInfo': {
        const result = this.#applier.applyCluster(op, isNew);
        done(proposal?.sink, result);
        return;
      }
      default:
        return isNew ? this.#applyLogOp(op, entry, proposal?.sink) : undefined;
    }
  }

  #applyLogOp(op: LogOp, entry: Entry, sink: ResultSink | undefined): Steps | undefined {
    const prefetch = this.#hooks.prefetch?.(op, entry.index, sink !== undefined && !sink.cancelled);
    if (prefetch === undefined) return this.#applyFetched(op, entry, sink);
    coverageMark('an entry waits for a fetch');
    return this.#applyAfter(prefetch, op, entry, sink);
  }

  *#applyAfter(prefetch: Steps, op: LogOp, entry: Entry, sink: ResultSink | undefined): Steps {
    let isFetched = false;
    try {
      // The first step of the prefetch has just run.
      yield;
      yield* prefetch;
      isFetched = true;
    } finally {
      if (!isFetched) fail(sink, errors.stopped);
    }
    const { consistentIndex: previousIndex, consistentTerm: previousTerm } = this.#kv;
    this.#kv.setConsistentIndex(entry.index, entry.term);
    const rest = this.#applyFetched(op, entry, sink);
    if (rest === undefined) return;
    this.#kv.setConsistentIndex(previousIndex, previousTerm);
    yield* rest;
  }

  #applyFetched(op: LogOp, entry: Entry, sink: ResultSink | undefined): Steps | undefined {
    const wantResult = sink !== undefined && !sink.cancelled;
    let outcome: ApplyOutcome;
    try {
      outcome = this.#applier.apply(op, entry.index, wantResult);
    } catch (error) {
      if (!(error instanceof EtcdError)) throw error;
      fail(sink, error);
      return;
    }
    if (outcome.kind === 'steps') return this.#applyInSteps(outcome, entry, sink);
    if (outcome.kind === 'done') this.#respond(sink, outcome.result, outcome.exceededQuota);
    else this.#followCompaction(outcome, op.kind === 'compaction' && op.request.physical, sink);
    return;
  }

  *#applyInSteps(
    { steps, exceededQuota }: Outcome<'steps'>,
    entry: Entry,
    sink: ResultSink | undefined,
  ): Steps {
    let isApplied = false;
    try {
      const result = yield* steps;
      this.#kv.setConsistentIndex(entry.index, entry.term);
      isApplied = true;
      this.#respond(sink, result, exceededQuota);
    } catch (error) {
      if (isApplied || !(error instanceof EtcdError)) throw error;
      this.#kv.setConsistentIndex(entry.index, entry.term);
      isApplied = true;
      fail(sink, error);
    } finally {
      if (!isApplied) fail(sink, errors.stopped);
    }
  }

  #respond(sink: ResultSink | undefined, result: ApplyResult | undefined, exceededQuota: boolean): void {
    if (exceededQuota && !this.#hooks.requestSpace()) this.#hooks.quotaExceeded(sink);
    else if (result !== undefined) done(sink, result);
  }

  #followCompaction(
    compaction: Outcome<'compaction'>,
    physical: boolean,
    sink: ResultSink | undefined,
  ): void {
    const finished = physical
      ? compaction.finished.then(() => this.#backend.forceCommit())
      : compaction.finished;
    // An interrupted compaction resumes after the restart. The backend reports disk failures.
    finished.then(
      () => {
        if (physical) done(sink, { kind: 'compaction', revision: this.#kv.revision });
      },
      () => {
        if (physical) fail(sink, errors.stopped);
      },
    );
    if (!physical) done(sink, compaction.result);
  }

  #applyV2Request(request: V2Request, index: number, isNew: boolean): V2Applied {
    const membership = isNew ? this.#newMembership : this.#seenMembership;
    // With this flag, a member reports that its v2 index differs from the others'.
    if (request.refresh === true && memberOfAttributesPath(request.path) !== undefined)
      this.#cluster.renewV2Index(index);
    return applyV2Request(this.#v2, membership, request, this.#hooks.nowWallMs());
  }

  #respondV2(proposal: Ticket, applied: V2Applied): void {
    done(proposal.sink, { kind: 'v2', revision: this.#kv.revision, applied });
  }

  #applyConfChange(entry: Entry, proposal: Ticket | undefined, isNew: boolean): void {
    const change = decodeConfChange(entry);
    const owner = proposal ?? this.#hooks.takeForwarded(change.ID);
    const refusal = this.#refusalOf(change, entry.index);
    if (refusal !== undefined) {
      // Raft must learn that the change is no longer pending; node ID 0 means no change.
      this.#hooks.applyConfChange(entry.index, { ...change, nodeID: 0n });
      fail(owner?.sink, refusal);
      return;
    }
    const confState = this.#hooks.applyConfChange(entry.index, change);
    this.#hooks.confState(confState);
    this.#changeMembers(change, isNew);
    if (owner?.sink === undefined) return;
    const result: MembershipResult = {
      kind: membershipKind(owner.op.kind),
      revision: this.#kv.revision,
      member: this.#cluster.member(change.nodeID),
      members: this.#cluster.members(),
    };
    done(owner.sink, result);
  }

  #refusalOf(change: ConfChange, index: number): EtcdError | undefined {
    try {
      return this.#cluster.refusal(change, this.#hooks.voters());
    } catch (cause) {
      if (!(cause instanceof SyntaxError)) throw cause;
      throw new FatalError(`membership change in log entry ${index} is malformed: ${cause}`, { cause });
    }
  }

  #changeMembers(change: ConfChange, isNew: boolean): void {
    const id = change.nodeID;
    switch (change.type) {
      case ConfChangeType.ConfChangeAddNode:
      case ConfChangeType.ConfChangeAddLearnerNode: {
        const { member, isPromote } = parseMemberContext(utf8Text(change.context));
        expectSameId(id, member.id);
        if (isPromote) {
          this.#cluster.promoteMember(id, isNew);
          this.#listener.memberPromoted?.(id);
        } else {
          this.#cluster.addMember(member, isNew);
          this.#listener.memberAdded(member);
        }
        return;
      }
      case ConfChangeType.ConfChangeRemoveNode:
        this.#cluster.removeMember(id, isNew);
        this.#listener.memberRemoved(id);
        return;
      case ConfChangeType.ConfChangeUpdateNode: {
        const { member } = parseMemberContext(utf8Text(change.context));
        expectSameId(id, member.id);
        // Up to 3.4, etcd makes a voter of a learner whose URLs change, unless the entry calls it a learner.
        const isLearner = this.#cluster.usesV3Entries()
          ? this.#cluster.member(id)?.isLearner === true
          : member.isLearner;
        if (isLearner) coverageMark('the URLs of a learner change');
        this.#cluster.updateRaftAttributes(id, { peerURLs: member.peerURLs, isLearner }, isNew);
        this.#listener.memberUpdated(this.#cluster.member(id) as ClusterMember);
        return;
      }
      default:
        throw new FatalError(`membership change of unknown type ${change.type}`);
    }
  }
}

function membershipFor(cluster: Cluster, toBackend: boolean): V2Membership {
  return {
    updateAttributes: (id, attributes) => cluster.updateAttributes(id, attributes, toBackend),
    setVersion: (version) => cluster.setVersion(version, toBackend),
  };
}

function decodeConfChange(entry: Entry): ConfChange {
  try {
    return ConfChange.decode(entry.data);
  } catch (cause) {
    throw new FatalError(
      `membership change in log entry ${entry.index} cannot be decoded: ${String(cause)}`,
      {
        cause,
      },
    );
  }
}

function expectSameId(inChange: bigint, inContext: bigint): void {
  if (inChange !== inContext)
    throw new FatalError(
      `membership change for member ${hex64(inChange)} carries the attributes of member ${hex64(inContext)}`,
    );
}

function membershipKind(kind: string): MembershipResult['kind'] {
  switch (kind) {
    case 'memberAdd':
    case 'memberRemove':
    case 'memberUpdate':
    case 'memberPromote':
      return kind;
    default:
      throw new FatalError(`a membership change entry does not match its proposal (${kind})`);
  }
}

function done(sink: ResultSink | undefined, result: ApplyResult): void {
  if (sink !== undefined && !sink.cancelled) sink.done(result);
}

function fail(sink: ResultSink | undefined, error: EtcdError): void {
  if (sink !== undefined && !sink.cancelled) sink.failed(error);
}
