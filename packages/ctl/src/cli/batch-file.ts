/** Runs a user's command that is a batch file on Windows, as `npm` is. Only cmd.exe can run one, and it has quoting rules of its own. */
import { spawn, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { spawn as spawnInCmd, spawnSync as spawnInCmdSync } from 'cross-spawn';
import { ExitCode, ExitError } from './exit.ts';

interface Spawnable {
  readonly file: string;
  readonly args: readonly string[];
  readonly spawn: typeof spawn;
  readonly spawnSync: typeof spawnSync;
}

const BATCH_FILE = /\.(bat|cmd)$/i;
const PROGRAM = /\.(com|exe|bat|cmd)$/i;

/** The library searches the working directory first, but a batch file there must not shadow a command on PATH. Go does not run it either. */
function findCommand(file: string): string | undefined {
  const { PATH = '', PATHEXT = '.COM;.EXE;.BAT;.CMD' } = process.env;
  const directories = basename(file) === file ? PATH.replaceAll('"', '').split(';').filter(Boolean) : [];
  return [...directories, '.']
    .flatMap((directory) => ['', ...PATHEXT.split(';')].map((suffix) => resolve(directory, file + suffix)))
    .find((path) => PROGRAM.test(path) && existsSync(path));
}

function refusal(file: string, text: string, what: string): ExitError {
  const reason = `cmd.exe would interpret ${what}`;
  return new ExitError(
    ExitCode.Error,
    `cannot pass ${JSON.stringify(text)} to the batch file ${file}: ${reason}`,
  );
}

/** What to spawn so that a command receives its arguments as text. @throws ExitError if that is impossible */
export function spawnable([file = '', ...args]: readonly string[]): Spawnable {
  const found = process.platform === 'win32' ? findCommand(file) : undefined;
  // The library would also run scripts, and leave documents to cmd.exe. They stay errors, as in Go.
  if (found === undefined || !BATCH_FILE.test(found)) return { file, args, spawn, spawnSync };
  // A line break has no escape. The library's escape of % lasts for one expansion, and `call` or Wine's cmd.exe makes a second.
  const unsafe = [found, ...args].find((word) => /[%\r\n]/.test(word));
  if (unsafe !== undefined) throw refusal(file, unsafe, 'a % or a line break');
  // A batch file may parse its own path again, which removes a ^. The library refuses such a path with a TypeError.
  if (found.includes('^')) throw refusal(file, found, 'a ^');
  return { file: found, args, spawn: spawnInCmd, spawnSync: spawnInCmdSync };
}
