// Assembles the request queues: proposals, linearizable reads and lease requests.
import type { Sickness } from '../../contracts/fitness.ts';
import { LEASE_TICK_MS } from '../../lease/limits.ts';
import { v2MustWait, v2Rejection } from '../features/v2-support.ts';
import type { FitnessWatch } from '../fitness/fitness-watch.ts';
import type { Leadership } from '../leadership/leadership.ts';
import type { Log } from '../log/assemble.ts';
import type { MemberContext } from '../member-parts.ts';
import { PrefixQuotas } from '../prefix-quota/prefix-quotas.ts';
import { LeaseService } from './lease-service.ts';
import { MembershipChanges } from './membership-changes.ts';
import { type ProposalHooks, Proposals } from './proposals.ts';
import { ReadBarriers } from './read-barriers.ts';
import { Requests } from './requests.ts';

export interface Queues {
  readonly requests: Requests;
  readonly proposals: Proposals;
  readonly reads: ReadBarriers;
  readonly lease: LeaseService;
  /** Undefined if no prefix has a quota. */
  readonly prefixQuotas: PrefixQuotas | undefined;
  start(): void;
  /** Lets the owners of unproposed requests refuse them. */
  shed(sickness: Sickness): void;
  /** Expires and retries what is waiting. */
  tick(nowMs: number): void;
}

export function assembleRequests(
  context: MemberContext,
  { driver, loop }: Log,
  leadership: Leadership,
  fitness: FitnessWatch,
  spaceHooks: Pick<ProposalHooks, 'requestSpace' | 'outOfSpace'>,
): Queues {
  const { cluster, clock, node, lessor, settings, counters, lifecycle, transport, room } = context;
  const proposals = new Proposals({
    ...context,
    memberId: cluster.localId,
    changes: new MembershipChanges(context),
    hooks: {
      ...spaceHooks,
      appliedIndex: () => loop.appliedIndex,
      isMidEntry: () => loop.isMidEntry,
      unappliedBytes: () => loop.waitingBytes,
      timeoutError: (startedMs) => leadership.timeoutError(startedMs),
      v2MustWait: () => context.node.isLeader && v2MustWait(context),
      v2Rejection: () => v2Rejection(context),
      isHeld: () => fitness.holdsProposals,
      claimDisk: (costBytes) =>
        costBytes === 0 ? !room.isExhausted : !fitness.isQuorumFull && room.claim(costBytes),
      failed: () => {
        counters.proposalsFailed++;
      },
    },
  });
  const reads: ReadBarriers = new ReadBarriers(cluster.localId, clock, settings.requestTimeoutMs, {
    ownReadIndex: () => leadership.ownReadIndex(),
    requestReadIndex: (readContext) => node.read(readContext),
    appliedIndex: () => loop.appliedIndex,
    settled: () => lease.leadershipSettled(),
  });
  const prefixQuotas =
    settings.prefixQuota.length === 0
      ? undefined
      : new PrefixQuotas({ ...context, proposals, isMidEntry: () => loop.isMidEntry });
  const requests = new Requests({ ...context, leadership, driver, proposals, reads, prefixQuotas });
  const lease = new LeaseService({
    lessor,
    transport,
    timeoutMs: settings.requestTimeoutMs,
    electionTimeoutMs: settings.electionTimeoutMs,
    nowMs: () => clock.nowMs(),
    isLeader: () => leadership.isLocal,
    leaderId: () => leadership.leaderId,
    isStopping: () => !lifecycle.isRunning,
    confirmLeadership: () => {
      reads.confirmLeadership();
      requests.scheduleFlush();
    },
    isMidEntry: () => loop.isMidEntry,
    confirmedMs: () => reads.confirmedMs,
    readBarrier: (sink) => requests.readBarrier(sink),
    readIndexAppliedMs: () => reads.readIndexAppliedMs,
  });
  // Writes that arrived before the disk filled were never offered another member, and would fail here.
  room.filled.add(() => fitness.sickness && proposals.shed({ ...fitness.sickness, isLasting: true }));
  let nextLeaseTickMs = 0;
  return {
    requests,
    proposals,
    reads,
    lease,
    prefixQuotas,
    start() {
      nextLeaseTickMs = clock.nowMs() + LEASE_TICK_MS;
    },
    shed(sickness) {
      proposals.shed(sickness);
      reads.shed(sickness);
    },
    tick(nowMs) {
      proposals.expire(nowMs);
      if (fitness.sickness !== undefined) this.shed(fitness.sickness);
      if (proposals.queued > 0) requests.scheduleFlush();
      reads.tick();
      counters.slowReadIndexes = reads.slow;
      counters.readIndexesFailed = reads.failed;
      if (nowMs < nextLeaseTickMs) return;
      nextLeaseTickMs = nowMs + LEASE_TICK_MS;
      lease.retry();
      lessor.tick();
    },
  };
}
