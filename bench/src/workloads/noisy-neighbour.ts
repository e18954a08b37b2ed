// What a quiet client notices of another client's flood. Each of the two is a process of its own.
import { setTimeout as sleep } from 'node:timers/promises';
import { type Dialogue, startDialogue } from '../dialogue.ts';
import { buildGo } from '../programs.ts';
import { findLeader, type RunningCluster, type RunningServer } from '../servers.ts';
import type { ClusterWorkload, Figure } from '../workload.ts';

interface Flood {
  readonly role: 'put' | 'list' | 'watch' | 'login';
  readonly connections: number;
  /** Requests in flight over all connections. */
  readonly clients: number;
  readonly valueBytes?: number;
  readonly keys?: number;
}

interface Scenario {
  readonly name: string;
  readonly row: string;
  readonly flood: Flood;
  /** Who connects to a follower. The others connect to the leader. */
  readonly onFollower?: 'flood' | 'quiet';
}

/** A run lasts this multiple of `--seconds`, so that its 99th percentile rests on enough requests. */
const LENGTH_FACTOR = 5;
/** The flood's head start, in which its clients begin. */
const RAMP_MS = 1000;
const PASSWORD = 'password';

const smallPuts: Flood = { role: 'put', connections: 8, clients: 8000, valueBytes: 256, keys: 100_000 };

const SCENARIOS: readonly Scenario[] = [
  { name: 'noisy-puts', row: '8000 puts of 256 B', flood: smallPuts },
  { name: 'noisy-follower', row: 'the same, flood at a follower', flood: smallPuts, onFollower: 'flood' },
  {
    name: 'noisy-leader',
    row: 'the same, quiet client at a follower',
    flood: smallPuts,
    onFollower: 'quiet',
  },
  {
    name: 'noisy-large-puts',
    row: '256 puts of 512 KiB',
    flood: { role: 'put', connections: 8, clients: 256, valueBytes: 512 * 1024, keys: 1000 },
  },
  {
    name: 'noisy-listings',
    row: '64 listings of 20 000 keys',
    flood: { role: 'list', connections: 8, clients: 64, valueBytes: 256, keys: 20_000 },
  },
  {
    name: 'noisy-watches',
    row: '32 000 watch creations',
    flood: { role: 'watch', connections: 8, clients: 32_000 },
  },
  { name: 'noisy-logins', row: '512 logins', flood: { role: 'login', connections: 8, clients: 512 } },
];

function startNeighbour(job: object): Dialogue {
  return startDialogue(buildGo('bench/loadgen/neighbour', 'neighbour') as string, [JSON.stringify(job)]);
}

async function enableAuth({ url }: RunningServer): Promise<void> {
  const post = async (path: string, body: object): Promise<void> => {
    const response = await fetch(`${url}/v3/auth/${path}`, { method: 'POST', body: JSON.stringify(body) });
    if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
  };
  for (const user of ['root', 'noisy']) await post('user/add', { name: user, password: PASSWORD });
  await post('user/grant', { user: 'root', role: 'root' });
  await post('enable', {});
}

async function run(
  { row, flood, onFollower }: Scenario,
  cluster: RunningCluster,
  seconds: number,
): Promise<Figure[]> {
  const leader = await findLeader(cluster);
  const follower = cluster.members.find((member) => member !== leader) as RunningServer;
  const hasAuth = flood.role === 'login';
  if (hasAuth) await enableAuth(leader);
  const access = (who: 'flood' | 'quiet', user: string): object => ({
    endpoint: (onFollower === who ? follower : leader).url,
    ...(hasAuth && { user, password: PASSWORD }),
  });
  const quiet = startNeighbour({ role: 'quiet', seconds, ...access('quiet', 'root') });
  let noisy: Dialogue | undefined;
  try {
    await quiet.read();
    noisy = startNeighbour({ ...flood, ...access('flood', 'noisy') });
    await noisy.read();
    await sleep(RAMP_MS);
    await noisy.ask();
    const startedMs = performance.now();
    const { p50Ms, p99Ms, failed } = await quiet.ask<Record<'p50Ms' | 'p99Ms' | 'failed', number>>();
    const perSecond = ((await noisy.ask<number>()) * 1000) / (performance.now() - startedMs);
    noisy.kill();
    return [
      { row, name: 'p50', unit: 'ms', value: p50Ms },
      { row, name: 'p99', unit: 'ms', value: p99Ms },
      { row, name: 'failed requests', unit: '', value: failed },
      { row, name: 'lost leases', unit: '', value: await quiet.ask<number>() },
      { row, name: 'flood', unit: '/s', value: perSecond },
    ];
  } finally {
    quiet.kill();
    noisy?.kill();
  }
}

export const noisyNeighbours: readonly ClusterWorkload[] = SCENARIOS.map((scenario) => ({
  name: scenario.name,
  what: `${scenario.row}, in flight on ${scenario.flood.connections} connections, for ${LENGTH_FACTOR} times --seconds`,
  runCluster: (cluster, seconds) => run(scenario, cluster, LENGTH_FACTOR * seconds),
}));
