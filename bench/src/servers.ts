// Sets up the members under measurement, which the tests' harness runs, and reads their CPU time and memory.
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { initialCluster, TestMember } from '../../test/dist/harness/member.js';
import { mutualTlsFlags, tlsPem } from './certificates.ts';
import { LoopVolume } from './loop-volume.ts';
import { buildGo, type Contender, memberNode, programOf } from './programs.ts';

export interface Setup {
  readonly flags?: readonly string[];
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
  /** Members listen on every address, and reach each other at this one. Only for a network namespace of their own. */
  readonly farHost?: string;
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
  restart(whileStopped?: () => Promise<void>): Promise<number>;
  /** Stops the process and removes the data. */
  dispose(): Promise<void>;
}

export interface RunningCluster {
  readonly members: readonly RunningServer[];
  dispose(): Promise<unknown>;
}

const CLOCK_TICKS_PER_SECOND = 100;
const START_TIMEOUT_MS = 1_800_000;
const KINDS = { quorate: 'ours', 'go-etcd': 'newer-go', 'go-etcd-v2': 'go' } as const;

const { BENCH_NODE_FLAGS } = process.env;
const STALL_PROBE = ['--import', new URL('./probes/stall-probe.js', import.meta.url).href];
const diagnosticFlags = [
  ...(BENCH_NODE_FLAGS?.match(/\S+/g) ?? []),
  ...('BENCH_STALLS' in process.env ? STALL_PROBE : []),
];

/** User and system time of all threads. */
export function cpuSecondsOf(pid: number | undefined, of: 'itself' | 'ended children' = 'itself'): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? [];
  const [user, system] = fields.slice(of === 'itself' ? 11 : 13);
  return (Number(user) + Number(system)) / CLOCK_TICKS_PER_SECOND;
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

function memberAt(contender: Contender, port: number, dataDir: string, setup: Setup): TestMember {
  const member = new TestMember(`m${port}`, KINDS[contender], port, port + 1, join(dataDir, 'data'));
  if (setup.ownPeerHosts === true) member.peerHost = peerHostOf(port);
  member.peerHost = setup.farHost ?? member.peerHost;
  member.clientScheme = setup.mutualTls === true ? 'https' : 'http';
  member.peerScheme = member.clientScheme;
  return member;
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
  const member = memberAt(contender, port, dataDir, setup);
  const node = [memberNode, ...diagnosticFlags, ...(setup.nodeFlags ?? [])];
  const [command = '', ...args] = [
    ...(setup.syncDelayMs === undefined ? [] : slowDiskCommand(`${setup.syncDelayMs}ms`)),
    ...(setup.hangsSyncs === true ? slowDiskCommand(syncGate) : []),
    ...(contender === 'quorate' ? node : []),
    programOf(contender),
  ];
  member.program = [command, ...args];
  const flags = [
    ...initialCluster(ports.map((at) => memberAt(contender, at, dataDir, setup))),
    '--log-level=error',
    `--quota-backend-bytes=${8 * 2 ** 30}`,
    ...(setup.mutualTls === true ? mutualTlsFlags : []),
    ...(setup.ownPeerHosts === true ? ['--feature-gates=SetMemberLocalAddr=true'] : []),
    ...(setup.farHost === undefined
      ? []
      : [`--listen-client-urls=http://0.0.0.0:${port}`, `--listen-peer-urls=http://0.0.0.0:${port + 1}`]),
    ...(contender === 'quorate' ? ['--enable-v2', '--logger=zap'] : []),
    ...(setup.flags ?? []),
  ];
  const isReady = async (): Promise<boolean> =>
    (await canConnect(port)) && (await page(member.clientURL + (setup.readyPath ?? '/health'))) !== undefined;
  const launch = async (): Promise<number> => {
    const startMs = performance.now();
    // Node.js would spend longer on reading extra certificates than on starting the member.
    member.start(flags, {
      env: { NODE_EXTRA_CA_CERTS: undefined, BENCH_PROBE_FILE: join(dataDir, 'probe') },
    });
    const { child } = member;
    void child.exited.then(
      (log) => child.wasSignaled || console.error(`${contender} exited:\n${log.slice(-4000)}`),
    );
    await child.waitFor(`${contender} to start`, isReady, START_TIMEOUT_MS);
    return (performance.now() - startMs) / 1000;
  };
  const cleanUp = (): void => {
    process.off('exit', cleanUp);
    member.signal('SIGKILL');
    volume?.unmount();
    rmSync(dataDir, { recursive: true, force: true, maxRetries: 3 });
  };

  // The newest member stops first, because it may write into an earlier one's directory.
  process.prependListener('exit', cleanUp);
  await launch();
  return {
    contender,
    port,
    url: member.clientURL,
    dataDir,
    peerHost: member.peerHost,
    syncGate,
    volume,
    pid: () => member.pid,
    rssMb: (field = 'VmRSS') =>
      Number(readFileSync(`/proc/${member.pid}/status`, 'utf8').match(`${field}:\\s+(\\d+)`)?.[1]) / 1024,
    cpuSeconds: () => cpuSecondsOf(member.pid),
    kill: () => member.end('SIGKILL'),
    signal: (name) => member.signal(name),
    restart: (whileStopped) => member.end('SIGTERM').then(whileStopped).then(launch),
    // Node.js writes a profile only on a graceful exit.
    dispose: () => member.end(BENCH_NODE_FLAGS === undefined ? 'SIGKILL' : 'SIGTERM').then(cleanUp),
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
