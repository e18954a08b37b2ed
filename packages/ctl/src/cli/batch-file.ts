/** Runs a user's command that is a batch file on Windows, as `npm` is. Only cmd.exe can run one, and it has quoting rules of its own. */
/// <reference path="./cross-spawn.d.ts" />
import { _parse as parse } from 'cross-spawn';
import { ExitCode, ExitError } from './exit.ts';

interface Spawnable {
  readonly file: string;
  readonly args: readonly string[];
  readonly options?: { readonly windowsVerbatimArguments?: boolean };
}

/** What to spawn so that a command receives its arguments as text. @throws ExitError if that is impossible */
export function spawnable([file = '', ...args]: readonly string[]): Spawnable {
  const found = process.platform === 'win32' ? (parse(file, []).file ?? '') : '';
  // The library would also leave unknown names and documents to cmd.exe. They stay errors, as in Go.
  if (!/\.(bat|cmd)$/i.test(found)) return { file, args };
  // A line break has no escape. The library's escape of % lasts for one expansion, and `call` or Wine's cmd.exe makes a second.
  const unsafe = [found, ...args].find((word) => /[%\r\n]/.test(word));
  if (unsafe !== undefined) {
    const reason = 'cmd.exe would interpret a % or a line break';
    throw new ExitError(
      ExitCode.Error,
      `cannot pass ${JSON.stringify(unsafe)} to the batch file ${file}: ${reason}`,
    );
  }
  const parsed = parse(file, args);
  return { file: parsed.command, args: parsed.args, options: parsed.options };
}
