/** help: what a command does and takes. */
import { API_LEVEL, API_VERSION } from '@quorate/base';
import { type Command, findCommand, type Invocation, UnknownCommandError } from '../../cli/command.ts';
import { flagLines, helpText } from '../../cli/help.ts';
import { stderr, stdout } from '../../cli/output.ts';
import { etcdctl } from '../command-tree.ts';

export function help({ args }: Invocation): void {
  printHelp(topic(args));
}

export function options(): void {
  stdout.write(`Global flags, accepted by every command:\n\n${flagLines(etcdctl.sharedFlags ?? [])}\n`);
}

/** Help for the last command of the path. */
export function printHelp(path: readonly Command[]): void {
  stdout.write(helpText(path, { tool: API_LEVEL, api: API_VERSION }));
}

/** The path to the command that the words name. For an unknown command, prints a message and returns the root. */
function topic(words: readonly string[]): readonly Command[] {
  try {
    return findCommand(etcdctl, words).path;
  } catch (error) {
    if (!(error instanceof UnknownCommandError)) throw error;
    stderr.write(`Unknown help topic [${words.map((word) => `\`${word}\``).join(' ')}]\n`);
    return [etcdctl];
  }
}
