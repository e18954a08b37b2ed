// `etcd grpc-proxy start`.
import type { X509Certificate } from 'node:crypto';
import { FatalError } from '@quorate/base';
import type { Flags } from '@quorate/ctl';
import { GrpcProxy, SHUTDOWN_GRACE_MS } from '@quorate/proxy';
import type { Logger } from '@quorate/server';
import { guardService, listenAll } from '@quorate/server/internal';
import { commonName, rejectionLog } from '@quorate/tls';
import { createServer, DEFAULT_CLIENT_LIMITS, DEFAULT_LIMITS, type WireLimits } from '@quorate/wire';
import { clusterEndpoints, listenerTls, listenUrl, ownUser, upstreamTls } from './options.ts';
import type { Service } from './service.ts';

const MAX_STREAMS = 2 ** 32 - 1;

function refuseCommonName(leaf: X509Certificate): void {
  const name = commonName(leaf);
  if (!name) return;
  throw new FatalError(
    `cert has non empty Common Name (${name}): members would treat every client as that user; use a --cert without one, such as "etcdutl certs --proxy" issues`,
  );
}

export async function start(flags: Flags, logger: Logger): Promise<Service> {
  const toMembers = upstreamTls(flags, logger, refuseCommonName);
  const tls = await listenerTls(flags, logger);
  const listen = listenUrl(flags, 'listen-addr', tls);
  const endpoints = (await clusterEndpoints(flags, listen)).map(({ text }) => text);
  const maxRequestBytes = flags.int('max-send-bytes') || DEFAULT_LIMITS.maxReceiveMessageBytes;
  const advertiseClientUrl = flags.string(
    flags.changed('advertise-client-url') ? 'advertise-client-url' : 'listen-addr',
  );
  const resolverPrefix = flags.string('resolver-prefix');
  const resolverTtlSeconds = flags.int('resolver-ttl');
  if (resolverTtlSeconds > 0 && (resolverPrefix === '' || advertiseClientUrl === '')) {
    throw new FatalError('--resolver-ttl requires --resolver-prefix and --advertise-client-url');
  }
  const proxy = new GrpcProxy({
    endpoints,
    tls: toMembers,
    user: ownUser(flags),
    keepaliveTimeMs: flags.durationMs('dial-keepalive-time'),
    keepaliveTimeoutMs:
      flags.durationMs('dial-keepalive-timeout') || DEFAULT_CLIENT_LIMITS.keepaliveTimeoutMs,
    maxResponseBytes: flags.int('max-recv-bytes') || DEFAULT_CLIENT_LIMITS.maxReceiveMessageBytes,
    fragmentBytes: maxRequestBytes,
    namespace: flags.string('namespace'),
    advertiseClientUrl,
    resolverPrefix,
    resolverTtlSeconds,
    autoSyncIntervalMs: flags.durationMs('endpoints-auto-sync-interval'),
    serializableOrdering: flags.bool('experimental-serializable-ordering'),
    logCalls: flags.bool('experimental-enable-grpc-logging'),
    logger,
  });
  const server = createServer({
    grpc: proxy.grpc,
    http: guardService([listen], proxy.http),
    limits: { ...connectionLimits(flags), maxReceiveMessageBytes: maxRequestBytes },
    onConnectionError: rejectionLog(logger),
  });
  await listenAll(server, [listen], tls);
  if (flags.string('metrics-addr') !== '')
    await listenAll(server, [listenUrl(flags, 'metrics-addr', tls)], tls, 'http');
  logger.info('started gRPC proxy', { address: flags.string('listen-addr'), endpoints });
  return {
    name: 'gRPC proxy',
    stop: () => server.closeGracefully(SHUTDOWN_GRACE_MS).then(() => proxy.close()),
  };
}

function connectionLimits(flags: Flags): Partial<WireLimits> {
  return {
    maxConcurrentStreams: Math.min(flags.int('max-concurrent-streams') || MAX_STREAMS, MAX_STREAMS),
    keepaliveMinTimeMs: flags.durationMs('grpc-keepalive-min-time'),
    keepaliveIntervalMs: flags.durationMs('grpc-keepalive-interval') || Number.POSITIVE_INFINITY,
    keepaliveTimeoutMs: flags.durationMs('grpc-keepalive-timeout') || Number.POSITIVE_INFINITY,
  };
}
