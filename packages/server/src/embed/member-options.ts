// The settings of a server that are its member's.
import type { ServerConfig } from '../config/index.ts';
import type { MemberOptions } from '../member/options.ts';

/** Everything but what a member is connected with. */
export function memberOptions(
  config: ServerConfig,
): Omit<MemberOptions, 'clock' | 'random' | 'disk' | 'logger' | 'onFatal'> {
  return {
    dataDir: config.dataDir,
    ...(config.walDir === '' ? {} : { walDir: config.walDir }),
    name: config.name,
    peerURLs: config.initialAdvertisePeerUrls,
    clientURLs: config.advertiseClientUrls,
    initialCluster: config.initialCluster,
    initialClusterToken: config.initialClusterToken,
    initialClusterState: config.initialClusterState,
    heartbeatMs: config.heartbeatIntervalMs,
    electionMs: config.electionTimeoutMs,
    preVote: config.preVote,
    hastensFirstElection: config.initialElectionTickAdvance,
    maxRequestBytes: config.maxRequestBytes,
    quotaV2Bytes: config.quotaV2Bytes ?? 0,
    quotaBackendBytes: config.quotaBackendBytes,
    snapshotCount: config.snapshotCount,
    snapshotCatchUpEntries: config.snapshotCatchupEntries,
    maxSnapshotFiles: config.maxSnapshots,
    maxWalFiles: config.maxWals,
    maxLearners: config.maxLearners,
    strictReconfigCheck: config.strictReconfigCheck,
    unsafeNoFsync: config.unsafeNoFsync,
    backendCommitIntervalMs: config.backendBatchIntervalMs,
    backendCommitRecords: config.backendBatchLimit,
    compactionBatchLimit: config.compactionBatchLimit,
    compactionSleepIntervalMs: config.compactionSleepIntervalMs,
    compactsForSpace: config.compactsForSpace === true,
    slowApplyMs: config.warningApplyDurationMs,
    // Always, as in Go etcd: HashKV at a compacted revision responds with this hash.
    hashCompactions: true,
    quarantineWhenCorrupt: config.refillCorruptMember,
    authSettings: config.auth ?? {},
    forceNewCluster: config.forceNewCluster,
    downgradeCheckMs: config.downgradeCheckMs,
    ...(config.clusterVersionLimit === '' ? {} : { clusterVersionLimit: config.clusterVersionLimit }),
  };
}
