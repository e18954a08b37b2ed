// A whole server in this process, from a parsed configuration.
import { FatalError } from '@quorate/base';
import { holdSyncThreads, nameNodeFlagIn, pinningDirectory, threadOwner } from '@quorate/host';
import { isWriterThreadInstalled } from '@quorate/storage';
import type { ServerConfig } from '../config/index.ts';
import type { MemberApi } from '../contracts/member-api.ts';
import { type AssembledServer, assembleServer } from '../lifecycle/assemble.ts';
import { withBugLog } from '../logging/bug-log.ts';
import type { Logger } from '../logging/logger.ts';
import { holdPaths, loggerWithNames, namePathsIn } from './held-paths.ts';

/** A running server. */
export interface RunningServer {
  readonly member: MemberApi;
  /**
   * Whether the member has stopped to restart with a new store or identity, and is not running yet. `stop` waits for it,
   * which may take minutes. The data on disk also survives an exit at this time.
   */
  readonly isBetweenMembers: boolean;
  /** Stops serving, then stops the member. Resolves when everything is on disk and closed. */
  stop(): Promise<void>;
}

/** Resolves once the server serves clients. from-flags.ts documents the parameters. */
export async function startServer(
  config: ServerConfig,
  logger: Logger,
  onFatal: (error: FatalError) => void,
  signal?: AbortSignal,
): Promise<RunningServer> {
  signal?.throwIfAborted();
  if (!isWriterThreadInstalled()) {
    throw new FatalError(
      'cannot find the worker threads of the quorate package: it must stay external to the application bundle ' +
        '(esbuild: --external:quorate; webpack: externals; Next.js: serverExternalPackages)',
    );
  }
  if (config.proxy.mode !== 'off') {
    throw new FatalError('an embedded server cannot be a v2 proxy; remove --proxy or run the etcd command');
  }
  const hold = threadOwner() === 'command' ? undefined : holdSyncThreads();
  let server: AssembledServer | undefined;
  const paths = holdPaths(config, pinningDirectory());
  const close = (): Promise<void> =>
    Promise.resolve(server?.close()).finally(hold?.release).finally(paths.release);
  try {
    const log = withBugLog(loggerWithNames(logger, paths.config));
    server = await assembleServer(paths.config, log, (error) => onFatal(namePathsIn(error)));
    await server.supervisor.run(signal);
  } catch (error) {
    namePathsIn(error);
    await close();
    throw nameNodeFlagIn(error);
  }
  await hold?.started;
  const { supervisor } = server;
  return {
    get member() {
      return supervisor.current.member;
    },
    get isBetweenMembers() {
      return supervisor.isBetweenMembers;
    },
    stop: () =>
      supervisor
        .stop()
        .catch((error: unknown) => Promise.reject(namePathsIn(error)))
        .finally(close),
  };
}
