// A host of an outage: a network namespace, a volume on a read-only mount point, and a supervisor with a liveness probe.
// It must be made in private network and mount namespaces, after `createNetwork`.
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync } from 'node:fs';
import { sleep } from '../../harness/cluster.ts';
import { type MemberKind, TestMember } from '../../harness/member.ts';

/** Holds everything, and disappears with the namespace. */
export const ROOT = '/run/outage';
const PROBE_PORT = 2390;
const PROBE_INTERVAL_MS = 1000;
const PROBE_FAILURES = 3;
const RESTART_MS = 3000;

const sh = (script: string): void => void execFileSync('sh', ['-ec', script]);

export function createNetwork(): void {
  sh(`mount -t tmpfs tmpfs /run; mkdir ${ROOT}
    ip link add name lan type bridge; ip address add 10.0.0.100/24 dev lan; ip link set lan up`);
}

export class Host {
  readonly member: TestMember;
  readonly mountPoint: string;
  /** The prefix of a command that runs on this host. */
  readonly enter: readonly [string, ...string[]];
  /** The directory that is mounted, or that will be. */
  volume = mkdtempSync(`${ROOT}/volume-`);
  /** Whether a start mounts the volume. */
  isAttachable = true;
  exitedAtMs = Number.NEGATIVE_INFINITY;
  #isMounted = false;
  #supervision: AbortController | undefined;

  constructor(index: number, kind: MemberKind, program: readonly string[]) {
    const [name, address] = [`m${index}`, `10.0.0.${index + 1}`];
    this.mountPoint = `${ROOT}/${name}`;
    this.enter = ['nsenter', `--net=/run/netns/${name}`];
    this.member = new TestMember(name, kind, 2379, 2380, `${this.mountPoint}/data`);
    this.member.clientHost = this.member.peerHost = address;
    this.member.program = [...this.enter, ...program];
    mkdirSync(this.mountPoint);
    sh(`mount -t tmpfs -o ro tmpfs ${this.mountPoint}
      ip netns add ${name}; ip link add name ${name} type veth peer name eth0 netns ${name}; ip link set ${name} master lan up
      ip -n ${name} link set lo up; ip -n ${name} link set eth0 up; ip -n ${name} address add ${address}/24 dev eth0`);
  }

  mount(): void {
    if (this.#isMounted || !this.isAttachable) return;
    sh(`mount --bind ${this.volume} ${this.mountPoint}`);
    this.#isMounted = true;
  }

  unmount(): void {
    if (this.#isMounted) sh(`umount --lazy ${this.mountPoint}`);
    this.#isMounted = false;
  }

  /** Sends its packets for these hosts to a hardware address that nobody has. */
  dropPacketsTo(hosts: readonly Host[]): void {
    const neighbour = `ip -n ${this.member.name} neighbour`;
    sh(`${neighbour} flush dev eth0 nud permanent`);
    for (const { member } of hosts)
      sh(`${neighbour} replace ${member.peerHost} dev eth0 lladdr 02:00:00:00:00:01 nud permanent`);
  }

  /** Restarts the member until `stop`, whenever it exits or fails its probe. */
  async supervise(flags: () => readonly string[]): Promise<void> {
    const { member } = this;
    this.#supervision = new AbortController();
    const { signal } = this.#supervision;
    const url = `http://${member.peerHost}:${PROBE_PORT}`;
    member.log = '';
    while (!signal.aborted) {
      this.mount();
      member.start([...flags(), `--listen-metrics-urls=${url}`]);
      const { child } = member;
      for (let failures = 0; child.running && failures < PROBE_FAILURES; await sleep(PROBE_INTERVAL_MS))
        failures = (await failsProbe(`${url}/livez`)) ? failures + 1 : 0;
      await child.end('SIGKILL');
      if (!signal.aborted) this.exitedAtMs = performance.now();
      await sleep(RESTART_MS);
    }
  }

  stop(): Promise<void> {
    this.#supervision?.abort();
    return this.member.end('SIGKILL');
  }
}

/** Silence is no failure, because a start can be slow on a busy machine. Go etcd 3.4 responds with 404. */
async function failsProbe(url: string): Promise<boolean> {
  const response = await fetch(url, { signal: AbortSignal.timeout(5000) }).catch(() => undefined);
  await response?.body?.cancel();
  return response !== undefined && response.status >= 500;
}
