// Restart, snapshot and a new member, for a store of 4 KiB values in two sizes.
import { spawnSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { EtcdClient } from '@quorate/client';
import { type RunningServer, startServer } from '../servers.ts';
import type { Figure, Workload } from '../workload.ts';
import { ageStore } from './aged-store.ts';
import { fill } from './key-value.ts';
import { databaseMb } from './scale.ts';

const JOIN_TIMEOUT_MS = 3_600_000;
const POLL_MS = 50;
const VALUE = Buffer.alloc(4096, 'v');
/** A short log forces the leader to send its whole store to the new member. */
export const flags = ['--snapshot-count=100', '--snapshot-catchup-entries=10'];

export async function withClient<T>(
  { url }: RunningServer,
  use: (client: EtcdClient) => Promise<T>,
): Promise<T> {
  const client = new EtcdClient({ endpoints: [url] });
  try {
    return await use(client);
  } finally {
    client.close();
  }
}

export async function snapshotSeconds(client: EtcdClient, valueBytes: number): Promise<number> {
  const startMs = performance.now();
  let bytes = 0;
  for await (const { blob } of client.maintenance.snapshot()) bytes += blob.length;
  if (bytes < valueBytes) throw new Error(`the snapshot has only ${bytes} bytes`);
  return (performance.now() - startMs) / 1000;
}

export async function post(url: string, body: object): Promise<unknown> {
  const response = await fetch(url, { method: 'POST', body: JSON.stringify(body) });
  if (!response.ok) throw new Error(`POST ${url}: ${await response.text()}`);
  return response.json();
}

/** Adds a learner, and waits until it has all the keys of `fill`. */
export async function addLearner(
  leader: RunningServer,
  keys: number,
  memberFlags = flags,
): Promise<{ learner: RunningServer; id: string; seconds: number }> {
  const port = leader.port + 2;
  const { member } = (await post(`${leader.url}/v3/cluster/member/add`, {
    peerURLs: [`http://127.0.0.1:${port + 1}`],
    isLearner: true,
  })) as { member: { ID: string } };
  const startMs = performance.now();
  // A health check sent before the store arrives can wait for its whole timeout, which would be measured too.
  const setup = { flags: [...memberFlags, '--initial-cluster-state=existing'], readyPath: '/version' };
  const learner = await startServer(leader.contender, port, setup, [leader.port, port]);
  const range = { key: btoa('k'), range_end: btoa('l'), count_only: true, serializable: true };
  for (;;) {
    const response = await post(`${learner.url}/v3/kv/range`, range).catch(String);
    if ((response as { count?: string }).count === String(keys)) break;
    if (performance.now() - startMs > JOIN_TIMEOUT_MS)
      throw new Error(`the new member did not catch up: ${JSON.stringify(response)}`);
    await sleep(POLL_MS);
  }
  return { learner, id: member.ID, seconds: (performance.now() - startMs) / 1000 };
}

async function joinSeconds(leader: RunningServer, keys: number): Promise<number> {
  const { learner, seconds } = await addLearner(leader, keys);
  await learner.dispose();
  return seconds;
}

/** Each period updates a twentieth of the keys. */
async function agedDatabaseMb(server: RunningServer, keys: number): Promise<number> {
  await withClient(server, (client) => ageStore(client, { keys, value: VALUE, putsPerPeriod: keys / 20 }));
  return databaseMb(server.port);
}

async function measure(server: RunningServer, keys: number): Promise<Figure[]> {
  const startMs = performance.now();
  await fill(server.port, keys, VALUE);
  const loadSeconds = (performance.now() - startMs) / 1000;
  spawnSync('sync');
  return [
    { name: 'load', unit: 's', value: loadSeconds },
    { name: 'restart', unit: 's', value: await server.restart() },
    { name: 'RSS after restart', unit: 'MiB', value: server.rssMb() },
    { name: 'RSS without mapped files', unit: 'MiB', value: server.rssMb('RssAnon') },
    { name: 'database', unit: 'MiB', value: await databaseMb(server.port) },
    {
      name: 'snapshot',
      unit: 's',
      value: await withClient(server, (client) => snapshotSeconds(client, keys * VALUE.length)),
    },
    { name: 'new member', unit: 's', value: await joinSeconds(server, keys) },
    { name: 'database after compactions', unit: 'MiB', value: await agedDatabaseMb(server, keys) },
  ];
}

export const largeStores: readonly Workload[] = [50_000, 500_000].map((keys) => ({
  name: `${((keys * VALUE.length) / 1e9).toFixed(1)} GB`,
  what: `${keys} keys with 4 KiB values`,
  flags,
  run: (server) => measure(server, keys),
}));
