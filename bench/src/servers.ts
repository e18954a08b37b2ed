// Starts the members under measurement, each a process on loopback.
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { mutualTlsFlags, tlsPem } from './certificates.ts';
import { LoopVolume } from './loop-volume.ts';
import { buildGo, type Contender, memberNode, programOf } from './programs.ts';

export interface Setup {
  readonly flags?: readonly string[];
  /** The Node.js that runs Quorate, if not `memberNode`. */
  readonly node?: string;
  /** Flags of Node.js, for Quorate. */
  readonly nodeFlags?: readonly string[];
  /** On the client and the peer ports. */
  readonly mutualTls?: boolean;
  /** Delays every sync by this long. */
  readonly syncDelayMs?: number;
  /** Syncs hang while the file `syncGate` exists. */
  readonly hangsSyncs?: boolean;
  /** Each member's data is on a file system of its own. */
  readonly ownVolumes?: boolean;
  /** Each member talks to its peers from `peerHostOf` its port, which must be a local address. */
  readonly ownPeerHosts?: boolean;
  /** The member has started when this path responds. Default: `/health`. */
  readonly readyPath?: string;
}

export interface RunningServer {
  readonly contender: Contender;
  /** The client port. The peer port is the next one. */
  readonly port: number;
  readonly url: string;
  readonly dataDir: string;
  readonly peerHost: string;
  readonly syncGate: string;
  readonly volume: LoopVolume | undefined;
  pid(): number;
  /** Resident memory in MiB. `RssAnon` excludes mapped files, and `VmHWM` is the peak. */
  rssMb(field?: 'VmRSS' | 'RssAnon' | 'VmHWM'): number;
  cpuSeconds(): number;
  /** Sends SIGKILL and waits. The data stays. */
  kill(): Promise<void>;
  signal(name: NodeJS.Signals): void;
  /** Stops with SIGTERM and starts on the same data. Returns the seconds from the start until it is healthy. */
  restart(): Promise<number>;
  /** Stops the process and removes the data. */
  dispose(): Promise<void>;
}

export interface RunningCluster {
  readonly members: readonly RunningServer[];
  dispose(): Promise<unknown>;
}

const CLOCK_TICKS_PER_SECOND = 100;
const START_TIMEOUT_MS = 1_800_000;
const POLL_MS = 10;
const LOG_TAIL_CHARACTERS = 4000;

/** Node.js would spend longer on reading extra certificates than on starting the member. */
const { NODE_EXTRA_CA_CERTS: _, BENCH_NODE_FLAGS, ...environment } = process.env;
const STALL_PROBE = ['--import', new URL('./probes/stall-probe.js', import.meta.url).href];
const diagnosticFlags = [
  ...(BENCH_NODE_FLAGS?.match(/\S+/g) ?? []),
  ...('BENCH_STALLS' in environment ? STALL_PROBE : []),
];

/** User and system time of all threads. */
export function cpuSecondsOf(pid: number | undefined): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? [];
  return (Number(fields[11]) + Number(fields[12])) / CLOCK_TICKS_PER_SECOND;
}

export function canConnect(port: number): Promise<boolean> {
  const socket = connect(port, '127.0.0.1');
  return once(socket, 'connect')
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy());
}

/** The body of a successful GET, or undefined. */
function page(url: string): Promise<string | undefined> {
  return new Promise((resolve) => {
    (url.startsWith('https') ? https : http)
      .get(url, { ...tlsPem, agent: false }, (response) =>
        resolve(text(response).then((body) => (response.statusCode === 200 ? body : undefined))),
      )
      .on('error', () => resolve(undefined));
  });
}

export async function findLeader({ members }: Pick<RunningCluster, 'members'>): Promise<RunningServer> {
  for (const member of members) {
    if ((await page(`${member.url}/metrics`))?.includes('\netcd_server_is_leader 1')) return member;
  }
  throw new Error('the cluster has no leader');
}

/** Go etcd does not dial from a loopback address. */
export function peerHostOf(port: number): string {
  return `10.9.${port >> 8}.${port & 0xff}`;
}

function memberFlags(port: number, ports: readonly number[], scheme: string, setup: Setup): string[] {
  const url = (at: number): string => `${scheme}://127.0.0.1:${at}`;
  const peerUrl = (at: number): string =>
    setup.ownPeerHosts === true ? `${scheme}://${peerHostOf(at)}:${at + 1}` : url(at + 1);
  return [
    `--name=m${port}`,
    `--listen-client-urls=${url(port)}`,
    `--advertise-client-urls=${url(port)}`,
    `--listen-peer-urls=${peerUrl(port)}`,
    `--initial-advertise-peer-urls=${peerUrl(port)}`,
    `--initial-cluster=${ports.map((at) => `m${at}=${peerUrl(at)}`).join()}`,
    '--log-level=error',
    `--quota-backend-bytes=${8 * 2 ** 30}`,
    ...(scheme === 'https' ? mutualTlsFlags : []),
    ...(setup.ownPeerHosts === true ? ['--feature-gates=SetMemberLocalAddr=true'] : []),
  ];
}

function slowDiskCommand(delayOrGate: string): string[] {
  return [buildGo('bench/loadgen/slowdisk', 'slowdisk') as string, delayOrGate];
}

/** Starts a member of the cluster whose client ports are `ports`, and waits until it is healthy. */
export async function startServer(
  contender: Contender,
  port: number,
  setup: Setup = {},
  ports: readonly number[] = [port],
): Promise<RunningServer> {
  if (await canConnect(port)) throw new Error(`port ${port} is in use; set BENCH_PORT to a free range`);
  const dataDir = mkdtempSync(join(tmpdir(), `bench-${contender}-`));
  const syncGate = join(dataDir, 'sync-gate');
  const volume = setup.ownVolumes === true ? new LoopVolume(join(dataDir, 'data')) : undefined;
  const scheme = setup.mutualTls === true ? 'https' : 'http';
  const url = `${scheme}://127.0.0.1:${port}`;
  const node = [setup.node ?? memberNode, ...diagnosticFlags, ...(setup.nodeFlags ?? [])];
  const [command = '', ...args] = [
    ...(setup.syncDelayMs === undefined ? [] : slowDiskCommand(`${setup.syncDelayMs}ms`)),
    ...(setup.hangsSyncs === true ? slowDiskCommand(syncGate) : []),
    ...(contender === 'quorate' ? node : []),
    programOf(contender),
    `--data-dir=${join(dataDir, 'data')}`,
    ...memberFlags(port, ports, scheme, setup),
    ...(contender === 'go-etcd' ? [] : ['--enable-v2', '--logger=zap']),
    ...(setup.flags ?? []),
  ];
  let child: ChildProcess;
  const hasExited = (): boolean => child.exitCode !== null || child.signalCode !== null;

  const launch = async (): Promise<number> => {
    const startMs = performance.now();
    let log = '';
    child = spawn(command, args, {
      stdio: ['ignore', 'ignore', 'pipe'],
      env: { ...environment, BENCH_PROBE_FILE: join(dataDir, 'probe') },
    });
    child.stderr?.on('data', (chunk: Buffer) => {
      log = (log + chunk).slice(-LOG_TAIL_CHARACTERS);
    });
    child.once('exit', () => child.killed || console.error(`${contender} exited:\n${log}`));
    while (!(await canConnect(port)) || (await page(url + (setup.readyPath ?? '/health'))) === undefined) {
      if (hasExited() || performance.now() - startMs > START_TIMEOUT_MS)
        throw new Error(`${contender} did not start`);
      await sleep(POLL_MS);
    }
    return (performance.now() - startMs) / 1000;
  };
  const stop = async (signal: NodeJS.Signals): Promise<void> => {
    if (!hasExited() && child.kill(signal)) await once(child, 'exit');
  };
  const cleanUp = (): void => {
    process.off('exit', cleanUp);
    child.kill('SIGKILL');
    volume?.unmount();
    rmSync(dataDir, { recursive: true, force: true, maxRetries: 3 });
  };

  process.on('exit', cleanUp);
  await launch();
  return {
    contender,
    port,
    url,
    dataDir,
    peerHost: setup.ownPeerHosts === true ? peerHostOf(port) : '127.0.0.1',
    syncGate,
    volume,
    pid: () => child.pid as number,
    rssMb: (field = 'VmRSS') =>
      Number(readFileSync(`/proc/${child.pid}/status`, 'utf8').match(`${field}:\\s+(\\d+)`)?.[1]) / 1024,
    cpuSeconds: () => cpuSecondsOf(child.pid),
    kill: () => stop('SIGKILL'),
    signal: (name) => child.kill(name),
    restart: () => stop('SIGTERM').then(launch),
    // Node.js writes a profile only on a graceful exit.
    dispose: () => stop(BENCH_NODE_FLAGS === undefined ? 'SIGKILL' : 'SIGTERM').then(cleanUp),
  };
}

/** Starts three members on the six ports from `port`. */
export async function startCluster(
  contender: Contender,
  port: number,
  setup: Setup,
): Promise<RunningCluster> {
  const ports = [port, port + 2, port + 4];
  const members = await Promise.all(ports.map((at) => startServer(contender, at, setup, ports)));
  return { members, dispose: () => Promise.all(members.map((member) => member.dispose())) };
}
