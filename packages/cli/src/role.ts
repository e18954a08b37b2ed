// Decides whether `etcd` runs as a member or as a v2 proxy. As in etcd, an existing data directory outranks the flags.
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { FatalError } from '@quorate/base';
import { exemptFromWatchdog, watchForSpin } from '@quorate/host';
import type { Logger } from '@quorate/server';
import {
  fatalLines,
  isClusterFull,
  type Member,
  type ServerConfig,
  startServer,
} from '@quorate/server/internal';
import { raiseHeapLimitIfNeeded } from './heap-limit.ts';
import type { OnFatal, Service } from './service.ts';

/**
 * The warning for a member that has ETCD_ROOT_PASSWORD but no authentication. The scripts in Bitnami's image enable
 * authentication with that variable, so its users expect to be protected.
 */
const UNPROTECTED =
  'this member is unprotected: authentication is off, and ETCD_ROOT_PASSWORD does not enable it. Every client can read and ' +
  'change every key. Put the password in a file, and restart with ETCD_ROOT_PASSWORD_FILE=FILE ' +
  '(in the Helm chart, set auth.secretName)';

const SPIN_LIMIT_MS = 60_000;
const SPINNING =
  `the main thread has used ${SPIN_LIMIT_MS / 1000} s of CPU time in one turn of its event loop; ending the process so that ` +
  'clients move to other members. Restart it, and please report this bug';
const SPINNING_AT = `after ${SPIN_LIMIT_MS / 1000} s of CPU time, the main thread was in {stack}`;

export async function startMemberOrProxy(
  config: ServerConfig,
  logger: Logger,
  onFatal: OnFatal,
): Promise<Service> {
  const { dataDir, discovery, proxy } = config;
  const startProxy = async (): Promise<Service> =>
    (await import('./v2-proxy.ts')).startV2Proxy(config, proxy, logger);
  const wasProxy = existsSync(join(dataDir, 'proxy'));
  if (wasProxy || proxy.mode !== 'off') {
    if (!hasWal(config)) return startProxy();
    if (wasProxy)
      throw new FatalError(`invalid datadir: ${dataDir} has both a member and a proxy directory; remove one`);
    logger.warn('ignored --proxy because the data directory belongs to a member', { 'data-dir': dataDir });
  }
  try {
    return await startMember({ ...config, proxy: { ...proxy, mode: 'off' } }, logger, onFatal);
  } catch (error) {
    const fallsBack = discovery.kind === 'v2' && discovery.fallback === 'proxy';
    if (!fallsBack || !isClusterFull(error) || hasWal(config)) throw error;
    logger.warn('discovery cluster is full, falling back to proxy');
    return startProxy();
  }
}

/** Tests for a WAL rather than the member directory, which a start that failed in discovery also leaves behind. */
function hasWal({ dataDir, walDir }: ServerConfig): boolean {
  const directory = walDir || join(dataDir, 'member', 'wal');
  return existsSync(directory) && readdirSync(directory).some((name) => name.endsWith('.wal'));
}

async function startMember(config: ServerConfig, logger: Logger, onFatal: OnFatal): Promise<Service> {
  const checkHeap = (): void => raiseHeapLimitIfNeeded(config, logger);
  checkHeap();
  // Skip the later heap checks with --force-new-cluster, because restarting the process would force a new cluster a second time.
  const beforeMemberStarts = config.forceNewCluster ? undefined : checkHeap;
  const server = await startServer({ ...config, beforeMemberStarts }, logger, onFatal);
  if (process.env['ETCD_ROOT_PASSWORD'] && !(server.member as Member).auth.enabled) logger.warn(UNPROTECTED);
  watchForSpin({
    limitMs: SPIN_LIMIT_MS,
    lines: fatalLines(config.logOutputs, config.logFormat, SPINNING),
    stackLines: fatalLines(config.logOutputs, config.logFormat, SPINNING_AT),
  });
  return {
    name: 'etcd server',
    logFields: { name: config.name, 'data-dir': config.dataDir },
    isRestarting: () => server.isBetweenMembers,
    stop: () => exemptFromWatchdog(() => server.stop()),
  };
}
