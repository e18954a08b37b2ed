// Starts the server of an embedded member in the calling thread.

import { LmdbBackend } from '@quorate/storage';
import type { ServerConfig } from '../config/index.ts';
import type { Logger as PlainLogger } from '../contracts/logger.ts';
import { type Logger, silentLogger } from '../logging/logger.ts';
import { type RunningServer, startServer } from './server.ts';

export interface LaunchOptions {
  readonly config: ServerConfig;
  readonly logger: PlainLogger | undefined;
  /** Called when the member cannot continue. It must still be stopped. */
  readonly onFatal: (error: Error) => void;
  readonly signal: AbortSignal | undefined;
}

export interface LaunchedServer {
  isLeader(): boolean;
  pairState(): 'protected' | 'alone' | 'unprotected' | undefined;
  stop(): Promise<void>;
}

export async function launch({ config, logger, onFatal, signal }: LaunchOptions): Promise<LaunchedServer> {
  const server = await startServer(config, loggerFor(logger), onFatal, signal);
  // Wait for one response from the store's writer thread. It then has the file open, so the application can no longer delete the
  // file too early.
  const { backend } = server.member;
  if (backend instanceof LmdbBackend) await backend.isFileLost();
  return handleOf(server);
}

/** An application may keep the handle after `stop`, so `stop` drops the reference to the server. */
function handleOf(started: RunningServer): LaunchedServer {
  let server: RunningServer | undefined = started;
  return {
    isLeader: () => server?.isBetweenMembers === false && server.member.leaderId() === server.member.memberId,
    pairState() {
      const status = server?.isBetweenMembers === false ? server.member.witnessStatus() : undefined;
      if (status === undefined || status.state === 'not-a-pair') return undefined;
      if (status.isAlone) return 'alone';
      return status.state === 'protected' ? 'protected' : 'unprotected';
    },
    async stop() {
      try {
        await server?.stop();
      } finally {
        server = undefined;
      }
    },
  };
}

export function loggerFor(logger: PlainLogger | undefined, caller = 'embed'): Logger {
  if (logger === undefined) return silentLogger;
  const at =
    (level: keyof PlainLogger): PlainLogger['info'] =>
    (message, fields) =>
      logger[level](message, { caller, ...fields });
  return {
    debug: at('debug'),
    info: at('info'),
    warn: at('warn'),
    error: at('error'),
    named: (name) => loggerFor(logger, name),
  };
}
