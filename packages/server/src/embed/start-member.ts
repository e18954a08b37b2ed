// A member inside an application. It installs no signal handlers, sets no V8 flags and never exits the process.
import { inCallerContext, isError } from '@quorate/base';
import type { EtcdClient } from '@quorate/client';
import { nameNodeFlagIn, pinningDirectory } from '@quorate/host';
import { isWriterThreadInstalled } from '@quorate/storage';
import { type ServerConfig, SettingsError } from '../config/index.ts';
import { holdPaths } from './held-paths.ts';
import { launch, loggerFor } from './launch.ts';
import { launchThread } from './launch-thread.ts';
import { memberClient } from './member-client.ts';
import { resolveSettings, type StartOptions } from './member-settings.ts';
import { nameOptionsIn, withOptionNames } from './option-names.ts';

/** The maximum number of start attempts when another process takes a picked port first. */
const MAX_PORT_ATTEMPTS = 5;

/** A member that is serving clients. */
export interface RunningMember extends AsyncDisposable {
  readonly name: string;
  readonly dataDir: string;
  /** The advertised client URLs. */
  readonly endpoints: readonly string[];
  readonly peerUrls: readonly string[];
  readonly isLeader: boolean;
  /**
   * Undefined unless this member is one of two voters and has a witness. It is `'protected'` if either member would go on
   * without the other, and `'alone'` while this member does.
   */
  readonly pairState?: 'protected' | 'alone' | 'unprotected' | undefined;
  /** A client of this member, created on first use. It closes when the member stops. */
  readonly client: EtcdClient;
  /** Resolves after `stop()`. Rejects if the member stopped itself, for example after a disk failure. */
  readonly stopped: Promise<void>;
  /** Resolves when all data is on disk and all ports and files are closed. */
  stop(): Promise<void>;
}

/**
 * Starts a member and resolves once it serves clients, which takes a quorum.
 * @throws SettingsError for invalid options, FatalError if the member cannot start
 */
export function startMember(options: StartOptions): Promise<RunningMember> {
  return startAdjustedMember(options, (config) => config);
}

/** For the test helpers. `adjust` sees the final configuration, with its ports, and may replace it. */
export async function startAdjustedMember(
  options: StartOptions,
  adjust: (config: ServerConfig) => ServerConfig,
): Promise<RunningMember> {
  try {
    return await startOnFreePorts({ ...options }, adjust);
  } catch (error) {
    throw nameOptionsIn(nameNodeFlagIn(error), options?.flags);
  }
}

async function startOnFreePorts(
  options: StartOptions,
  adjust: (config: ServerConfig) => ServerConfig,
): Promise<RunningMember> {
  const { logger, signal, client, thread = false, ...settings } = options;
  if (typeof thread !== 'boolean') throw new SettingsError('option "thread" must be true or false');
  const directory = pinningDirectory();
  for (let attempt = 1; ; attempt++) {
    const { config, warnings, pickedPorts } = await resolveSettings(settings);
    for (const warning of warnings) loggerFor(logger).warn(withOptionNames(warning, options.flags));
    try {
      return await run(adjust(config), directory, options);
    } catch (error) {
      if (attempt === MAX_PORT_ATTEMPTS || !isPortTaken(error, pickedPorts)) throw error;
    }
  }
}

async function run(
  given: ServerConfig,
  directory: string | undefined,
  options: StartOptions,
): Promise<RunningMember> {
  const { config, release } = holdPaths(given, directory);
  let end: (failure?: Error) => void = () => {};
  const ending = new Promise<Error | undefined>((resolve) => {
    end = resolve;
  });
  // A removal must fail the member: `stopped` reports it, and there is no supervisor that would undo it.
  const selfHeal = config.selfHeal && { ...config.selfHeal, whenRemoved: 'fail' as const };
  // Without the package's worker files no member can start, so fall back to `launch`, which reports why.
  const start = options.thread === true && isWriterThreadInstalled() ? launchThread : launch;
  const { logger, signal } = options;
  const server = await start({
    config: { ...config, selfHeal, showBanner: false },
    logger,
    onFatal: end,
    signal,
  }).catch((error: unknown) => {
    release();
    throw error;
  });
  let isRunning = true;
  let client: EtcdClient | undefined;
  const createClient = inCallerContext(() => memberClient(config, options.client));
  const closed = ending.then(() => {
    isRunning = false;
    client?.close();
    return server.stop().finally(release);
  });
  const stopped = Promise.allSettled([closed]).then(async () => {
    const failure = await ending;
    // Format the stack traces now. Until then, a trace refers to the objects in its frames, which would keep the whole member in
    // memory.
    for (let error: unknown = failure; isError(error); error = error.cause) void error.stack;
    if (failure !== undefined) throw nameOptionsIn(failure, options.flags);
  });
  const stop = (): Promise<void> => {
    end();
    return closed;
  };
  return {
    name: config.name,
    dataDir: given.dataDir,
    endpoints: config.advertiseClientUrls,
    peerUrls: config.initialAdvertisePeerUrls,
    get isLeader() {
      return isRunning && server.isLeader();
    },
    get pairState() {
      return isRunning ? server.pairState() : undefined;
    },
    get client() {
      client ??= createClient();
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
