// One member with everything that is served on it: its ports, its APIs, and what looks after its data.

import { type DiskLock, type FatalError, nodeDisk, systemClock, systemRandom } from '@quorate/base';
import { LmdbBackend } from '@quorate/storage';
import { createServer, GrpcRouter, type HttpHandler, type Listener, type WireServer } from '@quorate/wire';
import { registerV3 } from '../api/v3/register.ts';
import { createMember } from '../bootstrap/create-member.ts';
import { checkFirstStart } from '../bootstrap/running-quorum.ts';
import { type ServerConfig, withFlagDefaults } from '../config/index.ts';
import type { MemberApi } from '../contracts/member-api.ts';
import type { Asking } from '../corruption/ask-all.ts';
import { startChecks } from '../corruption/checks.ts';
import { DamageResponse } from '../corruption/damage-response.ts';
import { checkInitially } from '../corruption/initial-check.ts';
import { Quarantine } from '../corruption/quarantine.ts';
import { readyStore } from '../corruption/ready-store.ts';
import type { ResyncAttempts } from '../corruption/resync.ts';
import { orderPath, writeOrder } from '../corruption/resync-order.ts';
import { dataPaths, lockDataDir } from '../datadir/data-dir.ts';
import { createDiscovery } from '../discovery/discover.ts';
import type { RequestObserver } from '../dispatch/completion.ts';
import type { Logger } from '../log/logger.ts';
import type { Member } from '../member/member.ts';
import type { MemberOptions } from '../member/options.ts';
import { requestTimeoutMs } from '../member/settings.ts';
import { enabledFeatures } from '../ops/features.ts';
import type { Metrics } from '../ops/metrics.ts';
import { createOpsHandler } from '../ops/ops-http.ts';
import { slowRequestLog } from '../ops/slow-requests.ts';
import { StartPages } from '../ops/start-pages.ts';
import type { SnapshotReceiveCounters } from '../peer/snapshot/receive-counters.ts';
import { exportForDowngrade } from '../snapshot/downgrade-export.ts';
import type { StagedIndex } from '../snapshot/index.ts';
import type { MemberTls } from '../tls/tls.ts';
import { banner } from './banner.ts';
import { clientPages } from './client-pages.ts';
import { createClientServer } from './client-server.ts';
import { PEER_CONNECTIONS } from './connection-limits.ts';
import { clientUrlsOf } from './console-pages.ts';
import { ensureAuth, readRootPassword } from './initial-auth.ts';
import { connectionErrorLog, listenAll } from './listeners.ts';
import { memberOptions } from './member-options.ts';
import { listedIn, warnAboutMembership } from './membership-warning.ts';
import { warnAboutOpenApi } from './open-api-warning.ts';
import { PeerNetwork } from './peer-network.ts';
import { type Archiving, prepareArchive } from './start-archive.ts';
import { startBackups } from './start-backups.ts';
import { startCompactor } from './start-compactor.ts';

/** How long open calls may take to end at a graceful stop. */
const CLOSE_TIMEOUT_MS = 5_000;

/** What one member after the other is given. */
export interface Shared {
  readonly logger: Logger;
  readonly tls: MemberTls;
  readonly metrics: Metrics;
  readonly requestObserver: RequestObserver | undefined;
  readonly snapshots: SnapshotReceiveCounters;
  readonly resyncs: ResyncAttempts;
  /** Resolves when the whole server is to stop: a start waits for no leader then. */
  readonly stopping: Promise<void>;
  /** Called when a member runs, though it may not be ready yet. */
  readonly memberIsThere: () => void;
  readonly onPeerStream: ((from: string) => void) | undefined;
  readonly onFatal: (error: FatalError) => void;
}

/** A server around one member. */
export interface Instance {
  readonly member: MemberApi;
  /** As of the whole server; open calls may take so long to end. */
  stop(closeTimeoutMs?: number): Promise<void>;
  /** Whether clients are served; false when the member was replaced, or is to stop, before it came to that. */
  readonly isServing: boolean;
  /** Of the snapshot to begin anew with; undefined: its store has to be read. */
  stagedIndex(): StagedIndex | undefined;
  /** Resolves when the member has a snapshot to begin anew with, or is to fetch one. */
  readonly replaced: Promise<void>;
}

export async function startInstance(
  given: ServerConfig,
  shared: Shared,
  stagedIndex: StagedIndex | undefined,
): Promise<Instance> {
  const config = withFlagDefaults(given);
  const { logger, tls, metrics, snapshots, resyncs, stopping, onFatal } = shared;
  /** How long a member may take to return its hash, not counting the hashing. */
  const hashTimeoutMs = requestTimeoutMs(config.electionTimeoutMs);
  const rootPassword = readRootPassword(config.rootPasswordFile);
  const network = new PeerNetwork(config, tls.toPeers, systemClock, logger);
  // A member without data that joins gets all of it from the leader, and there is nothing else to do while it starts.
  const { walDir } = dataPaths(config.dataDir, config.walDir);
  if (config.initialClusterState === 'existing' && nodeDisk.stat(walDir) === undefined) network.expectStore();
  const servers: WireServer[] = [];
  const open = (http: HttpHandler, grpc?: GrpcRouter, memberUrls?: () => string[]): WireServer => {
    const server = createClientServer(config, http, grpc, connectionErrorLog(logger, 'client'), memberUrls);
    servers.push(server);
    return server;
  };
  const startPages = new StartPages(metrics);
  // Before anything is written: a port that is taken must not leave a data directory behind.
  const peerServer = createServer({
    http: (request, response) => {
      if (request.url?.startsWith('/raft/stream/'))
        shared.onPeerStream?.(String(request.headers['x-server-from']));
      network.handler(request, response);
    },
    clock: systemClock,
    // Peers are trusted, and one of their messages may be as large as the budget for clients' requests.
    limits: { ...PEER_CONNECTIONS, maxBufferedBytes: Number.POSITIVE_INFINITY },
    onConnectionError: connectionErrorLog(logger, 'peer'),
  });
  let member: Member;
  let isReplaced = false;
  let onReplaced: () => void = () => {};
  const replaced = new Promise<void>((resolve) => {
    onReplaced = () => {
      isReplaced = true;
      resolve();
    };
  });
  let onFailed: () => void = () => {};
  const failed = new Promise<void>((resolve) => {
    onFailed = resolve;
  });
  let isServing = false;
  let isListening = false;
  const damage = new DamageResponse({
    clock: systemClock,
    logger: logger.named('server/corruption'),
    attempts: resyncs,
    restart: config.refillCorruptMember ? onReplaced : undefined,
  });
  let dataLock: DiskLock | undefined;
  let archive: Archiving | undefined;
  try {
    archive =
      config.archive &&
      (await prepareArchive(config, config.archive, metrics, logger.named('server/archive')));
    await listenAll(peerServer, config.listenPeerUrls, tls.peers);
    if (config.listenMetricsUrls.length > 0) {
      await listenAll(open(startPages.handler), config.listenMetricsUrls, tls.clients, 'http');
    }
    await tryClientPorts();
    dataLock = lockDataDir(nodeDisk, dataPaths(config.dataDir, config.walDir));
    const index = await readyStore(
      {
        resyncs: config.refillCorruptMember,
        defragThresholdBytes: config.bootstrapDefragThresholdBytes ?? 0,
        onProgress: (revisions) => metrics.memberObserver.restoring?.(revisions),
        attempts: resyncs,
        dataDir: config.dataDir,
        walDir: config.walDir,
        disk: nodeDisk,
        clock: systemClock,
        logger: logger.named('server/store'),
        ask: network.askHash,
        timeoutMs: hashTimeoutMs,
        fetch: (memberId, clusterId, url, path) => network.fetchSnapshot(memberId, clusterId, url, path),
      },
      stagedIndex,
    );
    member = await createMember({ ...connectedOptions(), stagedIndex: index, onApplied: archive?.onApplied });
    damage.start(member);
    shared.memberIsThere();
  } catch (error) {
    peerServer.destroy();
    for (const server of servers) server.destroy();
    network.close();
    damage.stop();
    await archive?.close();
    dataLock?.release();
    throw error;
  }
  network.open(member, snapshots);
  void warnAboutMembership(config, member, logger.named('server/member'));
  metrics.bindMember(member, enabledFeatures(config));
  // Before there is a quorum, too: whoever looks is to learn that the others are missing, and not this member's store.
  startPages.memberIsThere(
    createOpsHandler(member, {
      logger: logger.named('etcdhttp/metrics'),
      metrics: metrics.render,
      counters: metrics.health,
      servesClients: () => isListening,
    }),
  );
  metrics.bindNetwork({
    memberId: member.memberId,
    servers: () => servers,
    peers: () => network.peers(),
    snapshots,
  });

  const router = new GrpcRouter();
  const v3 = registerV3(router, member, {
    clock: systemClock,
    random: systemRandom,
    clientCertAuth: config.clientTls.clientCertAuth,
    requestObserver: shared.requestObserver,
    maxTxnOps: config.maxTxnOps,
    maxRequestBytes: config.maxRequestBytes,
    watchProgressIntervalMs: config.watchProgressNotifyIntervalMs,
    electionTimeoutMs: config.electionTimeoutMs,
    logger: logger.named('v3rpc/maintenance'),
    observer: metrics.v3Observer,
    slowRequestLog: slowRequestLog({
      thresholdMs: config.warningUnaryRequestDurationMs,
      clock: systemClock,
      logger: logger.named('v3rpc'),
    }),
  });
  startBackups(config, member, metrics, logger.named('server/backup'));
  archive?.start(member);
  const compactor = startCompactor(config, member, logger.named('server/compactor'));
  const asking: Asking = {
    member,
    ask: network.askHash,
    timeoutMs: hashTimeoutMs,
    logger: logger.named('server/corruption'),
  };
  const stopChecks = startChecks(
    asking,
    {
      intervalMs: config.corruptCheckTimeMs,
      compactionIntervalMs: config.compactHashCheck ? config.compactHashCheckTimeMs : 0,
    },
    systemClock,
  );
  const quarantine = config.refillCorruptMember
    ? new Quarantine({
        ...asking,
        clock: systemClock,
        resyncs: resyncs.count,
        resync: (order) => {
          writeOrder(orderPath(dataPaths(config.dataDir, config.walDir).memberDir), order);
          onReplaced();
        },
      })
    : undefined;
  let stopped: Promise<void> | undefined;
  const stop = (closeTimeoutMs = CLOSE_TIMEOUT_MS): Promise<void> => {
    stopped ??= (async () => {
      logger.info('closing etcd server', { name: config.name, 'data-dir': config.dataDir });
      network.expectNoStore();
      compactor?.stop();
      stopChecks();
      quarantine?.stop();
      damage.stop();
      v3.close();
      await Promise.all(servers.map((server) => server.closeGracefully(closeTimeoutMs)));
      // Peers are served to the end: leadership is handed over on the way out.
      try {
        await member.stop();
        if (!isReplaced && member.failure === undefined) {
          await exportForDowngrade(member.membership, dataPaths(config.dataDir, config.walDir), logger);
        }
      } finally {
        await archive?.close();
        dataLock?.release();
      }
      peerServer.destroy();
    })();
    return stopped;
  };

  try {
    await openListeners();
  } catch (error) {
    for (const server of servers) server.destroy();
    await stop();
    throw error;
  }
  return { member, stop, replaced, isServing, stagedIndex: () => network.stagedIndex };

  function connectedOptions(): MemberOptions {
    const discover = createDiscovery(config, {
      clock: systemClock,
      logger: logger.named('server/discovery'),
    });
    return {
      ...memberOptions(config),
      ...(discover === undefined ? {} : { discover }),
      clock: systemClock,
      random: systemRandom,
      disk: nodeDisk,
      logger: logger.named('server/member'),
      observer: metrics.memberObserver,
      createTransport: (receiver, cluster) => network.createTransport(receiver, cluster),
      inquirer: network.inquirer,
      openBackend: (directory, options) =>
        new LmdbBackend({
          ...options,
          directory,
          isVerified: true,
          onDamage: (error) => damage.found(error),
        }),
      beforeStart: async (starting) => {
        await checkFirstStart(
          { disk: nodeDisk, paths: dataPaths(config.dataDir, config.walDir), inquirer: network.inquirer },
          starting.members,
          [...listedIn(config.initialCluster).values()].flat(),
        );
        if (!config.initialCorruptCheck) return;
        await checkInitially(starting, {
          ask: network.askHash,
          timeoutMs: hashTimeoutMs,
          logger: logger.named('server/corruption'),
        });
      },
      onReplaced,
      onFatal: (error) => {
        if (isServing && damage.recoversFrom(error)) return;
        onFailed();
        onFatal(error);
      },
    };
  }

  async function listenToClients(server: WireServer): Promise<Listener[]> {
    const separateHttp = config.listenClientHttpUrls.length > 0;
    return [
      ...(await listenAll(server, config.listenClientUrls, tls.clients, separateHttp ? 'grpc' : 'all')),
      ...(await listenAll(server, config.listenClientHttpUrls, tls.clients, 'http')),
    ];
  }

  /** Takes the ports and lets them go again: until there is somebody to serve them, clients are to find them closed. */
  async function tryClientPorts(): Promise<void> {
    const server = createServer({ clock: systemClock });
    try {
      await listenToClients(server);
    } finally {
      server.destroy();
    }
  }

  async function openListeners(): Promise<void> {
    const ready = new Promise<void>((resolve) => member.onReady(resolve)).then(async () => {
      if (rootPassword === undefined) return true;
      await ensureAuth(member, rootPassword, logger.named('server/auth'));
      return member.auth.enabled;
    });
    const isReady = (await Promise.race([ready, replaced, stopping, failed])) === true;
    network.expectNoStore();
    if (member.failure !== undefined) throw member.failure;
    if (!isReady) return;
    if (config.enableV2) warnAboutOpenApi(member, systemClock, logger.named('server/auth'));
    isServing = true;
    const http = clientPages(config, member, metrics, router, v3, logger, shared.requestObserver);
    const client = open(http, router, () => clientUrlsOf(member));
    const listeners = await listenToClients(client);
    isListening = true;
    metrics.bindGrpc(router, config.metrics === 'extensive');
    logger.named('api/capability').info('enabled capabilities for version', {
      'cluster-version': member.membership.clusterVersion()?.split('.').slice(0, 2).join('.'),
    });
    logger.info('ready to serve client requests');
    for (const { host, port, path } of listeners) {
      logger.named('embed/serve').info('serving client traffic', { address: path ?? `${host}:${port}` });
    }
    if (config.showBanner !== false && config.logFormat !== 'json' && process.stderr.isTTY === true)
      process.stderr.write(banner(config));
  }
}
