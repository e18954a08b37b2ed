// Creates a member: opens or founds its log, restores its state, and starts Raft.

import { FatalError, hex64 } from '@quorate/base';
import { type Backend, LmdbBackend, Snapshotter } from '@quorate/storage';
import type { ServerConfig } from '../../config/index.ts';
import type { TransportCluster } from '../../contracts/transport.ts';
import { AnchoredDisk, anchorable } from '../../datadir/anchored-disk.ts';
import { dataPaths, makeDataDirs, reportingDiskErrors } from '../../datadir/data-dir.ts';
import { expectNoLoss, takeInventory } from '../../datadir/inventory.ts';
import { openReserves } from '../../datadir/space-reserve.ts';
import { factsOf } from '../../datadir/store-facts.ts';
import type { MemberHost } from '../../member/host.ts';
import { DEFAULT_V2_QUOTA_BYTES } from '../../member/limits.ts';
import { Member } from '../../member/member.ts';
import type { MemberParts } from '../../member/member-parts.ts';
import { V2Memory } from '../../member/upkeep/v2-memory.ts';
import { storedMembers } from '../../state/membership/cluster.ts';
import { checkHistoryFiles, openHistory } from './open-history.ts';
import { type OpenedLog, openLog } from './open-log.ts';
import { rebuildSnapshots } from './rebuild-snapshot.ts';
import { createApplier, restoreState } from './restore-state.ts';
import { startFromStore } from './start-from-store.ts';
import { startRaft } from './start-raft.ts';
import type { Startup } from './startup.ts';

/**
 * Creates and starts a member. It serves requests once `onReady` fires.
 * @throws FatalError (rejects): nothing was started, and everything opened has been closed
 */
export async function createMember(settings: ServerConfig, host: MemberHost): Promise<Member> {
  const paths = dataPaths(settings.dataDir, settings.walDir);
  makeDataDirs(host.disk, paths);
  const startup: Startup = {
    settings,
    host: { ...host, disk: anchorable(host.disk, paths) },
    paths,
    cleanups: [],
  };
  try {
    return await assemble(startup);
  } catch (error) {
    for (const cleanup of startup.cleanups.reverse()) {
      try {
        await cleanup();
      } catch (cleanupError) {
        host.logger.warn('cleaning up after a failed start', { error: String(cleanupError) });
      }
    }
    throw error;
  }
}

async function assemble(startup: Startup): Promise<Member> {
  const { host, settings, paths } = startup;
  const { clock, random, logger, observer, onReplaced, onFatal } = host;
  const reserves = openReserves(host.disk, paths);
  const snapshotter = new Snapshotter(host.disk, paths.snapDir, {
    clock,
    warn: (message, fields) => logger.warn(message, fields),
    onMarshalled: (durationMs) => observer.snapshotMarshalled(durationMs),
    onSynced: (durationMs) => observer.snapshotSynced(durationMs),
  });
  checkHistoryFiles(startup);
  const opened = openLog(startup, snapshotter);
  // No closure may capture the log, here or in the steps: its snapshot and entries would stay in memory as long as the member runs.
  const { wal, memberId, clusterId, remotes } = opened;
  startup.cleanups.push(() => wal.close());
  settings.origin?.onOpened?.({ memberId, clusterId });
  const history = openHistory(startup, opened);

  const { state, log } = await restoreState(
    startup,
    opened,
    snapshotter,
    repairOf(startup, opened, snapshotter),
  );
  const { kv, backend, v2, cluster } = state;
  // Pass the members from the backend, because `cluster` is still at the snapshot: later entries are replayed after the start.
  await host.beforeStart({ memberId, clusterId, kv, backend, members: storedMembers(backend) });
  const applying = createApplier(startup, state);
  const node = startRaft(startup, log, { ...state, history });
  startup.cleanups.push(() => (host.disk instanceof AnchoredDisk ? host.disk.stopWaiting() : undefined));
  const witness = host.openWitness && (await host.openWitness(paths.memberDir));
  startup.cleanups.push(() => witness?.store.close());
  const v2QuotaBytes = settings.quotaV2Bytes || DEFAULT_V2_QUOTA_BYTES;
  const member = new Member({
    ...state,
    ...applying,
    node,
    settings,
    clock,
    random,
    logger,
    observer,
    wal,
    snapshotter,
    anchoredDisk: host.disk instanceof AnchoredDisk && backend instanceof LmdbBackend ? host.disk : undefined,
    reserves,
    history,
    v2Memory: new V2Memory(v2, clock, v2QuotaBytes < 0 ? Number.POSITIVE_INFINITY : v2QuotaBytes),
    createTransport: transportFactory(startup, { memberId, clusterId, remotes }),
    witnessAccess: witness && { ...witness, disk: host.disk },
    onApplied: host.onApplied,
    judgeRestart: host.judgeRestart,
    onReplaced,
    onFatal,
    snapshotIndex: log.snapshot?.metadata.index ?? 0,
    snapshotTerm: log.snapshot?.metadata.term ?? 0,
  });
  startup.member = member;
  logger.info('starting etcd server', {
    'local-member-id': hex64(memberId),
    'cluster-id': hex64(clusterId),
    'cluster-version': cluster.clusterVersion() ?? 'to_be_decided',
  });
  start(member);
  return member;
}

function repairOf(startup: Startup, log: OpenedLog, snapshotter: Snapshotter) {
  return (backend: Backend): Promise<OpenedLog> | undefined => {
    const { host, paths } = startup;
    const inventory = reportingDiskErrors(() => takeInventory(host.disk, paths, factsOf(backend), () => log));
    const { continuesFromStore, lostLog, rebuildable } = inventory;
    if (continuesFromStore === true)
      return startFromStore(startup, log, backend, snapshotter).then(
        (found) => found ?? Promise.reject(lostLog?.error),
      );
    expectNoLoss(inventory);
    return rebuildable && rebuildSnapshots(startup, log, backend, snapshotter, rebuildable);
  };
}

function transportFactory(startup: Startup, cluster: TransportCluster): MemberParts['createTransport'] {
  return (receiver) => {
    const transport = startup.host.createTransport(receiver, cluster);
    startup.transport = transport;
    startup.cleanups.push(() => transport.stop());
    return transport;
  };
}

function start(member: Member): void {
  try {
    member.start();
  } catch (error) {
    // This stops the member's timers.
    member.reportFailure(new FatalError(`startup failed: ${String(error)}`, { cause: error }));
    throw error;
  }
  if (member.failure !== undefined) throw member.failure;
}
