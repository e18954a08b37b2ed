// The preStop hook's checks on the member in its own container, and the termination of a hung member.
import { Resolver } from 'node:dns/promises';
import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { isUnknownHost } from './observe.ts';

const DNS_TIMEOUT_MS = 2_000;
const SHUTDOWN_WAIT_MS = 15_000;

const textOf = (path: string): Promise<string> => readFile(path, 'utf8').catch(() => '');

/**
 * Whether DNS states that a pod's name does not exist. The system's resolver also sends a name that ends in `.svc` upstream, and
 * reports only a temporary failure if upstream does not respond, so the cluster's DNS is asked for the full name first.
 */
export async function hasLostName(host: string): Promise<boolean> {
  const zone = /^search\b.*?\ssvc\.(\S+)/m.exec(await textOf('/etc/resolv.conf'))?.[1];
  if (zone !== undefined && host.endsWith('.svc')) {
    try {
      await new Resolver({ timeout: DNS_TIMEOUT_MS, tries: 1 }).resolve4(`${host}.${zone}`);
      return false;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOTFOUND') return true;
    }
  }
  return isUnknownHost(host);
}

/**
 * Terminates a hung member. Otherwise the kubelet would send SIGTERM after the hook and wait for the whole grace period. Process
 * 1 is signaled only if it is that member. The hook dies when process 1 exits.
 */
export async function endHungMember(name: string, log: (line: string) => void): Promise<void> {
  const [command, ...args] = (await textOf('/proc/1/cmdline')).split(/[\0 ]/);
  if (command !== 'etcd' || !args.includes(`--name=${name}`)) return;
  log(`${name} fails /livez; sending SIGTERM, and SIGABRT after ${SHUTDOWN_WAIT_MS / 1000} s`);
  process.kill(1, 'SIGCONT');
  process.kill(1, 'SIGTERM');
  await sleep(SHUTDOWN_WAIT_MS);
  // Use SIGABRT, for which a member has a native handler. The kernel drops a SIGKILL sent to process 1 from its own container.
  process.kill(1, 'SIGABRT');
}
