// The first lines of a server's log, as etcd writes them.
import { formatGoDuration, type ServerConfig } from '../../config/index.ts';
import type { Logger } from '../../logging/logger.ts';

export function logStart(config: ServerConfig, logger: Logger): void {
  const urls = (list: ServerConfig['listenPeerUrls']): string[] => list.map(({ url }) => url);
  logger.info('peer listener settings', { 'listen-peer-urls': urls(config.listenPeerUrls) });
  logger.info('client listener settings', { 'listen-client-urls': urls(config.listenClientUrls) });
  logger.info('starting an etcd server', {
    name: config.name,
    'data-dir': config.dataDir,
    'wal-dir': config.walDir,
    'snapshot-count': config.snapshotCount,
    'snapshot-catchup-entries': config.snapshotCatchupEntries,
    'heartbeat-interval': formatGoDuration(config.heartbeatIntervalMs),
    'election-timeout': formatGoDuration(config.electionTimeoutMs),
    'initial-advertise-peer-urls': config.initialAdvertisePeerUrls,
    'advertise-client-urls': config.advertiseClientUrls,
    'listen-metrics-urls': urls(config.listenMetricsUrls),
    'initial-cluster': config.initialCluster,
    'initial-cluster-state': config.initialClusterState,
    'initial-cluster-token': config.initialClusterToken,
    'quota-backend-bytes': config.quotaBackendBytes,
    'max-request-bytes': config.maxRequestBytes,
    'pre-vote': config.preVote,
    'enable-v2': config.enableV2,
    'node-version': process.versions.node,
  });
}
