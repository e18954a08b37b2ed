// Maintenance of a very large store beside one a tenth as large, under steady writes and many watchers.
import { setTimeout as sleep } from 'node:timers/promises';
import { backgroundLoad, type Job } from '../go-load.ts';
import { findLeader, type RunningCluster, type RunningServer } from '../servers.ts';
import type { ClusterWorkload, Figure } from '../workload.ts';
import { fill } from './key-value.ts';
import { joinSeconds, post, flags as shortLog, snapshotSeconds, withClient } from './large-store.ts';

const GIGABYTES = Number(process.env['BENCH_GIGABYTES'] ?? 20);
const KEYS_PER_GB = 500_000;
const WATCHERS_PER_GB = 5000;
/** Two records fill a page. */
const VALUE = Buffer.alloc(1900, 'v');
/** This share of the keys is written twice, so that the compaction has something to delete. */
const REWRITTEN_SHARE = 0.1;
const RATE = 200;
/** A cluster accepts a new member only when all others have been connected for 5 s. */
const SETTLE_MS = 6000;
const flags = [...shortLog, '--quota-backend-bytes=-1'];

async function status({ url }: RunningServer): Promise<{ term: number; revision: string }> {
  const response = await post(`${url}/v3/maintenance/status`, {});
  const { raftTerm, header } = response as { raftTerm: string; header: { revision: string } };
  return { term: Number(raftTerm), revision: header.revision };
}

async function measure(cluster: RunningCluster, gigabytes: number): Promise<Figure[]> {
  const keys = Math.ceil(gigabytes * KEYS_PER_GB);
  const watchers = Math.ceil(gigabytes * WATCHERS_PER_GB);
  const leader = await findLeader(cluster);
  await fill(leader.port, keys, VALUE);
  await fill(leader.port, Math.ceil(keys * REWRITTEN_SHARE), VALUE);
  const restarted = cluster.members.find((member) => member !== leader) as RunningServer;
  const job: Job = {
    operation: 'put',
    valueBytes: 256,
    keys: watchers,
    watchers,
    connections: 10,
    clients: 10,
    rate: RATE,
  };
  const load = await backgroundLoad(
    cluster,
    job,
    cluster.members.filter((member) => member !== restarted),
  );
  const phases: Record<string, (revision: string) => Promise<unknown>> = {
    restart: () => restarted.restart(),
    snapshot: () => withClient(leader, (client) => snapshotSeconds(client, keys * VALUE.length)),
    compaction: (revision) =>
      withClient(leader, (client) => client.kv.compact({ revision: Number(revision), physical: true })),
    'new member': () => joinSeconds(cluster.members, keys, flags),
  };
  const figures: Figure[] = [];
  try {
    for (const [name, work] of Object.entries(phases)) {
      await sleep(SETTLE_MS);
      const { term, revision } = await status(leader);
      await load.take();
      const startMs = performance.now();
      await work(revision);
      const row = `${gigabytes} GB, ${name}`;
      figures.push(
        { row, name: 'duration', unit: 's', value: (performance.now() - startMs) / 1000 },
        { row, name: 'put p99', unit: 'ms', value: (await load.take()).p99Ms },
        { row, name: 'elections', unit: '', value: (await status(leader)).term - term },
      );
    }
  } finally {
    load.stop();
  }
  return figures;
}

export const hugeStores: readonly ClusterWorkload[] = [GIGABYTES / 10, GIGABYTES].map((gigabytes) => ({
  name: `${gigabytes} GB under load`,
  what: `three plaintext members with ${KEYS_PER_GB} keys and ${WATCHERS_PER_GB} watchers per GB, and ${RATE} puts/s`,
  once: true,
  flags,
  runCluster: (cluster) => measure(cluster, gigabytes),
}));
