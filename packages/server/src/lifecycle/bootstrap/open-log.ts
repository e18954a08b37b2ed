// Opens a member's WAL, or creates one when the member founds or joins a cluster.

import { type Disk, FatalError, hex64 } from '@quorate/base';
import { WalMetadata } from '@quorate/proto';
import type { Snapshot } from '@quorate/raft';
import {
  computeClusterId,
  type FoundedCluster,
  type Snapshotter,
  Wal,
  type WalContents,
  type WalOptions,
} from '@quorate/storage';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import { type NewIdentity, UnusableData } from '../../contracts/healing.ts';
import { type DataPaths, reportingDiskErrors } from '../../datadir/data-dir.ts';
import { expectNoEarlierMember } from '../../datadir/inventory.ts';
import { LogDoubt } from '../../datadir/log-doubt.ts';
import { explainUnreadableLog, LOST_WAL_ADVICE } from '../../datadir/loss-advice.ts';
import { readLog } from '../../datadir/read-log.ts';
import { discardRecord } from '../../datadir/record.ts';
import { claimWal } from '../../datadir/restored-wal.ts';
import type { Startup } from './startup.ts';

/** The WAL and its contents. */
export interface OpenedLog {
  readonly wal: Wal;
  readonly contents: WalContents;
  readonly snapshot: Snapshot | undefined;
  readonly memberId: bigint;
  readonly clusterId: bigint;
  /** Set when the WAL is empty and the cluster is new: Raft must be bootstrapped. */
  readonly founding: FoundedCluster | undefined;
  /** Members of the running cluster that this one joins; empty when it does not. */
  readonly remotes: readonly ClusterMember[];
  /** Whether this start has removed the end of the last segment, so that a `.broken` copy is not an earlier start's. */
  readonly wasTruncated?: boolean;
}

/** @throws FatalError: corrupt log, settings that do not fit, directory in use */
export function openLog(startup: Startup, snapshotter: Snapshotter): OpenedLog {
  const { host, settings, paths } = startup;
  const { disk, logger, clock, observer } = host;
  let wasTruncated = false;
  const walOptions: WalOptions = {
    clock,
    unsafeNoSync: settings.unsafeNoFsync,
    keepsErased: true,
    warn: (message, fields) => {
      logger.warn(message, fields);
      const hasTruncated = fields['broken-path'] !== undefined;
      wasTruncated ||= hasTruncated;
      if (hasTruncated) new LogDoubt(disk, paths.memberDir).raise(0);
    },
    ...(host.walSegmentBytes === undefined ? {} : { segmentBytes: host.walSegmentBytes }),
    onSync: (durationMs) => observer.walSynced(durationMs),
    onWrite: (bytes, durationMs) => observer.walWritten(bytes, durationMs),
  };
  // The scan that stages an index has done this already.
  if (host.stagedIndex === undefined) claimWal(disk, paths, undefined, host);
  if (!Wal.exists(disk, paths.walDir)) return createLog(startup, walOptions);

  const {
    wal,
    contents: found,
    snapshot,
  } = readOrAdvise(disk, paths, () =>
    readLog(disk, paths.walDir, snapshotter, walOptions, host.stagedIndex?.position.index),
  );
  // Entries without a persisted term mean that the first write was torn, so none of them was acknowledged.
  const contents = found.hardState.term === 0 ? { ...found, entries: [] } : found;
  try {
    const { nodeID, clusterID } = WalMetadata.decode(contents.metadata);
    logger.info('restarting local member', {
      'cluster-id': hex64(clusterID),
      'local-member-id': hex64(nodeID),
      'commit-index': contents.hardState.commit,
      'snapshot-index': snapshot?.metadata.index ?? 0,
      entries: contents.entries.length,
    });
    const isEmpty = snapshot === undefined && contents.entries.length === 0;
    // Do not replay a WAL without its store. The record was lost with the store, and the WAL of a
    // recovered member would make this member a cluster of its own.
    if (!isEmpty && settings.origin?.lacksStore === true) {
      throw new UnusableData('no store', `${paths.walDir} holds a WAL, but ${paths.dataDir} has no store`);
    }
    if (settings.discovery.kind !== 'none' && !isEmpty) {
      logger.warn('discovery is ignored since cluster already initialized; valid logs are found', {
        'wal-dir': paths.walDir,
      });
    }
    // The process exited between creating the WAL and writing its first entries: founding or joining resumes.
    const identity = isEmpty ? resumeAs(startup, nodeID, clusterID) : undefined;
    const { founding, remotes } = identity ?? { founding: undefined, remotes: [] };
    return {
      wal,
      contents,
      snapshot,
      memberId: nodeID,
      clusterId: clusterID,
      founding,
      remotes,
      wasTruncated,
    };
  } catch (error) {
    wal.close();
    throw error;
  }
}

/** A damaged WAL cannot be repaired locally, so the error gets advice for the operator. @throws FatalError */
function readOrAdvise<T>(disk: Disk, paths: DataPaths, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw explainUnreadableLog(disk, paths, error);
  }
}

/** @throws UnusableData if the route expected a WAL with entries */
function decidedIdentity({ host: { stagedIndex }, paths: { dataDir }, settings }: Startup): NewIdentity {
  if (settings.origin?.identity !== undefined) return settings.origin.identity;
  if ((stagedIndex?.position.index ?? 0) === 0)
    throw new UnusableData('blank', `${dataDir} holds no log entries`);
  throw new UnusableData(
    'damaged log',
    `the store in ${dataDir} holds data, but the WAL is empty. ${LOST_WAL_ADVICE}, or with --skip-hash-check on the store file`,
  );
}

function resumeAs(startup: Startup, memberId: bigint, clusterId: bigint): NewIdentity {
  const { host, paths } = startup;
  const identity = decidedIdentity(startup);
  if (identity.founding !== undefined) reportingDiskErrors(() => expectNoEarlierMember(host.disk, paths));
  if (identity.memberId === memberId && identity.clusterId === clusterId) return identity;
  // A cluster's ID derives from its founders, so this WAL was begun by a sole founder, which no other member can know before its
  // first entry. It keeps its IDs although its peer URL has changed, as it would have after a complete start.
  if (identity.founding?.members.length === 1 && clusterId === computeClusterId([memberId])) {
    const local = { ...identity.founding.local, id: memberId };
    return { memberId, clusterId, founding: { local, clusterId, members: [local] }, remotes: [] };
  }
  throw new FatalError(
    `the WAL in ${paths.walDir} belongs to member ${hex64(memberId)} of cluster ${hex64(clusterId)}, but --initial-cluster identifies this member as ${hex64(identity.memberId)} of cluster ${hex64(identity.clusterId)}`,
  );
}

function createLog(startup: Startup, walOptions: WalOptions): OpenedLog {
  const { paths } = startup;
  const { disk, logger } = startup.host;
  const { memberId, clusterId, founding, remotes } = decidedIdentity(startup);
  reportingDiskErrors(() => {
    if (founding !== undefined) expectNoEarlierMember(disk, paths);
    const fields = discardRecord(disk, paths);
    if (fields.length > 0)
      logger.warn('the WAL of an earlier member is gone; discarding its record and starting empty', {
        path: paths.memberDir,
        fields,
      });
  });
  const metadata = WalMetadata.encode(WalMetadata.create({ nodeID: memberId, clusterID: clusterId }));
  const wal = Wal.create(disk, paths.walDir, metadata, walOptions);
  logger.info('starting local member', {
    'local-member-id': hex64(memberId),
    'cluster-id': hex64(clusterId),
  });
  const hardState = { term: 0, vote: 0n, commit: 0 };
  const contents: WalContents = { metadata, hardState, entries: [], confState: undefined };
  return { wal, contents, snapshot: undefined, memberId, clusterId, founding, remotes };
}
