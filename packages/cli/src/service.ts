// The life cycle of the process, whatever it serves: signals, fatal errors, exit codes and systemd notification.
import { AssertionError, FatalError } from '@quorate/base';
import { exitProcess, nameNodeFlagIn, setV8Flags, tuneMemory } from '@quorate/host';
import { createLogger, SettingsError } from '@quorate/server';
import { notifySystemd } from '@quorate/server/internal';
import { logForeignOutput } from './foreign-output.ts';
import { sandboxHint } from './sandbox-hint.ts';

/** A member, a proxy or the discovery service, once it is ready. */
export interface Service {
  /** Names the service in the last log line. */
  readonly name: string;
  readonly logFields?: Readonly<Record<string, string>>;
  /** True while the service serves no clients and `stop` could take minutes. */
  isRestarting?(): boolean;
  stop(): Promise<void>;
}

export type OnFatal = (error: FatalError) => void;

type RootLogger = ReturnType<typeof createLogger>;

let hasLoggedFailure = false;
let flushForeignOutput: (() => void) | undefined;

function logFailure(logger: RootLogger, error: unknown): void {
  const isKnown = error instanceof FatalError || error instanceof SettingsError;
  nameNodeFlagIn(error);
  hasLoggedFailure = true;
  logger.end();
  flushForeignOutput?.();
  const message = isKnown ? error.message : 'unexpected failure';
  const cause = isKnown ? String(error.cause ?? error.message) : String((error as Error)?.stack ?? error);
  const hint = sandboxHint(`${message} ${cause}`);
  logger.fatal(message, { error: cause, ...(hint && { hint }) });
}

/** Logs a failure from before the log was opened, such as a bad setting. On a terminal the plain message is enough. */
export function logEarlyFailure(error: unknown): void {
  if (hasLoggedFailure || process.stderr.isTTY) return;
  logFailure(createLogger({ level: 'fatal', outputs: ['systemd/journal'], format: 'json' }), error);
}

export function exitCodeOf(error: unknown): number {
  return error instanceof FatalError ? error.exitCode : 1;
}

/** Exits by the signal, as etcd does, so that the parent sees the cause. As pid 1 it exits with 0. */
function exitBySignal(signal: NodeJS.Signals): void {
  if (process.pid === 1) exitProcess(0);
  process.removeAllListeners(signal);
  process.kill(process.pid, signal);
}

/** Starts the service and resolves when it is ready. It then runs until a signal or a fatal error. */
export async function runService(
  logger: RootLogger,
  start: (onFatal: OnFatal) => Promise<Service>,
): Promise<void> {
  flushForeignOutput = logForeignOutput(logger);
  setV8Flags();
  const die = (error: unknown): void => {
    logFailure(logger, error);
    exitProcess(exitCodeOf(error));
  };
  process.on('uncaughtException', die);
  process.on('unhandledRejection', die);

  let service: Service | undefined;
  let stopping = false;
  const stop = (signal: NodeJS.Signals): void => {
    if (stopping) return;
    stopping = true;
    if (service === undefined || service.isRestarting?.() === true) {
      // Exit at once, which is safe because no client is being served and the files on disk are crash-safe.
      logger.info('received signal; aborting startup', { signal });
      exitBySignal(signal);
      return;
    }
    const { name, logFields } = service;
    logger.info('received signal; shutting down', { signal });
    service.stop().then(() => {
      logger.end();
      flushForeignOutput?.();
      logger.info(`closed ${name}`, logFields);
      exitBySignal(signal);
    }, die);
  };
  // Installed before the start, which may wait long for a quorum: the kernel drops signals that pid 1 does not handle.
  process.on('SIGTERM', stop);
  process.on('SIGINT', stop);
  // etcd ignores these. Node.js would open its debugger on the first and exit on the second.
  for (const signal of ['SIGUSR1', 'SIGUSR2'] as const)
    process.on(signal, () => logger.info('ignored signal', { signal }));
  try {
    service = await start((error) => {
      if (error instanceof AssertionError) throw error;
      die(error);
    });
  } catch (error) {
    logFailure(logger, error);
    throw error;
  }
  tuneMemory();
  notifySystemd(logger, process.env);
}
