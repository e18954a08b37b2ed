// Builds the supervisor of a real server: what its members share, the host that runs them, and the route that the flags choose.

import { type FatalError, systemClock, systemRandom } from '@quorate/base';
import { exemptFromWatchdog, nodeDisk } from '@quorate/host';
import { createMetrics } from '../api/ops/metrics.ts';
import type { ServerConfig } from '../config/index.ts';
import { dataPaths } from '../datadir/data-dir.ts';
import { identifyDirectory } from '../datadir/directory-identity.ts';
import type { Logger } from '../logging/logger.ts';
import { inspectBeforeFounding } from '../maintenance/archive/holds-data.ts';
import { EncryptionThread } from '../maintenance/archive/upload/encryption-thread.ts';
import { restoreCopiedSnapshot } from './bootstrap/copied-snapshot.ts';
import { forcesNewCluster, recordForce } from './bootstrap/forgotten-force.ts';
import { RunningInstance } from './instance/instance.ts';
import { logStart } from './instance/log-start.ts';
import { listedIn, listedUrls } from './instance/membership-warning.ts';
import { nodePlatform } from './instance/node-platform.ts';
import { startRequestObservers } from './instance/request-observers.ts';
import { createShared, type Shared } from './instance/shared.ts';
import { RealHealNetwork } from './join/heal-network.ts';
import { deleteJoinRecord } from './join/join-record.ts';
import { joinRoute } from './join/join-route.ts';
import { SurveyRoute } from './join/survey-route.ts';
import type { RouteParts } from './parts.ts';
import type { Host, Route } from './route.ts';
import { LifecycleState } from './state.ts';
import { Supervisor } from './supervisor.ts';
import { type MemberTls, memberTls } from './tls/tls.ts';

export interface AssembledServer {
  readonly supervisor: Supervisor<RunningInstance>;
  /** Closes what the members share, after the supervisor has stopped. */
  close(): Promise<void>;
}

/** @throws FatalError (rejects) */
export async function assembleServer(
  config: ServerConfig,
  logger: Logger,
  onFatal: (error: FatalError) => void,
): Promise<AssembledServer> {
  logStart(config, logger);
  const tls = await memberTls(config, logger);
  const state = new LifecycleState(logger.named('server/lifecycle'));
  const metrics = createMetrics(tls.expiries, state, tls.reloadFailures);
  metrics.bindSettings(config);
  const isRestored = await exemptFromWatchdog(() => restoreCopiedSnapshot(config, logger));
  // It starts before the member, which may wait long for its peers, so that a wrong recipient is reported at once.
  const recipients = config.archive?.recipients ?? [];
  const encryption = recipients.length === 0 ? undefined : await EncryptionThread.start(recipients);
  let route: Route<RunningInstance>;
  let observers: Awaited<ReturnType<typeof startRequestObservers>>;
  try {
    route = chooseRoute(config, { logger, tls, metrics, state });
    observers = await startRequestObservers(config, metrics.audit, logger);
  } catch (error) {
    await encryption?.close();
    throw error;
  }
  const profiling = config.enablePprof
    ? await (await import('./instance/profiling.ts')).startProfiling(logger)
    : undefined;
  const host = createHost(
    config,
    createShared({
      logger,
      platform: nodePlatform(tls, config),
      metrics,
      state,
      requestObserver: observers.observer,
      profilePages: profiling?.pages,
      encrypt: encryption?.encrypt,
    }),
    { isRestored },
  );
  const close = (): Promise<void> => {
    profiling?.close();
    return observers.close().finally(() => encryption?.close());
  };
  return { supervisor: new Supervisor({ host, route, state, onFatal }), close };
}

function createHost(
  config: ServerConfig,
  shared: Shared,
  { isRestored }: { readonly isRestored: boolean },
): Host<RunningInstance> {
  const paths = dataPaths(config.dataDir, config.walDir);
  // The flag removes only the members that existed before the start. Members that are added later stay.
  let forceNewCluster = forcesNewCluster(nodeDisk, paths, shared.logger, config);
  return {
    open: async (settings, events, replaced) => {
      config.beforeMemberStarts?.();
      // After a restore, the other members are those that --initial-cluster has just named.
      const parts = {
        ...shared,
        config: { ...config, ...settings, forceNewCluster: forceNewCluster && !isRestored },
      };
      const instance = await exemptFromWatchdog(() => RunningInstance.open(parts, events, replaced));
      if (forceNewCluster) recordForce(nodeDisk, paths, shared.logger);
      forceNewCluster = false;
      // This start takes over an unfinished --join, so a later --join must not discard the data.
      if (config.join === undefined) instance.member.onReady(() => deleteJoinRecord(paths));
      return instance;
    },
  };
}

function chooseRoute(
  config: ServerConfig,
  shared: Pick<Shared, 'logger' | 'metrics' | 'state'> & { readonly tls: MemberTls },
): Route<RunningInstance> {
  const { selfHeal, join, archive, discovery } = config;
  const { logger, state } = shared;
  const parts: RouteParts = {
    mayReplace: selfHeal !== undefined,
    name: config.name,
    peerURLs: config.initialAdvertisePeerUrls,
    listed: listedUrls(config.initialCluster),
    maxLearners: config.maxLearners,
    clusterVersionLimit: config.clusterVersionLimit,
    mayFound: config.initialClusterState === 'new' && join === undefined,
    asksNobody:
      !(selfHeal || join || archive) &&
      discovery.kind === 'none' &&
      listedIn(config.initialCluster).size <= 1,
    paths: dataPaths(config.dataDir, config.walDir),
    disk: nodeDisk,
    clock: systemClock,
    random: systemRandom,
    logger: logger.named(selfHeal ? 'server/self-heal' : 'server/lifecycle'),
    state,
    network: new RealHealNetwork({ ...shared, config }),
    identifyDirectory,
    archiveHoldsData: archive && ((cancel) => inspectBeforeFounding(archive.url, cancel)),
  };
  return (join && joinRoute(parts, join)) ?? new SurveyRoute(parts, selfHeal?.whenRemoved ?? 'fail');
}
