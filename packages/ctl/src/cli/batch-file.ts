/** Runs a user's command that is a batch file on Windows, as `npm` is. Only cmd.exe can run one, and it has quoting rules of its own. */
/// <reference path="./cross-spawn.d.ts" />
import { basename, dirname } from 'node:path';
import { _parse as parse } from 'cross-spawn';
import { ExitCode, ExitError } from './exit.ts';

interface Spawnable {
  readonly file: string;
  readonly args: readonly string[];
  readonly options?: { readonly windowsVerbatimArguments?: boolean };
}

const BATCH_FILE = /\.(bat|cmd)$/i;
const PROGRAM = /\.(com|exe|bat|cmd)$/i;

const locate = (file: string): string => parse(file, []).file ?? '';

/** The library searches the working directory first, but a batch file there must not shadow a command on PATH. Go does not run it either. */
function findCommand(file: string): string {
  const found = locate(file);
  if (!BATCH_FILE.test(found) || basename(file) !== file || dirname(found) !== process.cwd()) return found;
  for (const directory of process.env['PATH']?.split(';').filter(Boolean) ?? []) {
    const onPath = locate(`${directory}\\${file}`);
    if (PROGRAM.test(onPath)) return onPath;
  }
  return found;
}

/** What to spawn so that a command receives its arguments as text. @throws ExitError if that is impossible */
export function spawnable([file = '', ...args]: readonly string[]): Spawnable {
  const found = process.platform === 'win32' ? findCommand(file) : '';
  // The library would also leave unknown names and documents to cmd.exe. They stay errors, as in Go.
  if (!BATCH_FILE.test(found)) return { file, args };
  // A line break has no escape. The library's escape of % lasts for one expansion, and `call` or Wine's cmd.exe makes a second.
  const unsafe = [found, ...args].find((word) => /[%\r\n]/.test(word));
  if (unsafe !== undefined) {
    const reason = 'cmd.exe would interpret a % or a line break';
    throw new ExitError(
      ExitCode.Error,
      `cannot pass ${JSON.stringify(unsafe)} to the batch file ${file}: ${reason}`,
    );
  }
  const parsed = parse(found, args);
  return { file: parsed.command, args: parsed.args, options: parsed.options };
}
