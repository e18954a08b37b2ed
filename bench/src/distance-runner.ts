// Measures one system over long links in a new network namespace, and prints the figures:
// distance-runner CONTENDER SECONDS MIRROR_PROGRAM ETCDCTL_COMMAND...
import { execFileSync } from 'node:child_process';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { startDialogue } from './dialogue.ts';
import { goLoad, type Job } from './go-load.ts';
import type { Contender } from './programs.ts';
import { startCluster, startServer } from './servers.ts';
import type { Figure } from './workload.ts';

const PORT = 27_100;
/** The mirror returns what is sent to the far address, so both are this host. */
const [NEAR_HOST, FAR_HOST] = ['10.9.0.1', '10.9.0.2'];
/** The long round trip comes first, because JIT compilation disturbs it less. */
const ROUND_TRIPS_MS = [60, 2] as const;
const DOWNLOAD = { megabytes: 100, roundTripMs: 100 };
/** A median needs far fewer requests than a throughput does. */
const LENGTH_FACTOR = 0.2;
const steady = { connections: 1, clients: 1, rate: 300, valueBytes: 256 };
const JOBS: Readonly<Record<string, Job>> = {
  get: { ...steady, operation: 'get', keys: 100 },
  put: { ...steady, operation: 'put', keys: 100 },
  renewal: { ...steady, operation: 'keepalive' },
  lock: { ...steady, operation: 'lock', keys: 1_000_000 },
};

if (Object.keys(networkInterfaces()).length > 0) throw new Error('this must run in a new network namespace');
const [contender, seconds, program, etcdctl, ...etcdctlArgs] = process.argv.slice(2) as [
  Contender,
  string,
  string,
  string,
  ...string[],
];
// Exit handlers stop the servers and remove their data.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));
const mirror = startDialogue(program, []);
const figures: Figure[] = [];

function record(row: string, tookMs: number, roundTripMs: number): void {
  figures.push(
    { row, name: 'latency', unit: 'ms', value: tookMs },
    { row, name: 'round trips', unit: '', value: tookMs / roundTripMs },
  );
}

async function measureRequests(): Promise<void> {
  const cluster = await startCluster(contender, PORT, { farHost: FAR_HOST });
  for (const roundTripMs of ROUND_TRIPS_MS) {
    await mirror.ask(String(roundTripMs));
    for (const [name, job] of Object.entries(JOBS)) {
      for (const first of ['leader', 'follower'] as const) {
        const { p50Ms } = await goLoad(
          cluster,
          { ...job, first },
          { seconds: Number(seconds) * LENGTH_FACTOR },
        );
        record(
          `${roundTripMs} ms apart, ${name} at ${first === 'leader' ? 'the' : 'a'} ${first}`,
          p50Ms,
          roundTripMs,
        );
      }
    }
  }
  await cluster.dispose();
}

async function measureDownload({ megabytes, roundTripMs }: typeof DOWNLOAD): Promise<void> {
  const server = await startServer(contender, PORT, { farHost: FAR_HOST });
  const fill: Job = { operation: 'put', connections: 1, clients: 4, valueBytes: 1e6, keys: megabytes };
  await goLoad({ members: [server], dispose: server.dispose }, fill, { requests: megabytes });
  await mirror.ask(String(roundTripMs));
  const save = [`--endpoints=http://${FAR_HOST}:${PORT}`, 'snapshot', 'save', join(server.dataDir, 'saved')];
  const startMs = performance.now();
  execFileSync(etcdctl, [...etcdctlArgs, ...save], { stdio: 'pipe' });
  record(`download of ${megabytes} MB from ${roundTripMs} ms away`, performance.now() - startMs, roundTripMs);
  await server.dispose();
}

await mirror.ask(String(ROUND_TRIPS_MS[0]));
execFileSync('ip', ['link', 'set', 'lo', 'up']);
execFileSync('ip', ['addr', 'add', `${NEAR_HOST}/24`, 'dev', 'mirror']);
execFileSync('ip', ['link', 'set', 'mirror', 'mtu', '9000', 'up']);
await measureRequests();
await measureDownload(DOWNLOAD);
await mirror.stop();
console.log(JSON.stringify(figures));
