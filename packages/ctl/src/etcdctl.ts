/** etcdctl: picks the API by ETCDCTL_API and runs the command. */

import { type Command, findCommand, flagsOf, UnknownCommandError } from './cli/command.ts';
import { ExitCode, ExitError } from './cli/exit.ts';
import { FlagError, Flags, HelpRequested } from './cli/flag-set.ts';
import { stderr } from './cli/output.ts';
import { defaultApi, explainV2Default } from './default-api.ts';

const TIMEOUT = /deadline exceeded|request timed out|^unhealthy cluster$/;

/** Runs etcdctl with these arguments; resolves with the exit code. */
export async function runEtcdctl(args: readonly string[]): Promise<number> {
  const apiIsSet = Boolean(process.env['ETCDCTL_API']);
  const api = process.env['ETCDCTL_API'] || (await defaultApi(args));
  // Commands that etcdctl starts must not inherit the choice of API.
  delete process.env['ETCDCTL_API'];
  if (api === '3') {
    const { etcdctl } = await import('./v3/command-tree.ts');
    return runTree(etcdctl, args, { apiIsSet });
  }
  if (api === '2') {
    const { runEtcdctlV2 } = await import('./v2/main.ts');
    return apiIsSet ? runEtcdctlV2(args) : explainV2Default(args, runEtcdctlV2);
  }
  stderr.write(`unsupported API version ${api}; set ETCDCTL_API to 2 or 3\n`);
  return ExitCode.Error;
}

/** Runs the command that the arguments name. */
async function runTree(root: Command, args: readonly string[], api: { apiIsSet: boolean }): Promise<number> {
  let path: readonly Command[] = [root];
  let flags: Flags | undefined;
  try {
    const found = findCommand(root, args);
    path = found.path;
    const command = path.at(-1) as Command;
    flags = new Flags(flagsOf(path));
    const { positional, dashAt } = flags.parse(found.args);
    if (command.load === undefined) return await help(path);
    const run = await command.load();
    await run({ args: positional, dashAt, flags, apiIsDefault: !api.apiIsSet });
    return ExitCode.Success;
  } catch (error) {
    if (error instanceof HelpRequested) return help(path);
    const code = report(error, path);
    if (error instanceof FlagError) {
      const { flagHint } = await import('./v3/flag-hints.ts');
      stderr.write(
        flagHint(
          error.message,
          path.slice(1).map(({ name }) => name),
          api,
        ),
      );
    }
    if (flags !== undefined && error instanceof ExitError && TIMEOUT.test(error.message)) {
      await (await import('./doctor/leader-hint.ts')).explainTimeout({ flags, apiIsDefault: !api.apiIsSet });
    }
    return code;
  }
}

async function help(path: readonly Command[]): Promise<number> {
  const { printHelp } = await import('./v3/commands/help.ts');
  printHelp(path);
  return ExitCode.Success;
}

function report(error: unknown, path: readonly Command[]): number {
  if (error instanceof ExitError) {
    if (error.message !== '') stderr.write(`${error.labelled ? 'Error: ' : ''}${error.message}\n`);
    return error.code;
  }
  if (error instanceof FlagError || error instanceof UnknownCommandError) {
    const names = path.map((command) => command.name).join(' ');
    // Print the error twice, as Go's etcdctl does: before and after the hint.
    stderr.write(`Error: ${error.message}\nRun '${names} --help' for usage.\nError: ${error.message}\n`);
    return ExitCode.Error;
  }
  throw error;
}
