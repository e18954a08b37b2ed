// A whole server in this process: one instance, and the next one when its member has to begin anew.

import { FatalError, nodeDisk } from '@quorate/base';
import { isWriterThreadInstalled } from '@quorate/storage';
import { forgetForce, recordForce } from '../bootstrap/forgotten-force.ts';
import { formatGoDuration, type ServerConfig } from '../config/index.ts';
import type { MemberApi } from '../contracts/member-api.ts';
import { dataPaths } from '../datadir/data-dir.ts';
import type { Logger } from '../log/logger.ts';
import { createMetrics } from '../ops/metrics.ts';
import { SnapshotReceiveCounters } from '../peer/snapshot/receive-counters.ts';
import type { StagedIndex } from '../snapshot/index.ts';
import { memberTls } from '../tls/tls.ts';
import { type Instance, type Shared, startInstance } from './instance.ts';
import { type StartOptions, startOrJoin } from './join.ts';
import { startRequestObservers } from './request-observers.ts';
import { startHealing } from './self-heal.ts';

/**
 * How long open calls may take to end when the member begins anew with a snapshot: its own have been answered, and as long as
 * others (a long answer, for one) are waited for, the cluster is without this member.
 */
const RENEWAL_CLOSE_TIMEOUT_MS = 100;

/** A running server. */
export interface EmbeddedServer {
  readonly member: MemberApi;
  /**
   * Whether the member has ended to begin anew, with a snapshot or with a store that is fetched first, and is not there yet.
   * `stop` waits for it, which may take minutes; what is on disk is made to survive the end of the process as well.
   */
  readonly isBetweenMembers: boolean;
  /** Stops serving, then stops the member. Resolves when everything is on disk and closed. */
  stop(): Promise<void>;
}

/**
 * Starts a server and resolves once it serves clients.
 * @param onFatal told when it cannot go on; nothing is acknowledged afterwards
 * @param signal gives up a start that waits for a quorum: rejects with its reason when everything is closed
 * @throws FatalError when it cannot start (data of another cluster, corrupt log, port taken, bad certificate)
 */
export async function startServer(
  config: ServerConfig,
  logger: Logger,
  onFatal: (error: FatalError) => void,
  signal?: AbortSignal,
): Promise<EmbeddedServer> {
  signal?.throwIfAborted();
  if (!isWriterThreadInstalled()) {
    throw new FatalError(
      'cannot find the worker threads of the quorate package: it must stay external to the application bundle ' +
        '(esbuild: --external:quorate; webpack: externals; Next.js: serverExternalPackages)',
    );
  }
  if ((config.proxy?.mode ?? 'off') !== 'off') {
    throw new FatalError('an embedded server cannot be a v2 proxy; remove --proxy or run the etcd command');
  }
  const options = { config, logger, onFatal, signal };
  if (config.selfHeal === undefined) return startOrJoin(options, startInstances);
  return startHealing(options, config.selfHeal, startInstances);
}

async function startInstances(options: StartOptions): Promise<EmbeddedServer> {
  const { config, logger, onFatal, signal, onPeerStream } = options;
  logStart(config, logger);
  const tls = await memberTls(config, logger);
  signal?.throwIfAborted();
  let isStopping = false;
  let tellStopping: () => void = () => {};
  const stopping = new Promise<void>((resolve) => {
    tellStopping = resolve;
  });
  let isBetweenMembers = true;
  const metrics = createMetrics(tls.expiries);
  const observers = await startRequestObservers(config, metrics.audit, logger);
  const shared: Shared = {
    logger,
    tls,
    metrics,
    requestObserver: observers.observer,
    snapshots: new SnapshotReceiveCounters(),
    resyncs: { count: 0 },
    stopping,
    memberIsThere: () => {
      isBetweenMembers = false;
    },
    onFatal,
    onPeerStream,
  };
  const giveUp = (): void => {
    isStopping = true;
    tellStopping();
  };
  if (signal?.aborted === true) giveUp();
  signal?.addEventListener('abort', giveUp);
  let settings = config;
  const start = async (stagedIndex?: StagedIndex): Promise<Instance> => {
    isBetweenMembers = true;
    config.beforeMemberStarts?.();
    const started = await startInstance(settings, shared, stagedIndex).catch(async (error: unknown) => {
      await observers.close();
      throw error;
    });
    // It was for the members of before the start; those that are added from now on stay.
    settings = { ...config, forceNewCluster: false };
    return started;
  };
  const paths = dataPaths(config.dataDir, config.walDir);
  if (config.forceNewCluster !== true) forgetForce(nodeDisk, paths);
  let current = await start();
  if (config.forceNewCluster === true) recordForce(nodeDisk, paths, logger);
  // A member that was sent a snapshot has everything on disk, and begins anew with it.
  const renew = async (): Promise<void> => {
    await current.stop(RENEWAL_CLOSE_TIMEOUT_MS);
    if (!isStopping) current = await start(current.stagedIndex());
  };
  while (!current.isServing && !isStopping) await renew();
  signal?.removeEventListener('abort', giveUp);
  if (signal?.aborted === true) {
    await current.stop().finally(observers.close);
    throw signal.reason;
  }
  let renewal: Promise<void> = Promise.resolve();
  const follow = (): void => {
    current.replaced.then(() => {
      if (isStopping) return;
      renewal = renew();
      renewal.then(follow, onFatal);
    }, onFatal);
  };
  follow();
  return {
    get member() {
      return current.member;
    },
    get isBetweenMembers() {
      return isBetweenMembers;
    },
    stop: async () => {
      isStopping = true;
      tellStopping();
      await renewal;
      await current.stop().finally(observers.close);
    },
  };
}

function logStart(config: ServerConfig, logger: Logger): void {
  const urls = (list: ServerConfig['listenPeerUrls']): string[] => list.map(({ url }) => url);
  logger.info('configuring peer listeners', { 'listen-peer-urls': urls(config.listenPeerUrls) });
  logger.info('configuring client listeners', { 'listen-client-urls': urls(config.listenClientUrls) });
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
