// Applies requests from the Raft log to the key-value store, leases, alarms and cluster attributes. Everything here is
// replicated: the outcome must depend only on the log and the state derived from it.
//
// Every member applies the same entry, also after a restart, so an assertion that an entry can violate would crash the whole
// cluster permanently. Assertions in this folder therefore check what apply did, never what a request or the stored data
// contains. For example, a put with an unknown lease is refused with an EtcdError. A put that does not advance the revision is a
// bug, and fails an assertion.

import { AssertionError, assert, EtcdError, errors, GrpcCode, type Steps } from '@quorate/base';
import {
  AlarmAction,
  type AlarmMember,
  type AlarmRequest,
  AlarmType,
  type ClusterMemberAttrSetRequest,
  type CompactionRequest,
  type DeleteRangeRequest,
  type PutRequest,
  type TxnRequest,
} from '@quorate/proto';
import type { MvccStore, OnCold } from '@quorate/storage';
import type {
  AlarmResult,
  ApplyResult,
  AuthResult,
  PlainResult,
  Requester,
} from '../../contracts/member-api.ts';
import type { Lessor } from '../lease/lessor.ts';
import type { Cluster } from '../membership/cluster.ts';
import type { GoRelease } from '../membership/go-release.ts';
import { CHECKPOINT_PERSIST_VERSION } from '../membership/version.ts';
import type { Alarms } from './alarms.ts';
import type { LogOp } from './internal-op.ts';
import { LargeDeletes } from './large-deletes.ts';
import { DELETE_STEP_KEYS, MAX_ANSWER_BYTES } from './limits.ts';
import { isCapped, leaseGrantCost, putCost, type Quota, txnCost } from './quota.ts';
import { toEtcdError } from './range.ts';
import { putInto, runLargeTxn, runWriteTxn } from './txn.ts';

/** The auth store as apply needs it. */
export interface AuthApplier {
  /** Applies an auth request. @throws EtcdError */
  apply(op: LogOp, index: number): AuthResult;
  /** Checks the requester's current permissions. @throws EtcdError permissionDenied, authOldRevision, … */
  check(op: LogOp, requester: Requester | undefined): void;
}

export interface ApplierOptions {
  readonly kv: MvccStore;
  readonly lessor: Lessor;
  readonly alarms: Alarms;
  readonly cluster: Cluster;
  readonly quota: Quota;
  readonly goRelease: GoRelease;
  readonly auth: AuthApplier;
  /** Keep lease checkpoints on disk whatever the cluster version. */
  readonly persistLeaseCheckpoints: boolean;
  /** Default DELETE_STEP_KEYS. */
  readonly deleteStepKeys?: number | undefined;
  /** Called when an alarm is raised or cleared. */
  readonly onAlarm: (alarm: AlarmMember, raised: boolean) => void;
}

/** The requests that write keys. Only they can pause. */
export type KeyOp = Extract<LogOp, { kind: 'put' | 'deleteRange' | 'txn' | 'leaseRevoke' }>;

/** What applying a request produced. */
export type ApplyOutcome =
  | {
      readonly kind: 'done';
      /** Undefined or incomplete unless `wantResult` was set. */
      readonly result: ApplyResult | undefined;
      /** The write is applied on every member, but its client should get noSpace. */
      readonly exceededQuota: boolean;
    }
  | {
      /** The compaction is scheduled; it deletes the old revisions in the background. */
      readonly kind: 'compaction';
      readonly result: ApplyResult;
      readonly finished: Promise<void>;
    };

function done(result: ApplyResult | undefined, exceededQuota = false): ApplyOutcome {
  return { kind: 'done', result, exceededQuota };
}

export class Applier {
  readonly #kv: MvccStore;
  readonly #lessor: Lessor;
  readonly #alarms: Alarms;
  readonly #cluster: Cluster;
  readonly #quota: Quota;
  readonly #goRelease: GoRelease;
  readonly #auth: AuthApplier;
  readonly #persistLeaseCheckpoints: boolean;
  readonly #onAlarm: (alarm: AlarmMember, raised: boolean) => void;
  readonly #largeDeletes: LargeDeletes;

  constructor(options: ApplierOptions) {
    this.#kv = options.kv;
    this.#lessor = options.lessor;
    this.#alarms = options.alarms;
    this.#cluster = options.cluster;
    this.#quota = options.quota;
    this.#goRelease = options.goRelease;
    this.#auth = options.auth;
    this.#persistLeaseCheckpoints = options.persistLeaseCheckpoints;
    this.#onAlarm = options.onAlarm;
    this.#largeDeletes = new LargeDeletes(options.kv, options.deleteStepKeys ?? DELETE_STEP_KEYS);
  }

  /**
   * Applies one request in a single step. If `wantResult` is false, nobody waits for the result, and reads may be skipped.
   *
   * @throws EtcdError if the request fails, in which case it has no effect; FatalError
   */
  apply(op: LogOp, index: number, wantResult: boolean): ApplyOutcome {
    this.#auth.check(op, op.requester);
    switch (op.kind) {
      case 'put':
        return this.#put(op.request, wantResult);
      case 'deleteRange':
        return this.#deleteRange(op.request, wantResult);
      case 'txn':
        return this.#txn(op.request, wantResult);
      case 'compaction':
        return this.#compact(op.request);
      case 'leaseGrant': {
        this.#refuseWhenCorrupt();
        this.#refuseWhenCapped();
        const lease = this.#lessor.grant(op.request.ID, op.request.TTL);
        const exceededQuota = this.#charge(leaseGrantCost());
        return done(
          { kind: 'leaseGrant', revision: this.#kv.revision, id: lease.id, ttl: lease.ttlSeconds },
          exceededQuota,
        );
      }
      case 'leaseRevoke':
        this.#refuseWhenCorrupt();
        return done(this.#revoke(op.request.ID, this.#kv.revision));
      case 'leaseCheckpoint': {
        const persist = this.#keepsCheckpoints();
        for (const { ID, remainingTTL } of op.request.checkpoints) {
          this.#lessor.checkpoint(ID, remainingTTL, persist);
        }
        return done(this.#plain('leaseCheckpoint'));
      }
      case 'alarm':
        this.#goRelease.apply(op.requester);
        return done(this.#alarm(op.request));
      case 'clusterVersionSet':
      case 'clusterMemberAttrSet':
      case 'downgradeInfo':
        throw new AssertionError(`${op.kind} is applied by applyCluster`);
      default:
        return done(this.#auth.apply(op, index));
    }
  }

  /** Whether a request covers so many keys that it should be applied in steps. */
  isLarge(op: KeyOp): boolean {
    switch (op.kind) {
      case 'put':
        return false;
      case 'deleteRange':
        return this.#largeDeletes.isLargeRange(op.request);
      case 'txn':
        return this.#largeDeletes.isLargeTxn(op.request);
      case 'leaseRevoke': {
        const lease = this.#lessor.get(op.request.ID);
        return lease !== undefined && this.#largeDeletes.isLargeLease(lease);
      }
    }
  }

  /** Like `apply`, for a large request. Only the last step writes to the backend, and no other request may be applied before it. */
  *applyInSteps(op: KeyOp, wantResult: boolean, onCold?: OnCold): Steps<ApplyOutcome> {
    this.#auth.check(op, op.requester);
    this.#refuseWhenCorrupt();
    const deletes = this.#largeDeletes;
    const maxBytes = wantResult ? MAX_ANSWER_BYTES : -1;
    if (op.kind === 'deleteRange') return done(yield* deletes.deleteRange(op.request, maxBytes));
    if (op.kind === 'txn') {
      const exceededQuota = this.#chargeTxn(op.request);
      return done(
        yield* runLargeTxn(this.#kv, this.#lessor, op.request, deletes, maxBytes, onCold),
        exceededQuota,
      );
    }
    const lease = op.kind === 'leaseRevoke' ? this.#lessor.get(op.request.ID) : undefined;
    assert(lease !== undefined, 'only a large request is applied in steps');
    const before = this.#kv.revision;
    yield* deletes.deleteKeysOf(lease);
    return done(this.#revoke(lease.id, before));
  }

  /** Applies a request about the cluster itself. The v2 store needs it even if the backend has already applied the entry. */
  applyCluster(op: LogOp, toBackend: boolean): PlainResult {
    switch (op.kind) {
      case 'clusterVersionSet':
        this.#cluster.setVersion(op.request.ver, toBackend);
        return this.#plain('clusterVersionSet');
      case 'clusterMemberAttrSet':
        this.#setAttributes(op.request, toBackend);
        return this.#plain('clusterMemberAttrSet');
      case 'downgradeInfo':
        this.#cluster.setDowngradeInfo(
          { enabled: op.request.enabled, targetVersion: op.request.ver },
          toBackend,
        );
        return this.#plain('downgradeInfoSet');
      default:
        throw new AssertionError(`${op.kind} is not about the cluster`);
    }
  }

  #txn(request: TxnRequest, wantResult: boolean): ApplyOutcome {
    this.#refuseWhenCorrupt();
    const exceededQuota = this.#chargeTxn(request);
    try {
      return done(runWriteTxn(this.#kv, this.#lessor, request, wantResult), exceededQuota);
    } catch (error) {
      throw error instanceof EtcdError ? error : toEtcdError(error);
    }
  }

  #put(request: PutRequest, wantResult: boolean): ApplyOutcome {
    this.#refuseWhenCorrupt();
    this.#refuseWhenCapped();
    if (request.lease !== 0n && !this.#lessor.has(request.lease)) throw errors.leaseNotFound;
    if ((request.ignoreValue || request.ignoreLease) && !this.#kv.has(request.key)) throw errors.keyNotFound;
    const exceededQuota = this.#charge(putCost(request));
    const before = this.#kv.revision;
    const write = this.#kv.beginWrite();
    const prevKv = putInto(write, request);
    const revision = write.end();
    assert(revision === before + 1, 'a put creates one revision');
    return done(wantResult ? { kind: 'put', revision, prevKv } : undefined, exceededQuota);
  }

  #deleteRange(request: DeleteRangeRequest, wantResult: boolean): ApplyOutcome {
    this.#refuseWhenCorrupt();
    const before = this.#kv.revision;
    const write = this.#kv.beginWrite();
    const wantPrev = request.prevKv && wantResult;
    const { deleted, prevKvs } = write.deleteRange(request.key, request.rangeEnd, wantPrev, MAX_ANSWER_BYTES);
    const revision = write.end();
    assert(
      revision === (deleted > 0 ? before + 1 : before),
      'a delete creates one revision, or none if it finds no key',
    );
    return done(wantResult ? { kind: 'deleteRange', revision, deleted, prevKvs } : undefined);
  }

  #compact({ revision, physical }: CompactionRequest): ApplyOutcome {
    this.#refuseWhenCorrupt();
    try {
      const before = this.#kv.revision;
      const finished = this.#kv.compact(revision);
      // Members delete old revisions at their own pace, but the compact revision
      // must change now, so that all refuse the same reads.
      assert(this.#kv.compactRevision === revision, 'a compaction takes effect with its entry');
      assert(this.#kv.revision === before, 'a compaction creates no revision');
      if (physical) this.#kv.expediteCompaction();
      return { kind: 'compaction', result: { kind: 'compaction', revision: this.#kv.revision }, finished };
    } catch (error) {
      throw toEtcdError(error);
    }
  }

  /** `before` is the revision before the entry, whose earlier steps may have deleted the keys. */
  #revoke(id: bigint, before: number): ApplyResult {
    this.#lessor.revoke(id, (keys) => {
      if (keys.length === 0) return;
      const write = this.#kv.beginWrite();
      for (const key of keys) write.deleteRange(Buffer.from(key, 'latin1'), NO_RANGE_END, false);
      write.end();
    });
    assert(this.#kv.revision <= before + 1, 'the keys of a lease are deleted in one revision');
    return { kind: 'leaseRevoke', revision: this.#kv.revision };
  }

  #alarm(request: AlarmRequest): AlarmResult {
    const { alarm: type, memberID } = request;
    let alarms: readonly AlarmMember[];
    switch (request.action) {
      case AlarmAction.GET:
        alarms = this.#alarms.list(type);
        break;
      case AlarmAction.ACTIVATE: {
        const isNew = this.#alarms.find(memberID, type) === undefined;
        const alarm = this.#alarms.activate(memberID, type);
        if (isNew) this.#onAlarm(alarm, true);
        alarms = [alarm];
        break;
      }
      case AlarmAction.DEACTIVATE: {
        const alarm = this.#alarms.deactivate(memberID, type);
        if (alarm !== undefined) this.#onAlarm(alarm, false);
        alarms = alarm === undefined ? [] : [alarm];
        break;
      }
      default:
        throw unknownAlarmAction;
    }
    return { kind: 'alarm', revision: this.#kv.revision, alarms };
  }

  #setAttributes(request: ClusterMemberAttrSetRequest, toBackend: boolean): void {
    const attributes = request.memberAttributes;
    this.#cluster.updateAttributes(
      request.memberID,
      { name: attributes?.name ?? '', clientURLs: attributes?.clientUrls ?? [] },
      toBackend,
    );
  }

  /** @returns whether the write exceeds the quota. It is applied either way: sizes differ between members, and state must not. */
  #charge(cost: number): boolean {
    const fits = this.#quota.fits(cost);
    this.#quota.charge(cost);
    return !fits;
  }

  #chargeTxn(request: TxnRequest): boolean {
    if (this.#alarms.noSpace && isCapped(request, this.#goRelease.rules)) throw errors.noSpace;
    return this.#charge(txnCost(request));
  }

  #keepsCheckpoints(): boolean {
    return this.#persistLeaseCheckpoints || this.#cluster.hasReached(CHECKPOINT_PERSIST_VERSION);
  }

  #refuseWhenCapped(): void {
    if (this.#alarms.noSpace) throw errors.noSpace;
  }

  #refuseWhenCorrupt(): void {
    if (this.#alarms.corrupt) throw errors.corrupt;
  }

  #plain(kind: PlainResult['kind']): PlainResult {
    return { kind, revision: this.#kv.revision };
  }
}

const NO_RANGE_END = new Uint8Array(0);

/** etcd 3.4 crashes on such an entry, so the API refuses the request before it is proposed. */
const unknownAlarmAction = new EtcdError(GrpcCode.InvalidArgument, 'etcdserver: unknown alarm action');

/** Name of an alarm for logs and status: `NOSPACE`. */
export function alarmName(type: number): string {
  return type === AlarmType.NOSPACE ? 'NOSPACE' : type === AlarmType.CORRUPT ? 'CORRUPT' : 'NONE';
}
