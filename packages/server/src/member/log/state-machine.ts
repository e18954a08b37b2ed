// Applies one committed entry to the replicated state, and responds to the request that proposed it. Entries at or below the
// backend's consistent index are replayed only to the v2 store and the membership.
//
// Invariant: every commit of the store holds all effects of the entries up to its consistent index, and none of a later entry.
// Commits continue while an entry is paused, so the index advances only in the step in which the entry takes effect. Suppose that
// entry 8 deletes a million keys, and the member commits and crashes halfway. The commit has index 7 and no tombstones, so the
// restart applies entry 8 from the WAL. With index 8 it would skip the entry, and keep keys that its peers have deleted.

import {
  assert,
  coverageMark,
  EtcdError,
  errors,
  FatalError,
  hex64,
  type Steps,
  utf8Text,
} from '@quorate/base';
import { ConfChange, type V2Request } from '@quorate/proto';
import { ConfChangeType, type ConfState, type Entry, EntryType } from '@quorate/raft';
import type { Backend, MvccStore, OnCold } from '@quorate/storage';
import type { V2Store } from '@quorate/v2store';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import type { ApplyResult, MembershipResult, RaftOp, ResultSink } from '../../contracts/member-api.ts';
import type { V2Applied } from '../../contracts/v2-applied.ts';
import type { Applier, ApplyOutcome, KeyOp } from '../../state/apply/applier.ts';
import { concernsBackendOnly, decodeEntry } from '../../state/apply/entry-decode.ts';
import { type InternalOp, type LogOp, toLogOp } from '../../state/apply/internal-op.ts';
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
  /** Makes the next step of a large txn wait for a fetch. */
  readonly onCold?: OnCold;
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

/** A refused request has no effect, but its entry counts as applied. */
type Outcome = ApplyOutcome | (EtcdError & { readonly kind?: undefined });

/** An entry that is paused, or whose steps were abandoned. Nothing of it has reached the backend. */
interface UnfinishedEntry {
  readonly index: number;
  /** The store's revision before the entry. */
  readonly revision: number;
}

export class StateMachine {
  readonly #kv: MvccStore;
  readonly #backend: Backend;
  readonly #cluster: Cluster;
  readonly #applier: Applier;
  readonly #v2: V2Store;
  /**
   * Apply the membership updates of v2 entries. `#newMembership` also writes them to the backend. `#seenMembership` is for
   * replayed entries, which the backend already has.
   */
  readonly #newMembership: V2Membership;
  readonly #seenMembership: V2Membership;
  readonly #listener: MembershipListener;
  readonly #hooks: StateMachineHooks;
  #unfinished: UnfinishedEntry | undefined;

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
    options.kv.setCommitCheck(() => this.#checkCommit());
  }

  /**
   * Applies an entry; `proposal` is the request of this member that the entry holds.
   * @returns the steps of an entry that pauses for a fetch or covers many keys; it takes effect in the last one
   * @throws FatalError
   */
  apply(entry: Entry, proposal: Ticket | undefined): Steps | undefined {
    assert(this.#unfinished === undefined, 'no entry begins while another is unfinished');
    const isNew = entry.index > this.#kv.consistentIndex;
    const isRequest = entry.type === EntryType.EntryNormal && entry.data.length > 0;
    let owner = proposal;
    let op = isRequest ? proposal?.op : undefined;
    let v2: V2Request | undefined;
    if (isRequest && proposal === undefined) {
      if (!isNew && concernsBackendOnly(entry.data)) return;
      const decoded = decodeEntry(entry.data, entry.index);
      const { v3 } = decoded;
      v2 = decoded.v2;
      op = v3 && toLogOp(v3, entry.index);
      if (v3 !== undefined && op !== undefined) owner = this.#hooks.takeForwarded(v3.header?.ID ?? v3.ID);
    }
    if (isNew) {
      const steps = op !== undefined && isKeyOp(op) ? this.#stepsFor(op, entry, owner?.sink) : undefined;
      if (steps !== undefined) return steps;
      this.#advance(entry);
    }
    if (op !== undefined) this.#applyOp(op, entry, owner, isNew);
    else if (v2 !== undefined) this.#applyDecodedV2(v2, entry, isNew);
    else if (!isRequest) this.#applyRaftEntry(entry, owner, isNew);
    return;
  }

  /**
   * The only place that advances the consistent index, and only once the entry can no longer pause. It must run before anything
   * in the step that can force a commit, such as a compaction's hash or the receiver of a response.
   */
  #advance(entry: Entry): void {
    assert(entry.index > this.#kv.consistentIndex, 'the consistent index advances once for each entry');
    this.#unfinished = undefined;
    this.#kv.setConsistentIndex(entry.index, entry.term);
  }

  #checkCommit(): void {
    const entry = this.#unfinished;
    if (entry === undefined) return;
    assert(this.#kv.consistentIndex < entry.index, "a commit's index covers no unfinished entry");
    assert(this.#kv.revision === entry.revision, 'a commit holds no write of an unfinished entry');
  }

  /** @returns undefined if the entry can be applied without a pause */
  #stepsFor(op: KeyOp, entry: Entry, sink: ResultSink | undefined): Steps | undefined {
    const isLarge = this.#applier.isLarge(op);
    // A large txn fetches for itself, once it knows its branches.
    const prefetch =
      isLarge && op.kind === 'txn' ? undefined : this.#hooks.prefetch?.(op, entry.index, isWaiting(sink));
    if (prefetch === undefined && !isLarge) return;
    this.#unfinished = { index: entry.index, revision: this.#kv.revision };
    return this.#applyInSteps(op, entry, sink, prefetch);
  }

  *#applyInSteps(op: KeyOp, entry: Entry, sink: ResultSink | undefined, prefetch: Steps | undefined): Steps {
    let outcome: Outcome | undefined;
    try {
      if (prefetch !== undefined) {
        coverageMark('an entry waits for a fetch');
        // The first step of the prefetch has just run.
        yield;
        yield* prefetch;
      }
      if (prefetch === undefined || this.#applier.isLarge(op)) outcome = yield* this.#applyLarge(op, sink);
      this.#advance(entry);
    } finally {
      if (this.#unfinished !== undefined) fail(sink, errors.stopped);
    }
    this.#respond(op, outcome ?? this.#applyAtOnce(op, entry, sink), sink);
  }

  *#applyLarge(op: KeyOp, sink: ResultSink | undefined): Steps<Outcome> {
    try {
      return yield* this.#applier.applyInSteps(op, isWaiting(sink), this.#hooks.onCold);
    } catch (error) {
      return asRefusal(error);
    }
  }

  #applyAtOnce(op: LogOp, entry: Entry, sink: ResultSink | undefined): Outcome {
    try {
      return this.#applier.apply(op, entry.index, isWaiting(sink));
    } catch (error) {
      return asRefusal(error);
    }
  }

  /** Applies an entry that holds no request. */
  #applyRaftEntry(entry: Entry, proposal: Ticket | undefined, isNew: boolean): void {
    if (entry.type === EntryType.EntryNormal) this.#hooks.termBegan(entry.term);
    else if (entry.type === EntryType.EntryConfChange) this.#applyConfChange(entry, proposal, isNew);
    else
      throw new FatalError(
        `log entry ${entry.index} has a type that this version does not support (${entry.type})`,
      );
  }

  #applyDecodedV2(request: V2Request, entry: Entry, isNew: boolean): void {
    const applied = this.#applyV2Request(request, entry.index, isNew);
    const proposal = this.#hooks.takeForwarded(request.ID);
    if (proposal !== undefined) this.#respondV2(proposal, applied);
  }

  #applyOp(op: RaftOp | InternalOp, entry: Entry, proposal: Ticket | undefined, isNew: boolean): void {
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
        if (isNew) this.#respond(op, this.#applyAtOnce(op, entry, proposal?.sink), proposal?.sink);
    }
  }

  #respond(op: LogOp, outcome: Outcome, sink: ResultSink | undefined): void {
    if (outcome.kind === 'compaction')
      this.#followCompaction(outcome, op.kind === 'compaction' && op.request.physical, sink);
    else if (outcome.kind !== 'done') fail(sink, outcome);
    else if (outcome.exceededQuota && !this.#hooks.requestSpace()) this.#hooks.quotaExceeded(sink);
    else if (outcome.result !== undefined) done(sink, outcome.result);
  }

  #followCompaction(
    compaction: Extract<ApplyOutcome, { kind: 'compaction' }>,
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

function isKeyOp(op: RaftOp | InternalOp): op is KeyOp {
  const { kind } = op;
  return kind === 'put' || kind === 'txn' || kind === 'deleteRange' || kind === 'leaseRevoke';
}

function asRefusal(error: unknown): EtcdError {
  if (error instanceof EtcdError) return error;
  throw error;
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

function isWaiting(sink: ResultSink | undefined): sink is ResultSink {
  return sink !== undefined && !sink.cancelled;
}

function done(sink: ResultSink | undefined, result: ApplyResult): void {
  if (isWaiting(sink)) sink.done(result);
}

function fail(sink: ResultSink | undefined, error: EtcdError): void {
  if (isWaiting(sink)) sink.failed(error);
}
