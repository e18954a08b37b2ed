// The `etcd` command: chooses between a member, the proxies and the discovery service.
import { inspect } from 'node:util';
import { FatalError } from '@quorate/base';
import {
  exitOnSignalsAsPid1,
  exitProcess,
  ignoreHangupUnderNohup,
  nameNodeFlagIn,
  nameProcess,
  tolerateDeletedDirectory,
} from '@quorate/host';
import { createLogger, SettingsError } from '@quorate/server';
import { helpText, type LogLevel, loadCommand, type ServerConfig, usage } from '@quorate/server/internal';
import { preloadMemberModules } from './preload.ts';
import { startMemberOrProxy } from './role.ts';
import { exitCodeOf, logEarlyFailure, runService } from './service.ts';
import { versionText } from './version.ts';

const SUBCOMMANDS: readonly string[] = ['gateway', 'grpc-proxy', 'discovery-service'];

function serve(config: ServerConfig, warnings: readonly string[]): Promise<void> {
  tolerateDeletedDirectory(inspect(config, { depth: null, maxArrayLength: null }));
  const logger = createLogger({
    level: config.logLevel as LogLevel,
    outputs: config.logOutputs,
    format: config.logFormat,
    rotation: config.logRotation,
  });
  for (const warning of warnings) logger.warn(warning);
  preloadMemberModules(config);
  return runService(logger, (onFatal) => startMemberOrProxy(config, logger, onFatal));
}

async function main(args: readonly string[]): Promise<void> {
  if (SUBCOMMANDS.includes(args[0] ?? '')) {
    const { runSubcommand } = await import('./subcommands.ts');
    const code = await runSubcommand(args);
    if (code !== 0) exitProcess(code);
    return;
  }
  const command = loadCommand(args, process.env);
  if (command.kind === 'help') process.stdout.write(helpText());
  else if (command.kind === 'version') process.stdout.write(versionText());
  else await serve(command.config, command.warnings);
}

function describe(error: unknown): string {
  if (error instanceof SettingsError) {
    return error.exitCode === 2
      ? `${error.message}\n${usage}`
      : `error verifying flags, ${error.message}. See 'etcd --help'.`;
  }
  return error instanceof FatalError ? error.message : String((error as Error)?.stack ?? error);
}

// Enlarge libuv's thread pool from its default of four, because backups, the archive, log files and DNS can each hang a thread.
process.env['UV_THREADPOOL_SIZE'] ??= '12';
nameProcess('etcd');
ignoreHangupUnderNohup();
exitOnSignalsAsPid1();
main(process.argv.slice(2)).catch((error: unknown) => {
  logEarlyFailure(nameNodeFlagIn(error));
  process.stderr.write(`${describe(error)}\n`);
  exitProcess(error instanceof SettingsError ? error.exitCode : exitCodeOf(error));
});
