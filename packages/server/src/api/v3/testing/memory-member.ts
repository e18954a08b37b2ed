// A member without a log or disk, for API tests. A proposal is applied in the next turn.

import { EtcdError, errors, hex64, seededRandom, systemClock } from '@quorate/base';
import { type AlarmMember, LeaseTimeToLiveResponse } from '@quorate/proto';
import { MemoryBackend, openMvccStore } from '@quorate/storage';
import { V2Store } from '@quorate/v2store';
import type { ClusterMember } from '../../../contracts/cluster-member.ts';
import { silentLogger } from '../../../contracts/logger.ts';
import type {
  ApplyResult,
  KeepAliveSink,
  RaftOp,
  ReadSink,
  ResultSink,
  TimeToLiveSink,
} from '../../../contracts/member-api.ts';
import { agreementOf, fitnessOf } from '../../../contracts/testing/stand-ins.ts';
import { createAuth } from '../../../lifecycle/bootstrap/create-auth.ts';
import { HeldBack } from '../../../member/admission/held-back.ts';
import { runRange, toEtcdError } from '../../../state/apply/range.ts';
import { checkWriteTxn, putInto, runReadTxn, runWriteTxn } from '../../../state/apply/txn.ts';
import { rulesOf } from '../../../state/membership/go-release.ts';
import type { V3Member } from '../register.ts';
import { crashingInternalErrors } from './crashing-errors.ts';

interface TestLease {
  readonly ttl: number;
  readonly keys: Set<string>;
}

/** The switches that tests control. */
export interface MemoryMemberState {
  leader: bigint;
  learner: boolean;
  quarantined: boolean;
  stopping: boolean;
  /** Proposals wait for this before they enter the log. */
  beforeLog: Promise<void> | undefined;
  /** Entries wait for this before they are applied. */
  beforeApply: Promise<void> | undefined;
  /** Every op proposed, in order. */
  readonly proposed: RaftOp[];
}

/** The member and its switches. */
export interface MemoryMember {
  readonly api: V3Member;
  readonly state: MemoryMemberState;
  stop(): Promise<void>;
}

const memberId = 0x8e9e05c52164694dn;

/** Makes a member over an in-memory store. */
export async function createMemoryMember(): Promise<MemoryMember> {
  const state: MemoryMemberState = {
    leader: memberId,
    learner: false,
    quarantined: false,
    stopping: false,
    beforeLog: undefined,
    beforeApply: undefined,
    proposed: [],
  };
  const leases = new Map<bigint, TestLease>();
  const random = seededRandom(1);
  const onError = (error: Error): void => {
    throw error;
  };
  const backend = new MemoryBackend({ clock: systemClock, onError });
  const kv = await openMvccStore({
    backend,
    clock: systemClock,
    random,
    onError,
    leases: {
      attach: (lease, key) => leases.get(lease)?.keys.add(Buffer.from(key).toString('latin1')),
      detach: (lease, key) => leases.get(lease)?.keys.delete(Buffer.from(key).toString('latin1')),
    },
  });
  const leaseLookup = { has: (id: bigint) => leases.has(id) };
  const alarms: AlarmMember[] = [];
  const members: ClusterMember[] = [
    {
      id: memberId,
      name: 'default',
      peerURLs: ['http://localhost:2380'],
      clientURLs: ['http://localhost:2379'],
      isLearner: false,
    },
  ];
  let appliedIndex = 4;
  // The process's clock does not keep the process alive; a test does while it waits.
  const awake = setInterval(() => {}, 1_000);
  const stopListeners = new Set<() => void>();

  const apply = async (op: RaftOp): Promise<ApplyResult> => {
    appliedIndex++;
    switch (op.kind) {
      case 'put': {
        const { request } = op;
        if (request.lease !== 0n && !leases.has(request.lease)) throw errors.leaseNotFound;
        if ((request.ignoreValue || request.ignoreLease) && !kv.has(request.key)) throw errors.keyNotFound;
        const write = kv.beginWrite();
        const prevKv = putInto(write, request);
        return { kind: 'put', revision: write.end(), prevKv };
      }
      case 'deleteRange': {
        const write = kv.beginWrite();
        const { deleted, prevKvs } = write.deleteRange(
          op.request.key,
          op.request.rangeEnd,
          op.request.prevKv,
        );
        return { kind: 'deleteRange', revision: write.end(), deleted, prevKvs };
      }
      case 'txn':
        return runWriteTxn(kv, leaseLookup, op.request, true) as ApplyResult;
      case 'compaction': {
        let finished: Promise<void>;
        try {
          finished = kv.compact(op.request.revision);
        } catch (thrown) {
          throw toEtcdError(thrown);
        }
        if (op.request.physical) await finished;
        return { kind: 'compaction', revision: kv.revision };
      }
      case 'leaseGrant': {
        const id = op.request.ID === 0n ? BigInt(random.nextUint32()) + 1n : op.request.ID;
        if (leases.has(id)) throw errors.leaseExists;
        const ttl = Math.max(op.request.TTL, 2);
        leases.set(id, { ttl, keys: new Set() });
        return { kind: 'leaseGrant', revision: kv.revision, id, ttl };
      }
      case 'leaseRevoke': {
        const lease = leases.get(op.request.ID);
        if (lease === undefined) throw errors.leaseNotFound;
        const write = kv.beginWrite();
        for (const key of [...lease.keys].sort()) {
          write.deleteRange(Buffer.from(key, 'latin1'), new Uint8Array(0), false);
        }
        leases.delete(op.request.ID);
        return { kind: 'leaseRevoke', revision: write.end() };
      }
      case 'alarm':
        return { kind: 'alarm', revision: kv.revision, alarms };
      default:
        throw new EtcdError(12, `the test member has no ${op.kind}`);
    }
  };

  const run = async (op: RaftOp, sink: ResultSink): Promise<void> => {
    if (state.beforeLog !== undefined) await state.beforeLog;
    if (sink.cancelled) return;
    if (state.leader === 0n) {
      sink.failed(errors.noLeader);
      return;
    }
    sink.proposed?.();
    if (state.beforeApply !== undefined) await state.beforeApply;
    let result: ApplyResult;
    try {
      result = await apply(op);
    } catch (thrown) {
      if (!(thrown instanceof EtcdError)) throw thrown;
      if (!sink.cancelled) sink.failed(thrown);
      return;
    }
    if (!sink.cancelled) sink.done(result);
  };

  const { access } = createAuth({
    applyRules: () => rulesOf('3.7.0'),
    settings: {},
    clock: systemClock,
    random,
    logger: silentLogger,
    backend,
    kv,
    lessor: { get: () => undefined, *values() {} },
    cluster: { clusterId: 1n, version: undefined },
    log: {
      propose: (op, sink) => api.propose(op, sink),
      readBarrier: (sink) => api.readBarrier(sink),
      appliedIndex: () => appliedIndex,
    },
    memberVersions: () => [],
  });
  const api: V3Member = {
    auth: access,
    writes: {
      heldBack: new HeldBack(systemClock),
      propose: (_caller, op, sink) => api.propose(op, sink),
      keepPlace() {},
      leavePlace() {},
    },
    name: 'default',
    memberId,
    clusterId: 0xcdf818194e3a8c32n,
    revision: () => kv.revision,
    term: () => 2,
    committedIndex: () => appliedIndex,
    appliedIndex: () => appliedIndex,
    leaderId: () => state.leader,
    isLeader: () => state.leader === memberId,
    isLearner: () => state.learner,
    isPassive: () => false,
    witnessStatus: () => undefined,
    isStopping: () => state.stopping,
    propose(op: RaftOp, sink: ResultSink) {
      state.proposed.push(op);
      setImmediate(() => void run(op, sink));
    },
    readBarrier(sink: ReadSink) {
      setImmediate(() => {
        if (state.leader === 0n) sink.failed(errors.noLeader);
        else sink.ready();
      });
    },
    range: (request) => runRange(kv, request),
    readTxn: (request, maxBytes) => runReadTxn(kv, leaseLookup, request, maxBytes),
    checkTxn: (request) => checkWriteTxn(kv, leaseLookup, request),
    kv,
    backend,
    v2: new V2Store(),
    lease: {
      keepAlive(id: bigint, sink: KeepAliveSink) {
        setImmediate(() => sink.renewed(leases.get(id)?.ttl ?? 0));
      },
      timeToLive(id: bigint, withKeys: boolean, sink: TimeToLiveSink) {
        const lease = leases.get(id);
        const keys = withKeys && lease !== undefined ? [...lease.keys].sort() : [];
        setImmediate(() =>
          sink.answered(
            lease === undefined ? -1 : lease.ttl - 1,
            lease?.ttl ?? 0,
            LeaseTimeToLiveResponse.encode(
              LeaseTimeToLiveResponse.create({ keys: keys.map((key) => Buffer.from(key, 'latin1')) }),
            ),
          ),
        );
      },
      leases: () => [...leases.keys()],
      leasesInSteps: () => [api.lease.leases()],
      count: () => leases.size,
      batchesOverLongLink: () => false,
      setOwner: () => {},
      owned: () => [],
      attachedKeys: () => undefined,
    },
    membership: {
      members: () => members,
      member: (id) => members.find((m) => m.id === id),
      clientURLs: () => ['http://localhost:2379'],
      isRemoved: () => false,
      clusterVersion: () => '3.7.0',
      downgradeInfo: () => ({ enabled: false, targetVersion: '' }),
    },
    agreement: agreementOf(),
    runsGo: () => false,
    goDifferences: new Map(),
    goComparisons: { agreed: 0, differed: 0, inconclusive: 0, revision: 0, newRevisions: 0, sinceMs: 0 },
    fitness: fitnessOf(),
    waits: { note() {}, lasting: () => [] },
    prefixQuotas: undefined,
    mayMergePages: false,
    alarms: () => alarms,
    onAlarm: () => () => {},
    isQuarantined: () => state.quarantined,
    status: () => ({
      dbSize: 1,
      dbSizeInUse: 1,
      dbSizeQuota: 2,
      storageVersion: '3.7.0',
      errors: state.leader === 0n ? ['etcdserver: no leader'] : [],
      downgradeInfo: { enabled: false, targetVersion: '' },
    }),
    internalErrors: crashingInternalErrors(),
    get counters(): never {
      throw new Error(`the test member ${hex64(memberId)} does not count`);
    },
    selfStats: () => {
      throw new Error('the test member has no statistics');
    },
    leaderStats: () => undefined,
    defragment: () => Promise.resolve(),
    hash: () => Promise.resolve(1),
    moveLeader: () => Promise.reject(errors.badLeaderTransferee),
    onLeaderChange: () => () => {},
    onStopping(listener) {
      stopListeners.add(listener);
      return () => stopListeners.delete(listener);
    },
    onReady(listener) {
      listener();
      return () => {};
    },
  };
  return {
    api,
    state,
    async stop() {
      state.stopping = true;
      for (const listener of [...stopListeners]) listener();
      clearInterval(awake);
      kv.close();
    },
  };
}

/** The clock and randomness of the tests. */
export const testWorld = { clock: systemClock, random: seededRandom(42) };
