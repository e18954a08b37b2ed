// A member inside an application. It installs no signal handlers, sets no V8 flags and never exits the process.
import type { EtcdClient } from '@quorate/client';
import type { ServerConfig } from '../config/index.ts';
import type { Logger as PlainLogger } from '../contracts/logger.ts';
import { type Logger, silentLogger } from '../log/logger.ts';
import { memberClient } from './member-client.ts';
import { resolveSettings, type StartOptions } from './member-settings.ts';
import { startServer } from './server.ts';

/** Starts that may fail because another process took a picked port first. */
const MAX_PORT_ATTEMPTS = 5;

/** A member that is serving clients. */
export interface RunningMember extends AsyncDisposable {
  readonly name: string;
  readonly dataDir: string;
  /** The advertised client URLs. */
  readonly endpoints: readonly string[];
  readonly peerUrls: readonly string[];
  readonly isLeader: boolean;
  /** A client of this member, created on first use. It closes when the member stops. */
  readonly client: EtcdClient;
  /** Resolves after `stop()`. Rejects if the member stopped itself, for example after a disk failure. */
  readonly stopped: Promise<void>;
  /** Resolves when all data is on disk and all ports and files are closed. */
  stop(): Promise<void>;
}

/**
 * Starts a member and resolves once it serves clients, which takes a quorum.
 * @param adjust sees the final configuration, with its ports, and may replace it
 * @throws SettingsError for invalid options, FatalError if the member cannot start
 */
export async function startMember(
  options: StartOptions,
  adjust: (config: ServerConfig) => ServerConfig = (config) => config,
): Promise<RunningMember> {
  const { logger, signal, client, ...settings } = { ...options };
  const log = logger === undefined ? silentLogger : withCaller(logger, 'embed');
  for (let attempt = 1; ; attempt++) {
    const { config, warnings, pickedPorts } = await resolveSettings(settings);
    for (const warning of warnings) log.warn(warning);
    try {
      return await run(adjust(config), log, { signal, client });
    } catch (error) {
      if (attempt === MAX_PORT_ATTEMPTS || !isPortTaken(error, pickedPorts)) throw error;
    }
  }
}

async function run(
  config: ServerConfig,
  logger: Logger,
  options: Pick<StartOptions, 'signal' | 'client'>,
): Promise<RunningMember> {
  let end: (failure?: Error) => void = () => {};
  const ending = new Promise<Error | undefined>((resolve) => {
    end = resolve;
  });
  // `stopped` reports a removal, and no supervisor undoes it.
  const selfHeal = config.selfHeal && { ...config.selfHeal, whenRemoved: 'fail' as const };
  const server = await startServer({ ...config, selfHeal, showBanner: false }, logger, end, options.signal);
  let isRunning = true;
  let client: EtcdClient | undefined;
  const closed = ending.then(() => {
    isRunning = false;
    client?.close();
    return server.stop();
  });
  const stopped = Promise.allSettled([closed]).then(async () => {
    const failure = await ending;
    if (failure !== undefined) throw failure;
  });
  const stop = (): Promise<void> => {
    end();
    return closed;
  };
  return {
    name: config.name,
    dataDir: config.dataDir,
    endpoints: config.advertiseClientUrls,
    peerUrls: config.initialAdvertisePeerUrls,
    get isLeader() {
      return isRunning && !server.isBetweenMembers && server.member.leaderId() === server.member.memberId;
    },
    get client() {
      client ??= memberClient(config, options.client);
      if (!isRunning) client.close();
      return client;
    },
    stopped,
    stop,
    [Symbol.asyncDispose]: stop,
  };
}

function isPortTaken(error: unknown, ports: readonly number[]): boolean {
  const cause = (error as { cause?: { code?: string; port?: number } } | undefined)?.cause;
  return cause?.code === 'EADDRINUSE' && ports.some((port) => port === cause.port);
}

function withCaller(logger: PlainLogger, caller: string): Logger {
  const at =
    (level: keyof PlainLogger): PlainLogger['info'] =>
    (message, fields) =>
      logger[level](message, { caller, ...fields });
  return {
    debug: at('debug'),
    info: at('info'),
    warn: at('warn'),
    error: at('error'),
    named: (name) => withCaller(logger, name),
  };
}
