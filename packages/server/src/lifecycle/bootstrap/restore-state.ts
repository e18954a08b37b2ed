// Restores the replicated state from the backend and the snapshot, and creates the applier that changes it.
import { hex64 } from '@quorate/base';
import type { Backend, Snapshotter } from '@quorate/storage';
import { V2Store } from '@quorate/v2store';
import { MAX_RECOMMENDED_QUOTA_BYTES } from '../../config/limits.ts';
import { V2_HISTORY_BYTES } from '../../member/limits.ts';
import type { MemberParts } from '../../member/member-parts.ts';
import { electionTicks } from '../../member/timeouts.ts';
import { withV2Snapshot } from '../../peer/snapshot-files/rebuild-v2.ts';
import { Alarms } from '../../state/apply/alarms.ts';
import { Applier, alarmName } from '../../state/apply/applier.ts';
import { Quota } from '../../state/apply/quota.ts';
import { type LeaseBucket, Lessor } from '../../state/lease/lessor.ts';
import { LEASE_TICK_MS, MAX_COUNTDOWN_STEP_MS } from '../../state/lease/limits.ts';
import { Cluster } from '../../state/membership/cluster.ts';
import { GoRelease } from '../../state/membership/go-release.ts';
import { bucketEntries } from '../../state/tables/bucket-entries.ts';
import { BackendUsage } from './backend-usage.ts';
import { createAuth } from './create-auth.ts';
import type { OpenedLog } from './open-log.ts';
import { openBackend, openKv } from './open-store.ts';
import type { Startup, StateStartup } from './startup.ts';

export type RestoredState = Pick<MemberParts, 'backend' | 'kv' | 'v2' | 'lessor' | 'cluster' | 'alarms'>;

/**
 * @param repair judges the files, and may replace the log, before the store is opened on the backend
 * @returns the state, and the log to replay onto it
 * @throws FatalError (rejects)
 */
export async function restoreState(
  startup: Startup,
  found: OpenedLog,
  snapshotter: Snapshotter,
  repair: (backend: Backend) => Promise<OpenedLog> | undefined,
): Promise<{ state: RestoredState; log: OpenedLog }> {
  const { host, settings, paths, cleanups } = startup;
  const { logger } = host;
  const onError = (error: unknown): void => {
    // A failure before the member exists aborts the start.
    if (startup.member === undefined) throw error;
    startup.member.reportFailure(error);
  };
  const backend = await openBackend(host, settings, paths, onError);
  cleanups.push(() => backend.close());
  const repaired = repair(backend);
  const opened = repaired === undefined ? found : await repaired;

  // Leases first: the store attaches its keys to them while it opens.
  const lessor = createLessor(startup, backend);
  lessor.restore();
  // As in Go etcd, HashKV at a compacted revision responds with the compaction's hash.
  const kv = await openKv(startup, backend, lessor, { onError, hashCompactions: true });
  cleanups.push(() => kv.close());

  const log = withV2Snapshot(opened, backend, kv.consistentIndex, snapshotter);
  const v2 = new V2Store(undefined, { historyBytes: V2_HISTORY_BYTES });
  if (log.snapshot !== undefined) v2.recover(log.snapshot.data);

  const cluster = new Cluster({
    localId: log.memberId,
    clusterId: log.clusterId,
    v2,
    backend,
    maxLearners: settings.maxLearners,
    listener: {
      versionChanged: (from, to) => {
        if (from === undefined) logger.info('set initial cluster version', { 'cluster-version': to });
        else logger.info('updated cluster version', { from, to });
      },
    },
  });
  cluster.recover();
  const alarms = new Alarms(backend);
  alarms.restore();
  return { state: { backend, kv, v2, lessor, cluster, alarms }, log };
}

/** Creates the applier, with the quota and the auth state that it consults. @throws FatalError */
export function createApplier(
  startup: StateStartup,
  state: RestoredState,
): Pick<MemberParts, 'applier' | 'quota' | 'auth' | 'entryPasswords' | 'goRelease'> {
  const { host, settings } = startup;
  const { clock, random, logger } = host;
  const { backend, kv, lessor, cluster, alarms } = state;
  const quota = new Quota(settings.quotaBackendBytes, new BackendUsage(backend));
  if (Number.isFinite(quota.limitBytes) && quota.limitBytes > MAX_RECOMMENDED_QUOTA_BYTES) {
    logger.warn('the quota is above the recommended limit', { 'quota-size-bytes': quota.limitBytes });
  }
  const goRelease = new GoRelease(backend, cluster, (id) => startup.transport?.softwareOf(id));
  const auth = createAuth({
    applyRules: () => goRelease.rules,
    settings: settings.auth,
    hasher: host.passwordHasher,
    clock,
    random,
    logger,
    backend,
    kv,
    lessor,
    cluster,
    log: {
      propose: (op, sink) => startup.member?.propose(op, sink),
      readBarrier: (sink) => startup.member?.readBarrier(sink),
      appliedIndex: () => startup.member?.appliedIndex() ?? 0,
    },
    memberVersions: () => [
      settings.clusterVersionLimit,
      ...cluster.members().map(({ id }) => startup.transport?.versionOf(id)),
    ],
  });
  const applier = new Applier({
    kv,
    lessor,
    alarms,
    cluster,
    quota,
    goRelease,
    auth: auth.applier,
    persistLeaseCheckpoints: settings.leaseCheckpoints,
    deleteStepKeys: host.deleteStepKeys,
    onAlarm: (alarm, raised) => {
      logger.warn(raised ? 'alarm raised' : 'alarm disarmed', {
        alarm: alarmName(alarm.alarm),
        from: hex64(alarm.memberID),
      });
      startup.member?.alarmsChanged();
    },
  });
  return { applier, quota, goRelease, auth: auth.access, entryPasswords: auth.entryPasswords };
}

export function createLessor(startup: StateStartup, backend: Backend): Lessor {
  const { host, settings } = startup;
  const { heartbeatIntervalMs } = settings;
  return new Lessor({
    clock: host.clock,
    bucket: leaseBucket(backend),
    // A TTL below 1.5 election timeouts could expire during an election.
    minTtlSeconds: Math.ceil((Math.floor((3 * electionTicks(settings)) / 2) * heartbeatIntervalMs) / 1000),
    pauseMs: Math.max(MAX_COUNTDOWN_STEP_MS, LEASE_TICK_MS + 2 * heartbeatIntervalMs),
    effects: {
      expired: (ids) => startup.member?.revokeExpired(ids),
      checkpoint: (records) => startup.member?.checkpointLeases(records),
      granted: (ttlSeconds) => host.observer?.leaseTtlGranted(ttlSeconds),
    },
    checkpoints: () => (settings.leaseCheckpoints ? startup.member?.checkpointRule() : undefined) ?? 'left',
    ...(host.leaseCheckpointIntervalMs === undefined
      ? {}
      : { checkpointIntervalMs: host.leaseCheckpointIntervalMs }),
  });
}

function leaseBucket(backend: Backend): LeaseBucket {
  return {
    put: (key, value) => backend.put('lease', key, value),
    delete: (key) => backend.delete('lease', key),
    *entries() {
      for (const { key, value } of bucketEntries(backend, 'lease')) yield [key, value];
    },
  };
}
