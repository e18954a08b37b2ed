/** Makes child processes ignore SIGHUP when etcdctl runs under nohup. Node.js would restore the default handling in them. */
import { spawnSync } from 'node:child_process';

/** Wraps a command so that it ignores SIGHUP if etcdctl does. */
export function deafToHangups(command: readonly string[]): readonly string[] {
  if (process.listenerCount('SIGHUP') === 0) return command;
  // Leave the command unwrapped if there is no controlling terminal, and thus no hangup. Also do so if the command does not
  // exist, so that spawn reports the error instead of the shell.
  const probe = 'true </dev/tty && test -x "$(command -v "$0")"';
  if (spawnSync('sh', ['-c', probe, ...command], { stdio: 'ignore' }).status !== 0) return command;
  return ['sh', '-c', `trap '' HUP; exec "$0" "$@"`, ...command];
}
