/** Asking before a command changes data. */
import { isatty } from 'node:tty';
import { ExitCode, ExitError } from './exit.ts';
import { stderr } from './output.ts';
import { readWord } from './stdin.ts';

/** Asks for confirmation. @throws ExitError if the user declines or standard input is not a terminal */
export function confirm(question: string): void {
  if (!isatty(0))
    throw new ExitError(ExitCode.Error, 'nothing was changed; pass --yes to proceed without a terminal');
  stderr.write(`${question} [y/N] `);
  if (!/^y(es)?$/i.test(readWord())) throw new ExitError(ExitCode.Error, 'nothing was changed');
}
