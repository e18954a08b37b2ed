// Assembles the request queues: proposals, linearizable reads and lease requests.

import type { Sickness } from '../../contracts/fitness.ts';
import { LEASE_TICK_MS } from '../../state/lease/limits.ts';
import { Backlog } from '../admission/backlog.ts';
import { type Conditions, type LogState, WriteChecks } from '../admission/checks.ts';
import { isAboutKeys, v2MustWait, v2Rejection } from '../features/v2-support.ts';
import type { FitnessWatch } from '../fitness/fitness-watch.ts';
import type { Leadership } from '../leadership/leadership.ts';
import type { Log } from '../log/assemble.ts';
import type { MemberContext } from '../member-parts.ts';
import { PrefixQuotas } from '../prefix-quota/prefix-quotas.ts';
import { requestTimeoutMs } from '../timeouts.ts';
import { LeaseService } from './lease-service.ts';
import { MemberLogState } from './log-state.ts';
import { MembershipChanges } from './membership-changes.ts';
import { Proposals } from './proposals.ts';
import { ReadBarriers } from './read-barriers.ts';
import { Requests } from './requests.ts';

export interface Queues {
  readonly requests: Requests;
  readonly backlog: Backlog;
  readonly proposals: Proposals;
  readonly reads: ReadBarriers;
  readonly lease: LeaseService;
  /** Undefined if no prefix has a quota. */
  readonly prefixQuotas: PrefixQuotas | undefined;
  start(): void;
  /** Passes on that this member is sick, so that the queues can refuse requests that have not been proposed. */
  shed(sickness: Sickness): void;
  /** Expires and retries what is waiting. */
  tick(nowMs: number): void;
}

export function assembleRequests(
  context: MemberContext,
  { driver, loop }: Log,
  leadership: Leadership,
  fitness: FitnessWatch,
  spaceHooks: Pick<Conditions, 'requestSpace' | 'outOfSpace'>,
): Queues {
  const { cluster, clock, node, lessor, settings, counters, lifecycle, transport, room } = context;
  const { auth, backend, kv } = context;
  const log: LogState = new MemberLogState({
    node,
    backend,
    transport,
    loop,
    leadership,
    fitness,
    proposals: () => proposals,
  });
  const checks: WriteChecks = new WriteChecks({
    ...context,
    ...spaceHooks,
    log,
    checkPrefixQuota: (ticket) => prefixQuotas?.check(ticket),
    checkV2Support(request) {
      if (!isAboutKeys(request)) return undefined;
      return node.isLeader && v2MustWait(context) ? 'wait' : v2Rejection(context);
    },
    claimDisk: (costBytes) =>
      costBytes === 0 ? !room.isExhausted : !fitness.isQuorumFull && room.claim(costBytes),
  });
  const backlog: Backlog = new Backlog({
    log,
    checks,
    flusher: {
      scheduleFlush: () => requests.scheduleFlush(),
      readBarrier: (sink) => requests.readBarrier(sink),
    },
    leadership,
    lifecycle,
    kv,
    auth,
    clock,
    counters,
    requestTimeoutMs: requestTimeoutMs(settings),
  });
  const proposals = new Proposals({
    ...context,
    backlog,
    memberId: cluster.localId,
    changes: new MembershipChanges(context),
  });
  const reads: ReadBarriers = new ReadBarriers(cluster.localId, clock, requestTimeoutMs(settings), {
    // A member that has failed may have been replaced, even if it was the only voter.
    ownReadIndex: () => (context.files.hasFailed ? undefined : leadership.ownReadIndex()),
    requestReadIndex: (readContext) => node.read(readContext),
    appliedIndex: () => loop.appliedIndex,
    settled: () => lease.leadershipSettled(),
    scheduleFlush: () => requests.scheduleFlush(),
  });
  const prefixQuotas =
    settings.prefixQuota.length === 0
      ? undefined
      : new PrefixQuotas({ ...context, proposals, isMidEntry: () => loop.isMidEntry });
  const requests = new Requests({ ...context, leadership, driver, proposals, reads, backlog });
  const lease = new LeaseService({
    lessor,
    transport,
    timeoutMs: requestTimeoutMs(settings),
    electionTimeoutMs: settings.electionTimeoutMs,
    isLeader: () => leadership.isLocal,
    leaderId: () => leadership.leaderId,
    isStopping: () => !lifecycle.isRunning,
    reads,
    term: () => node.term,
    readIndexWith: ({ memberId, term }) => node.readIndexWith(memberId, term),
    appliedIndex: () => loop.appliedIndex,
    isMidEntry: () => loop.isMidEntry,
    clock,
    readBarrier: (sink) => requests.readBarrier(sink),
  });
  // Let the writes that were already queued when the disk filled move to another member, because they would fail here.
  room.filled.add(() => fitness.sickness && backlog.shed({ ...fitness.sickness, isLasting: true }));
  room.resumed.add(() => requests.scheduleFlush());
  let nextLeaseTickMs = 0;
  return {
    requests,
    backlog,
    proposals,
    reads,
    lease,
    prefixQuotas,
    start() {
      nextLeaseTickMs = clock.nowMs() + LEASE_TICK_MS;
    },
    shed(sickness) {
      backlog.shed(sickness);
      reads.shed(sickness);
    },
    tick(nowMs) {
      proposals.expire(nowMs);
      backlog.tick(nowMs);
      if (fitness.sickness !== undefined) this.shed(fitness.sickness);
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
