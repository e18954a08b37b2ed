// `etcd discovery-service`. Without `--endpoints` it keeps its tokens in an embedded member.
import { openSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { assert, FatalError, makeDirectoryDurable } from '@quorate/base';
import type { Flags } from '@quorate/ctl';
import { makeScratchDirectory, nodeDisk, rmSync } from '@quorate/host';
import { DiscoveryService, SHUTDOWN_GRACE_MS } from '@quorate/proxy';
import { createLogger, type Logger } from '@quorate/server';
import { guardService, listenAll, loadCommand, startServer } from '@quorate/server/internal';
import { rejectionLog } from '@quorate/tls';
import { createServer } from '@quorate/wire';
import { listedEndpoints, listenerTls, listenUrl, ownUser, upstreamTls } from './options.ts';
import type { OnFatal, Service } from './service.ts';

interface TokenStore {
  readonly endpoints: readonly string[];
  stop?(): Promise<void>;
}

export async function start(flags: Flags, logger: Logger, onFatal: OnFatal): Promise<Service> {
  const advertiseUrl = flags.string('advertise-url');
  if (advertiseUrl !== '' && !(/^https?:\/\//.test(advertiseUrl) && URL.canParse(advertiseUrl))) {
    throw new FatalError(
      `invalid --advertise-url ${JSON.stringify(advertiseUrl)}: expected an http or https URL`,
    );
  }
  const tls = await listenerTls(flags, logger);
  const listen = listenUrl(flags, 'listen-addr', tls);
  const endpoints = listedEndpoints(flags).map(({ text }) => text);
  const store =
    endpoints.length > 0 ? { endpoints } : await startEmbeddedStore(flags.string('data-dir'), onFatal);
  const service = new DiscoveryService({
    endpoints: store.endpoints,
    tls: upstreamTls(flags, logger),
    user: ownUser(flags),
    advertiseUrl,
    tokenTtlSeconds: Math.ceil(flags.durationMs('token-ttl') / 1000),
    logger,
  });
  const server = createServer({
    http: guardService([listen, advertiseUrl], service.http),
    onConnectionError: rejectionLog(logger),
  });
  await listenAll(server, [listen], tls, 'http');
  logger.info('started discovery service', { 'new-token-url': `${advertiseUrl || listen.url}/new?size=3` });
  return {
    name: 'discovery service',
    stop: async () => {
      await server.closeGracefully(SHUTDOWN_GRACE_MS);
      service.close();
      await store.stop?.();
    },
  };
}

/** A socket's path has at most 103 bytes on macOS and 107 on Linux. */
const MAX_SOCKET_DIRECTORY_BYTES = 96;

function socketPrefix(directory: string): string {
  // Node.js has named pipes in place of Unix sockets. By default, only their owner and administrators can write to them.
  if (process.platform === 'win32') return `//./pipe/${basename(directory)}`;
  const needsAlias =
    process.platform === 'linux' && Buffer.byteLength(directory) > MAX_SOCKET_DIRECTORY_BYTES;
  return needsAlias ? `/proc/self/fd/${openSync(directory, 'r')}` : directory;
}

/** The member listens only on sockets in a private directory. */
async function startEmbeddedStore(dataDir: string, onFatal: OnFatal): Promise<TokenStore> {
  try {
    makeDirectoryDurable(nodeDisk, dataDir);
  } catch (cause) {
    throw new FatalError(`cannot access data directory: ${(cause as Error).message}`, { cause });
  }
  const directory = resolve(makeScratchDirectory('etcd-discovery-', ['/dev/shm', dataDir]));
  const removeSockets = (): void => rmSync(directory, { recursive: true, force: true });
  process.once('exit', removeSockets);
  const sockets = socketPrefix(directory);
  const url = `unix://${sockets}/client`;
  const command = loadCommand(
    [
      `--data-dir=${dataDir}`,
      '--enable-v2',
      `--listen-client-urls=${url}`,
      `--advertise-client-urls=${url}`,
      `--listen-peer-urls=unix://${sockets}/peer`,
    ],
    {},
  );
  assert(command.kind === 'serve', 'the flags start a member');
  const member = await startServer(
    command.config,
    createLogger({ level: 'warn', outputs: ['stderr'], format: undefined }),
    onFatal,
  );
  return { endpoints: [url], stop: () => member.stop().finally(removeSockets) };
}
