// A server from flags, as programs see it. The configuration and the member are hidden, so that both can change.
import { type ServerConfig as Config, loadCommand as loadInternalCommand } from '../config/index.ts';
import type { Logger } from '../logging/logger.ts';
import { startServer as startInternalServer } from './server.ts';

declare const PARSED: unique symbol;

/** A checked configuration. Only `loadCommand` creates one, and only `startServer` reads it. */
export interface ServerConfig {
  readonly [PARSED]: true;
}

/** What a command line asks for. */
export type Command =
  | { readonly kind: 'help' }
  | { readonly kind: 'version' }
  | { readonly kind: 'serve'; readonly config: ServerConfig; readonly warnings: readonly string[] };

/** A server that is serving clients. */
export interface EmbeddedServer {
  readonly member: { readonly memberId: bigint };
  /** Resolves when all data is on disk and all ports and files are closed. */
  stop(): Promise<void>;
}

/**
 * Reads the flags of the `etcd` command, its `ETCD_*` variables and its config file.
 * @throws SettingsError for an invalid setting
 */
export function loadCommand(
  args: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
): Command {
  return loadInternalCommand(args, env) as unknown as Command;
}

/**
 * Starts a server and resolves once it serves clients, which takes a quorum.
 * @param onFatal is called when the server cannot continue. It acknowledges nothing afterwards.
 * @param signal cancels a start that is waiting for a quorum.
 * @throws FatalError if the server cannot start
 */
export function startServer(
  config: ServerConfig,
  logger: Logger,
  onFatal: (error: Error) => void,
  signal?: AbortSignal,
): Promise<EmbeddedServer> {
  return startInternalServer(config as unknown as Config, logger, onFatal, signal);
}
