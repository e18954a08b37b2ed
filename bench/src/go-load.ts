// Runs the load generator in bench/loadgen, which uses etcd's official Go client.
import { execFile, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { tlsFiles } from './certificates.ts';
import { buildGo } from './programs.ts';
import { findLeader, type RunningCluster, type RunningServer } from './servers.ts';

export interface Job {
  readonly operation: 'put' | 'txn' | 'get' | 'list' | 'keepalive' | 'watch';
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
  const child = spawn(...(await command(cluster, { ...job, phased: true }, members)), {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  return {
    take: async () => {
      child.stdin.write('\n');
      const { done, value } = await lines.next();
      if (done === true) throw new Error('the load generator has exited');
      return JSON.parse(value) as Latencies;
    },
    stop: () => child.stdin.end(),
  };
}
