/** Runs the command of a tree that the arguments name, and reports usage errors. */
import { API_LEVEL, API_VERSION } from '@quorate/base';
import { type Command, findCommand, flagsOf, UnknownCommandError } from './command.ts';
import { ExitCode, ExitError } from './exit.ts';
import { FlagError, Flags, HelpRequested } from './flag-set.ts';
import { helpText } from './help.ts';
import { stderr, stdout } from './output.ts';

/**
 * Resolves with the exit code. Rejects with any error other than ExitError and usage errors.
 * @param onRefused called before an ExitError or a usage error is printed
 */
export async function runCommandTree(
  root: Command,
  args: readonly string[],
  onRefused?: (message: string) => void,
): Promise<number> {
  let path: readonly Command[] = [root];
  const help = (): number => {
    stdout.write(helpText(path, { tool: API_LEVEL, api: API_VERSION }));
    return ExitCode.Success;
  };
  try {
    const wantsHelp = args[0] === 'help';
    const found = findCommand(root, wantsHelp ? args.slice(1) : args);
    path = found.path;
    if (wantsHelp) return help();
    const flags = new Flags(flagsOf(path));
    const { positional, dashAt } = flags.parse(found.args);
    const run = await path.at(-1)?.load?.();
    if (run === undefined) return help();
    await run({ args: positional, dashAt, flags });
    return ExitCode.Success;
  } catch (error) {
    if (error instanceof HelpRequested) return help();
    if (error instanceof ExitError) {
      onRefused?.(error.message);
      stderr.write(`Error: ${error.message}\n`);
      return error.code;
    }
    if (!(error instanceof FlagError || error instanceof UnknownCommandError)) throw error;
    onRefused?.(error.message);
    const names = path.map((command) => command.name).join(' ');
    stderr.write(`Error: ${error.message}\nRun '${names} --help' for usage.\n`);
    return ExitCode.Error;
  }
}
