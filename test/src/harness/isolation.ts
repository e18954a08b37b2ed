// Runs a command with a private loopback network, so that it can use fixed ports, and a private process tree, so
// that whatever it starts dies with it.
import { spawnSync } from 'node:child_process';

export interface IsolationOptions {
  /** IPv4 addresses to assign to the private loopback interface. */
  readonly localAddresses?: readonly string[] | undefined;
}

/** The file and arguments that run a command in isolation. */
export function isolated(
  file: string,
  args: readonly string[],
  { localAddresses = [] }: IsolationOptions = {},
): [file: string, args: string[]] {
  const user = process.getuid?.() === 0 ? [] : ['--map-root-user'];
  const namespaces = [...user, '--net', '--pid', '--mount-proc', '--kill-child'];
  const setUp = ['ip link set lo up', ...localAddresses.map((one) => `ip address add ${one}/32 dev lo`)];
  // The shell stays as pid 1, for which signals behave differently.
  return ['unshare', [...namespaces, 'sh', '-c', `${setUp.join(' && ')} && "$@"; exit`, '-', file, ...args]];
}

/** Why `isolated` cannot be used here, or false. */
export const noIsolation: string | false =
  spawnSync(...isolated('true', [])).status === 0 ? false : 'needs Linux namespaces, unshare and ip';
