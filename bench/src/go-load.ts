// Runs the load generator in bench/loadgen, which uses etcd's official Go client.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { tlsFiles } from './certificates.ts';
import { buildGo } from './programs.ts';
import { findLeader, type RunningCluster } from './servers.ts';

export interface Job {
  readonly operation: 'put' | 'txn' | 'get' | 'list' | 'keepalive' | 'watch';
  readonly connections: number;
  /** Requests in flight over all connections. */
  readonly clients: number;
  readonly valueBytes?: number;
  readonly keys?: number;
  /** Connections go to the members in turn, starting with this one. Default: a follower. */
  readonly first?: 'leader' | 'follower';
}

/** CPU times are per request; the server's is the sum over all members. */
export type JobResult = Readonly<
  Record<'perSecond' | 'p50Ms' | 'p99Ms' | 'serverCpuUs' | 'generatorCpuUs', number>
>;

export async function goLoad(
  cluster: RunningCluster,
  job: Job,
  length: { readonly seconds: number } | { readonly requests: number },
): Promise<JobResult> {
  const leader = await findLeader(cluster);
  const members = [...cluster.members.filter((member) => member !== leader), leader];
  if (job.first === 'leader') members.reverse();
  const endpoints = members.map(({ url }) => url);
  const serverPids = members.map((member) => member.pid());
  const argument = JSON.stringify({ ...job, ...length, endpoints, serverPids, tls: tlsFiles });
  const { stdout } = await promisify(execFile)(buildGo('bench/loadgen', 'loadgen') as string, [argument]);
  return JSON.parse(stdout) as JobResult;
}
