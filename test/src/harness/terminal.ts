// Runs a command on a pseudo-terminal, through util-linux's `script`.
import { spawnSync } from 'node:child_process';

/** Why `onTerminal` cannot be used here, or false. */
export const noTerminal: string | false = String(spawnSync('script', ['--version']).stdout).includes(
  'util-linux',
)
  ? false
  : "util-linux's script is not installed";

/** The arguments for `script` that run the command. A command killed by signal N gives exit code 128 + N. */
export function onTerminal(command: readonly string[]): string[] {
  const quoted = command.map((word) => `'${word.replaceAll("'", "'\\''")}'`);
  return ['-qec', `exec ${quoted.join(' ')}`, '/dev/null'];
}
