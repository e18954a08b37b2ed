// The member's own metrics: etcd_server_*, etcd_cluster_*, leases, and WAL and snapshot latencies.
import { API_LEVEL, hex64 } from '@quorate/base';
import type { MemberApi, MemberObserver } from '../../../contracts/member-api.ts';
import { heapRoom } from '../../../contracts/memory.ts';
import { DISK_BOUNDS, exponentialBounds, Histogram } from '../../../logging/histogram.ts';
import { V2AuthState } from '../../../state/auth/v2/state.ts';
import { MAX_LEASES } from '../../../state/lease/limits.ts';
import type { Exposition, Sample } from './exposition.ts';
import { RecentSyncs } from './recent-syncs.ts';
import { addUpkeepMetrics } from './upkeep-metrics.ts';

const ALARM_NAMES: Readonly<Record<number, string>> = { 1: 'NOSPACE', 2: 'CORRUPT' };

/** Records the events that the member reports to its observer. */
export class MemberTimes implements MemberObserver {
  readonly walSyncs = new Histogram(DISK_BOUNDS);
  readonly recentWalSyncs = new RecentSyncs();
  readonly walWrites = new Histogram(DISK_BOUNDS);
  readonly snapshotSaves = new Histogram(DISK_BOUNDS);
  readonly snapshotMarshals = new Histogram(DISK_BOUNDS);
  readonly snapshotSyncs = new Histogram(DISK_BOUNDS);
  readonly applies = new Histogram(exponentialBounds(0.0001, 2, 20));
  readonly leaseTtls = new Histogram(exponentialBounds(1, 2, 24));
  walBytes = 0;
  /** Revisions of the store read so far at the start. */
  revisionsRestored = 0;

  walSynced(durationMs: number): void {
    this.walSyncs.observeMs(durationMs);
    this.recentWalSyncs.add(durationMs, performance.now());
  }
  walWritten(bytes: number, durationMs: number): void {
    this.walBytes += bytes;
    this.walWrites.observeMs(durationMs);
  }
  snapshotSaved(durationMs: number): void {
    this.snapshotSaves.observeMs(durationMs);
  }
  snapshotMarshalled(durationMs: number): void {
    this.snapshotMarshals.observeMs(durationMs);
  }
  snapshotSynced(durationMs: number): void {
    this.snapshotSyncs.observeMs(durationMs);
  }
  applied(durationMs: number): void {
    this.applies.observeMs(durationMs);
  }
  leaseTtlGranted(ttlSeconds: number): void {
    this.leaseTtls.observe(ttlSeconds);
  }
  restoring(revisions: number): void {
    this.revisionsRestored = revisions;
  }
}

/** A feature gate of etcd 3.7, and whether this member has the feature enabled. */
export interface Feature {
  readonly name: string;
  readonly stage: 'ALPHA' | 'BETA';
  readonly enabled: boolean;
}

const flag = (value: boolean): number => (value ? 1 : 0);

export function addMemberMetrics(
  page: Exposition,
  member: MemberApi & { readonly auth?: { readonly enabled: boolean } },
  times: MemberTimes,
  features: readonly Feature[],
): void {
  const { counters } = member;
  addUpkeepMetrics(page, member);
  page.gauges('etcd_server_version', 'The etcd version that this server implements.', () => [
    [{ server_version: API_LEVEL }, 1],
  ]);
  page.gauges('etcd_server_go_version', 'The runtime version of this server.', () => [
    [{ server_go_version: `node${process.versions.node}` }, 1],
  ]);
  page.gauges('etcd_server_id', 'The ID of this member.', () => [[{ server_id: hex64(member.memberId) }, 1]]);
  page.gauges('etcd_cluster_version', 'The version that the cluster has agreed on.', () => {
    const version = member.membership.clusterVersion();
    if (version === undefined) return [];
    return [[{ cluster_version: version.split('.').slice(0, 2).join('.') }, 1]];
  });
  page.gauges('etcd_server_feature_enabled', 'Whether each feature gate is enabled.', () =>
    features.map(({ name, stage, enabled }): Sample => [{ name, stage }, flag(enabled)]),
  );
  page.gauge('etcd_server_has_leader', 'Whether there is a leader.', () => flag(counters.hasLeader));
  page.gauge('etcd_server_is_leader', 'Whether this member is the leader.', () => flag(counters.isLeader));
  page.gauge('etcd_server_is_learner', 'Whether this member is a learner.', () => flag(counters.isLearner));
  page.gauge(
    'quorate_learner_passive',
    'Whether this is a learner of a Go cluster, which changes nothing by itself.',
    () => flag(member.isPassive()),
  );
  page.counter(
    'etcd_server_leader_changes_seen_total',
    'Total leader changes seen by this member.',
    () => counters.leaderChangesSeen,
  );
  page.counter(
    'etcd_server_heartbeat_send_failures_total',
    'Heartbeats that the leader sent late.',
    () => counters.heartbeatSendFailures,
  );
  page.gauge(
    'etcd_server_proposals_committed_total',
    'The Raft commit index.',
    () => counters.proposalsCommitted,
  );
  page.gauge(
    'etcd_server_proposals_applied_total',
    'The Raft applied index.',
    () => counters.proposalsApplied,
  );
  page.gauge(
    'etcd_server_proposals_pending',
    'Number of pending proposals.',
    () => counters.proposalsPending,
  );
  page.counter(
    'etcd_server_proposals_failed_total',
    'Total failed proposals.',
    () => counters.proposalsFailed,
  );
  page.counter(
    'quorate_request_internal_errors_total',
    'Requests that failed because of a bug. The log has the cause.',
    () => member.internalErrors.count,
  );
  page.counter(
    'etcd_server_slow_apply_total',
    'Batches of entries applied slowly.',
    () => counters.slowApplies,
  );
  page.counter(
    'etcd_server_slow_read_indexes_total',
    'Total slow read index requests.',
    () => counters.slowReadIndexes,
  );
  page.counter(
    'etcd_server_read_indexes_failed_total',
    'Total failed read index requests.',
    () => counters.readIndexesFailed,
  );
  page.gauge('etcd_server_quota_backend_bytes', 'Backend quota in bytes.', () => member.status().dbSizeQuota);
  page.histograms(
    'etcd_server_apply_duration_seconds',
    'Apply latency per batch of entries, in seconds.',
    () => [[{ version: 'v3', op: 'Batch', success: 'true' }, times.applies]],
  );
  page.gauges('etcd_debugging_server_alarms', 'Active alarms.', () =>
    member
      .alarms()
      .map(
        ({ memberID, alarm }): Sample => [
          { server_id: hex64(memberID), alarm_type: ALARM_NAMES[alarm] ?? String(alarm) },
          1,
        ],
      ),
  );
  page.gauges('quorate_auth_enabled', 'Whether each API requires authentication.', () => [
    [{ api: 'v2' }, flag(new V2AuthState(member.v2).enabled)],
    [{ api: 'v3' }, flag(member.auth?.enabled === true)],
  ]);
  page.gauge('etcd_debugging_auth_revision', 'The revision of the auth store.', () => authRevision(member));

  page.counter(
    'etcd_debugging_server_lease_expired_total',
    'Total expired leases.',
    () => counters.leasesExpired,
  );
  page.gauge('quorate_heap_used_bytes', 'Size of the old generation of the heap.', () => heapRoom.usedBytes);
  page.gauge(
    'quorate_heap_limit_bytes',
    'Size at which watches, lock waiters and users are refused.',
    () => heapRoom.limitBytes,
  );
  page.gauge('quorate_leases', 'Number of leases.', () => member.lease.count());
  page.gauge('quorate_leases_limit', 'Number of leases at which grants are refused.', () => MAX_LEASES);
  page.counter('etcd_debugging_lease_granted_total', 'Leases granted.', () => counters.leasesGranted);
  page.counter('etcd_debugging_lease_revoked_total', 'Leases revoked.', () => counters.leasesRevoked);
  page.counter(
    'etcd_debugging_lease_renewed_total',
    'Total lease renewals handled by the leader.',
    () => counters.leasesRenewed,
  );
  page.histogram('etcd_debugging_lease_ttl_total', 'TTLs of leases granted, in seconds.', times.leaseTtls);

  page.histogram('etcd_disk_wal_fsync_duration_seconds', 'WAL fsync latency in seconds.', times.walSyncs);
  page.gauges(
    'quorate_disk_wal_fsync_recent_seconds',
    'Latency of the latest WAL fsyncs; 0 if there are too few.',
    () => times.recentWalSyncs.samples(performance.now()),
  );
  page.histogram('etcd_disk_wal_write_duration_seconds', 'WAL write latency in seconds.', times.walWrites);
  page.gauge('etcd_disk_wal_write_bytes_total', 'Total bytes written to the WAL.', () => times.walBytes);
  page.histogram(
    'etcd_snap_fsync_duration_seconds',
    'Snapshot file fsync latency in seconds.',
    times.snapshotSyncs,
  );
  page.histogram(
    'etcd_debugging_snap_save_total_duration_seconds',
    'Snapshot duration in seconds, from state capture to the WAL record.',
    times.snapshotSaves,
  );
  page.histogram(
    'etcd_debugging_snap_save_marshalling_duration_seconds',
    'Time to encode snapshots.',
    times.snapshotMarshals,
  );
}

const AUTH_REVISION_KEY = Buffer.from('authRevision', 'latin1');

/** The auth revision, which is stored as a big-endian number and starts at 1. */
function authRevision(member: MemberApi): number {
  const stored = member.backend.get('auth', AUTH_REVISION_KEY);
  if (stored === undefined || stored.length !== 8) return 1;
  return Number(Buffer.from(stored.buffer, stored.byteOffset, 8).readBigUInt64BE());
}
