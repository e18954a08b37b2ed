// Runs the load generator in bench/loadgen, which uses etcd's official Go client.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { tlsFiles } from './certificates.ts';
import { type Dialogue, startDialogue } from './dialogue.ts';
import { buildGo } from './programs.ts';
import { findLeader, type RunningCluster, type RunningServer } from './servers.ts';

export interface Job {
  readonly operation:
    | 'put'
    | 'txn'
    | 'get'
    | 'list'
    | 'keepalive'
    | 'lock'
    | 'watch'
    | 'kube'
    | 'mix'
    | 'crowd';
  readonly connections: number;
  /** Requests in flight over all connections. */
  readonly clients: number;
  readonly valueBytes?: number;
  readonly keys?: number;
  readonly watchers?: number;
  /** Requests start at this rate per second instead of after a response, and are timed from their scheduled start. */
  readonly rate?: number;
  /** Connections go to the members in turn, starting with this one. Default: a follower. */
  readonly first?: 'leader' | 'follower';
}

export type Latencies = Readonly<Record<'p50Ms' | 'p99Ms' | 'p999Ms' | 'maxMs', number>>;

/** CPU times are per request; the server's is the sum over all members. */
export type JobResult = Latencies &
  Readonly<Record<'perSecond' | 'serverCpuUs' | 'generatorCpuUs' | 'leaderThreadUs', number>>;

/** `members` are the ones that get connections. */
async function command(
  cluster: Pick<RunningCluster, 'members'>,
  job: Job & { readonly phased?: boolean },
  members: readonly RunningServer[],
): Promise<[string, string[]]> {
  const leader = await findLeader(cluster);
  const ordered = members.toSorted((a, b) => Number(a === leader) - Number(b === leader));
  if (job.first === 'leader') ordered.reverse();
  const argument = JSON.stringify({
    ...job,
    endpoints: ordered.map(({ url }) => url),
    serverPids: cluster.members.map((member) => member.pid()),
    leaderPid: leader.pid(),
    tls: tlsFiles,
  });
  return [buildGo('bench/loadgen', 'loadgen') as string, [argument]];
}

export async function goLoad(
  cluster: RunningCluster,
  job: Job,
  length: { readonly seconds: number } | { readonly requests: number },
  members = cluster.members,
): Promise<JobResult> {
  const { stdout } = await promisify(execFile)(...(await command(cluster, { ...job, ...length }, members)));
  return JSON.parse(stdout) as JobResult;
}

export interface Mix {
  /** Gets and puts per second. */
  readonly rate: number;
  readonly readShare: number;
  /** Additional clients that put without a pause. */
  readonly clients: number;
}

/** Runs a mix through all members, beside a watch and keepalives. */
export async function mixedLoad(
  members: readonly RunningServer[],
  mix: Mix,
  seconds: number,
): Promise<Record<'get' | 'put' | 'watch' | 'keepalive', Latencies>> {
  const job = { ...mix, operation: 'mix', connections: 3, keys: 100, valueBytes: 256, seconds } as const;
  const { stdout } = await promisify(execFile)(...(await command({ members }, job, members)));
  return JSON.parse(stdout);
}

/** Connects clients that each watch one key. `ask` moves those of the first follower to the other members. */
export async function startCrowd(cluster: RunningCluster, job: Omit<Job, 'operation'>): Promise<Dialogue> {
  const crowd = startDialogue(...(await command(cluster, { ...job, operation: 'crowd' }, cluster.members)));
  await crowd.read();
  return crowd;
}

export interface BackgroundLoad {
  /** The latencies since the previous call. */
  take(): Promise<Latencies>;
  stop(): void;
}

/** Runs a job with a `rate` until it is stopped. */
export async function backgroundLoad(
  cluster: Pick<RunningCluster, 'members'>,
  job: Job,
  members = cluster.members,
): Promise<BackgroundLoad> {
  const { ask, stop } = startDialogue(...(await command(cluster, { ...job, phased: true }, members)));
  return { take: () => ask(), stop: () => void stop() };
}

export interface KubeLoad {
  run(perSecond: number, seconds: number): Promise<JobResult & { readonly watchP99Ms: number }>;
  stop(): Promise<unknown>;
}

/** Acts as the kube-apiserver of a cluster with this many nodes. The first run also creates their objects. */
export async function kubeLoad(cluster: Pick<RunningCluster, 'members'>, nodes: number): Promise<KubeLoad> {
  const job = { operation: 'kube', nodes, connections: 3, clients: 1, phased: true } as const;
  const { ask, stop } = startDialogue(...(await command(cluster, job, cluster.members)));
  return { run: (perSecond, seconds) => ask(`${perSecond} ${seconds}`), stop };
}
