// `etcd gateway start`.
import { once } from 'node:events';
import { FatalError } from '@quorate/base';
import type { Flags } from '@quorate/ctl';
import { DIAL_TIMEOUT_MS, type PoolEndpoint, startGateway } from '@quorate/proxy';
import type { Logger } from '@quorate/server';
import { clientTls, connectTls } from '@quorate/tls';
import { DIAL_OPTIONS } from '@quorate/wire';
import { clusterEndpoints, listenUrl } from './options.ts';
import type { Service } from './service.ts';

export async function start(flags: Flags, logger: Logger): Promise<Service> {
  const listen = listenUrl(flags, 'listen-addr');
  const found = await clusterEndpoints(flags, listen);
  const mustVerify = flags.string('discovery-srv') !== '' && !flags.bool('insecure-discovery');
  const endpoints = mustVerify ? await verified(found, flags, logger) : found;
  const host = listen.host === 'localhost' ? '127.0.0.1' : listen.host;
  const options = {
    host,
    port: listen.port,
    endpoints,
    retryDelayMs: flags.durationMs('retry-delay'),
    healthIntervalMs: flags.durationMs('health-check-interval'),
    logger,
  };
  const gateway = await startGateway(options).catch((cause: Error) => {
    throw new FatalError(`cannot use --listen-addr: ${cause.message}`, { cause });
  });
  logger.info('ready to proxy client requests', {
    address: flags.string('listen-addr'),
    endpoints: endpoints.map(({ text }) => text),
  });
  return { name: 'gateway', stop: async () => gateway.close() };
}

/** DNS is not authenticated, so a discovered endpoint must present a trusted certificate for the domain. */
async function verified(
  endpoints: readonly PoolEndpoint[],
  flags: Flags,
  logger: Logger,
): Promise<PoolEndpoint[]> {
  const domain = flags.string('discovery-srv');
  const tls = clientTls({ caFile: flags.string('trusted-ca-file'), serverName: domain, logger });
  const accepted: PoolEndpoint[] = [];
  for (const endpoint of endpoints) {
    const socket = connectTls({ ...endpoint.target, ...DIAL_OPTIONS, ...tls });
    try {
      await once(socket, 'secureConnect', { signal: AbortSignal.timeout(DIAL_TIMEOUT_MS) });
      accepted.push(endpoint);
    } catch (error) {
      logger.warn('ignored a discovered endpoint', {
        endpoint: endpoint.text,
        error: (error as Error).message,
      });
    } finally {
      socket.destroy();
    }
  }
  if (accepted.length === 0)
    throw new FatalError(
      `no discovered endpoint has a trusted certificate for ${domain}; check --trusted-ca-file`,
    );
  return accepted;
}
