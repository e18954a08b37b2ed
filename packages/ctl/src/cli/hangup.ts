/** Hangups (SIGHUP) under nohup: the command ignores them, but Node.js resets that in every child process. */
import { spawnSync } from 'node:child_process';

/** The command line that makes a command ignore hangups if etcdctl does. */
export function deafToHangups(command: readonly string[]): readonly string[] {
  if (process.listenerCount('SIGHUP') === 0) return command;
  // Without a controlling terminal there are no hangups, and a missing command must fail in spawn, not in the shell.
  const probe = 'true </dev/tty && test -x "$(command -v "$0")"';
  if (spawnSync('sh', ['-c', probe, ...command], { stdio: 'ignore' }).status !== 0) return command;
  return ['sh', '-c', `trap '' HUP; exec "$0" "$@"`, ...command];
}
