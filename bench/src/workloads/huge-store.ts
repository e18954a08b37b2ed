// Maintenance of a very large store beside one a tenth as large, under steady writes and many watchers.
// There are only two members, so that 20 GB fit on a small disk. Elections are possible once the second one votes.
import { setTimeout as sleep } from 'node:timers/promises';
import { backgroundLoad, type Job } from '../go-load.ts';
import type { RunningServer } from '../servers.ts';
import type { Figure, Workload } from '../workload.ts';
import { fill } from './key-value.ts';
import { addLearner, post, snapshotSeconds, withClient } from './large-store.ts';

const GIGABYTES = Number(process.env['BENCH_GIGABYTES'] ?? 20);
const KEYS_PER_GB = 500_000;
const WATCHERS_PER_GB = 5000;
/** Two records fill a page. */
const VALUE = Buffer.alloc(1900, 'v');
/** This share of the keys is written twice, so that the compaction has something to delete. */
const REWRITTEN_SHARE = 0.1;
const RATE = 200;
const SETTLE_MS = 6000;
const POLL_MS = 50;
/** The log outlasts a restart. Otherwise the member would need a snapshot, and the disk a third copy of the store. */
const flags = ['--snapshot-catchup-entries=200000', '--quota-backend-bytes=-1'];

async function status({ url }: RunningServer): Promise<{ term: number; revision: number }> {
  const response = await post(`${url}/v3/maintenance/status`, {});
  const { raftTerm, header } = response as { raftTerm: string; header: { revision: string } };
  return { term: Number(raftTerm), revision: Number(header.revision) };
}

/** Returns when the member has applied everything that the leader has now. */
async function catchUp(member: RunningServer, leader: RunningServer): Promise<void> {
  const { revision } = await status(leader);
  while ((await status(member).catch(() => ({ revision: 0 }))).revision < revision) await sleep(POLL_MS);
}

async function measure(leader: RunningServer, gigabytes: number): Promise<Figure[]> {
  const keys = Math.ceil(gigabytes * KEYS_PER_GB);
  const watchers = Math.ceil(gigabytes * WATCHERS_PER_GB);
  await fill(leader.port, keys, VALUE);
  await fill(leader.port, Math.ceil(keys * REWRITTEN_SHARE), VALUE);
  const job: Job = {
    operation: 'put',
    valueBytes: 256,
    keys: watchers,
    watchers,
    connections: 10,
    clients: 10,
    rate: RATE,
  };
  const load = await backgroundLoad({ members: [leader] }, job);
  const figures: Figure[] = [];
  const phase = async <T>(name: string, work: (revision: number) => Promise<T>): Promise<T> => {
    await sleep(SETTLE_MS);
    const { term, revision } = await status(leader);
    await load.take();
    const startMs = performance.now();
    const result = await work(revision);
    const seconds = (performance.now() - startMs) / 1000;
    const { p99Ms, maxMs } = await load.take();
    const row = `${gigabytes} GB, ${name}`;
    console.error(`${row}: ${seconds.toFixed(1)} s, longest put ${maxMs.toFixed(0)} ms`);
    figures.push(
      { row, name: 'duration', unit: 's', value: seconds },
      { row, name: 'put p99', unit: 'ms', value: p99Ms },
      { row, name: 'longest put', unit: 'ms', value: maxMs },
      { row, name: 'elections', unit: '', value: (await status(leader)).term - term },
      { row, name: 'leader RSS without mapped files', unit: 'MiB', value: leader.rssMb('RssAnon') },
    );
    return result;
  };
  let second: RunningServer | undefined;
  try {
    await phase('quiet', () => sleep(SETTLE_MS));
    const { learner, id } = await phase('new member', async () => {
      const added = await addLearner(leader, keys, flags);
      await catchUp(added.learner, leader);
      return added;
    });
    second = learner;
    await phase('restart', () => learner.restart().then(() => catchUp(learner, leader)));
    await post(`${leader.url}/v3/cluster/member/promote`, { ID: id });
    await phase('snapshot', () =>
      withClient(leader, (client) => snapshotSeconds(client, keys * VALUE.length)),
    );
    await phase('compaction', (revision) =>
      withClient(leader, (client) => client.kv.compact({ revision, physical: true })),
    );
  } finally {
    load.stop();
    await second?.dispose();
  }
  return figures;
}

export const hugeStores: readonly Workload[] = [GIGABYTES / 10, GIGABYTES].map((gigabytes) => ({
  name: `${gigabytes} GB under load`,
  what: `two plaintext members with ${KEYS_PER_GB} keys and ${WATCHERS_PER_GB} watchers per GB, and ${RATE} puts/s`,
  flags,
  run: (server) => measure(server, gigabytes),
}));
