// What a member's resident memory consists of: when it is new, under the load of 5000 Kubernetes nodes, and afterwards.
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { kubeLoad } from '../go-load.ts';
import type { HeapReport } from '../probes/heap-probe.ts';
import type { RunningServer } from '../servers.ts';
import type { Figure, Workload } from '../workload.ts';

const MIB = 2 ** 20;
const NODES = 5000;
const RATE = 625;
const SETTLE_SECONDS = 5;
const LOAD_SECONDS = 20;
const REST_SECONDS = 30;
const PROBE_TIMEOUT_MS = 10_000;

type Parts = Record<string, number>;

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

/** The resident MiB of the files that are mapped from the data directory. */
function mappedStore({ pid, dataDir }: RunningServer): number {
  const mappings = readFileSync(`/proc/${pid()}/smaps`, 'utf8').split(/^(?=[0-9a-f]+-[0-9a-f]+ )/m);
  const ofStore = mappings.filter((mapping) => mapping.includes(dataDir));
  return sum(ofStore.map((mapping) => Number(/^Rss:\s+(\d+)/m.exec(mapping)?.[1]))) / 1024;
}

async function heaps(server: RunningServer): Promise<Parts> {
  const path = join(server.dataDir, 'probe');
  rmSync(path, { force: true });
  process.kill(server.pid(), 'SIGUSR2');
  for (const deadlineMs = performance.now() + PROBE_TIMEOUT_MS; !existsSync(path); await sleep(10))
    if (performance.now() > deadlineMs) throw new Error('the heap probe does not respond');
  const { spaces, workers } = JSON.parse(readFileSync(path, 'utf8')) as HeapReport;
  const sizeOf = (name: RegExp): number =>
    sum(Object.entries(spaces).map(([space, bytes]) => (name.test(space) ? bytes : 0))) / MIB;
  const young = sizeOf(/^new_/);
  const code = sizeOf(/^(code|trusted)_/);
  const large = sizeOf(/^large_/);
  return {
    'main heap: young generation': young,
    'main heap: bytecode and machine code': code,
    'main heap: large objects, mostly source text': large,
    'main heap: other objects': sizeOf(/./) - young - code - large,
    "heap of the store's writer thread": (workers['backend'] ?? 0) / MIB,
    "heap of the WAL's sync thread": (workers['sync'] ?? 0) / MIB,
  };
}

async function account(server: RunningServer, state: string): Promise<Figure[]> {
  const ofHeaps = server.contender === 'quorate' ? await heaps(server) : undefined;
  const [total, anonymous, store] = [server.rssMb(), server.rssMb('RssAnon'), mappedStore(server)];
  const parts: Parts = {
    RSS: total,
    'mapped: executable and libraries': total - anonymous - store,
    'mapped: the store': store,
    'private memory': anonymous,
    ...(ofHeaps && {
      ...ofHeaps,
      'buffers and other native memory': anonymous - sum(Object.values(ofHeaps)),
    }),
  };
  return Object.entries(parts).map(([row, value]) => ({ row, name: state, unit: 'MiB', value }));
}

export const memory: Workload = {
  name: 'memory',
  what:
    `one member with mutual TLS: ${SETTLE_SECONDS} s after its start, after ${LOAD_SECONDS} s of the load of ${NODES} nodes, ` +
    `and ${REST_SECONDS} s after that has ended`,
  mutualTls: true,
  nodeFlags: ['--import', new URL('../probes/heap-probe.js', import.meta.url).href],
  run: async (server) => {
    await sleep(SETTLE_SECONDS * 1000);
    const idle = await account(server, 'new');
    const load = await kubeLoad({ members: [server] }, NODES);
    const loaded = await load
      .run(RATE, LOAD_SECONDS)
      .then(() => account(server, 'loaded'))
      .finally(load.stop);
    await sleep(REST_SECONDS * 1000);
    return [...idle, ...loaded, ...(await account(server, 'idle again'))];
  },
};
