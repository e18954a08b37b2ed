// The headline: three members, mutual TLS and the official Go client.

import { isSelected } from '../../../test/dist/harness/settings.js';
import { goLoad, type Job } from '../go-load.ts';
import { findLeader, type RunningCluster } from '../servers.ts';
import type { ClusterWorkload, Figure } from '../workload.ts';

const KIB = 1024;
const SMALL_PUTS = 50_000;
const put = { operation: 'put', valueBytes: 256, keys: 100_000 } as const;
const get = { operation: 'get', valueBytes: 4 * KIB, keys: 100 } as const;
const oneClient = { connections: 1, clients: 1 } as const;
const manyClients = { connections: 100, clients: 1000 } as const;

/** Large values come last, so that writing them back to disk does not slow down other rows. */
export const JOBS: readonly (readonly [string, Job])[] = [
  ['put 256 B', { ...put, ...manyClients }],
  ['put 256 B', { ...put, connections: 16, clients: 16 }],
  ['put 256 B to the leader', { ...put, ...oneClient, first: 'leader' }],
  ['put 256 B to a follower', { ...put, ...oneClient }],
  ['get 4 KiB', { ...get, ...manyClients }],
  ['get 4 KiB from a follower', { ...get, ...oneClient }],
  ['list 100 × 4 KiB', { ...get, operation: 'list', connections: 4, clients: 16 }],
  ['lease keepalive', { operation: 'keepalive', connections: 8, clients: 64 }],
  ['txn of 16 puts of 256 B', { ...put, operation: 'txn', connections: 8, clients: 64 }],
  ['put 8 KiB', { ...put, valueBytes: 8 * KIB, connections: 8, clients: 64 }],
  ['put 512 KiB', { ...put, valueBytes: 512 * KIB, connections: 4, clients: 8 }],
];

function rss({ members }: RunningCluster): Figure {
  const total = members.reduce((sum, member) => sum + member.rssMb(), 0);
  return { name: 'RSS', unit: 'MiB', value: total / members.length };
}

export const production: ClusterWorkload = {
  name: 'production',
  what:
    'the rows run in order on one cluster. In parentheses: connections × total clients. Connections go to the members in turn, ' +
    'followers first. Reads are linearizable. CPU is the sum over the members. RSS is their mean after the row; only in ' +
    'the first row, which starts cold, have both systems stored the same amount',
  mutualTls: true,
  runCluster: async (cluster, seconds) => {
    const figures: Figure[] = [];
    const measure = async (name: string, job: Job, length: Parameters<typeof goLoad>[2]): Promise<void> => {
      const row = `${name} (${job.connections} × ${job.clients})`;
      if (!isSelected(row)) return;
      const result = await goLoad(cluster, job, length);
      figures.push(
        { row, name: 'throughput', unit: '/s', value: result.perSecond },
        { row, name: 'p99', unit: 'ms', value: result.p99Ms },
        { row, name: 'CPU per request', unit: 'µs', value: result.serverCpuUs },
        { row, name: 'generator', unit: 'cores', value: (result.generatorCpuUs * result.perSecond) / 1e6 },
        { row, ...rss(cluster) },
      );
    };
    await measure(`first ${SMALL_PUTS} puts of 256 B`, { ...put, ...manyClients }, { requests: SMALL_PUTS });
    for (const [name, job] of JOBS) await measure(name, job, { seconds });
    return figures;
  },
};

export const watchers: ClusterWorkload = {
  name: '10 000 watchers',
  what:
    'three members, mutual TLS, 10 Go client connections, 100 watchers on each of 100 keys. After a warm-up of small ' +
    'puts, one client puts 256 B; latency runs from sending the put until the last watcher of its key has the event',
  mutualTls: true,
  runCluster: async (cluster, seconds) => {
    await goLoad(cluster, { ...put, ...manyClients }, { requests: SMALL_PUTS });
    const job: Job = {
      operation: 'watch',
      connections: 10,
      clients: 1,
      keys: 100,
      valueBytes: 256,
      watchers: 10_000,
    };
    const { p50Ms, p99Ms, serverCpuUs } = await goLoad(cluster, job, { seconds });
    return [
      { name: 'p50', unit: 'ms', value: p50Ms },
      { name: 'p99', unit: 'ms', value: p99Ms },
      { name: 'CPU per put', unit: 'µs', value: serverCpuUs },
      rss(cluster),
    ];
  },
};

const COLD_PUTS = 4000;

export const coldStart: ClusterWorkload = {
  name: `first ${COLD_PUTS} puts`,
  what: 'one client puts 256 B to the leader of three new members with mutual TLS',
  mutualTls: true,
  runCluster: async (cluster) => {
    const job: Job = { ...put, ...oneClient, first: 'leader' };
    const { perSecond, p99Ms } = await goLoad(cluster, job, { requests: COLD_PUTS });
    return [
      { name: 'throughput', unit: '/s', value: perSecond },
      { name: 'p99', unit: 'ms', value: p99Ms },
    ];
  },
};

export const mainThread: ClusterWorkload = {
  name: 'main thread',
  what: "CPU time of the leader's main thread; mutual TLS, 256 B values, 100 connections and 1000 clients, all on the leader",
  mutualTls: true,
  runCluster: async (cluster, seconds) => {
    const leader = [await findLeader(cluster)];
    await goLoad(cluster, { ...put, ...manyClients }, { requests: SMALL_PUTS }, leader);
    const figures: Figure[] = [];
    for (const job of [put, { ...get, valueBytes: put.valueBytes }]) {
      const { leaderThreadUs } = await goLoad(cluster, { ...job, ...manyClients }, { seconds }, leader);
      figures.push(
        { row: job.operation, name: 'CPU per request', unit: 'µs', value: leaderThreadUs },
        { row: job.operation, name: 'estimated ceiling', unit: '/s', value: 1e6 / leaderThreadUs },
      );
    }
    return figures;
  },
};
