// The cost of record checksums: `node bench/dist/store-format.js [VALUE_BYTES]`.
//
// A member always upgrades its store, so the two formats are compared in this process, in alternating rounds. The extra
// CPU time per key is then set against what a real member spends per key on the same work.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock, systemRandom } from '@quorate/base';
import { PutRequest, RangeRequest } from '@quorate/proto';
import { LmdbBackend, type MvccStore, openMvccStore, StoreBuilder, type StoreFormat } from '@quorate/storage';
import { openChannels } from './load.ts';
import { startServer } from './servers.ts';
import { median } from './statistics.ts';

const WORKLOADS = ['put', 'uncached get', 'uncached range'] as const;
type Workload = (typeof WORKLOADS)[number];

const value = Buffer.alloc(Number(process.argv[2] ?? 256), 'v');
const KEYS = Math.min(50_000, Math.floor(2 ** 27 / value.length));
const ROUNDS = 25;
const IN_FLIGHT = 256;
/** Keys per page of a range, as the server reads it. */
const PAGE_KEYS = 64;
const MEMBER_RANGES = 20;
const keys = Array.from({ length: KEYS }, (_, at) => Buffer.from(`/registry/pods/${1e7 + at}`));
const scattered = keys.map((_, at) => keys[(at * 7919) % KEYS] as Buffer);
const everything = { key: Buffer.of(0), rangeEnd: Buffer.of(0) };

function fail(error: Error): never {
  throw error;
}

async function withStore(
  directory: string,
  work: (store: MvccStore, backend: LmdbBackend) => Promise<void>,
): Promise<void> {
  const backend = new LmdbBackend({ directory, clock: systemClock, onError: fail });
  const leases = { attach: () => {}, detach: () => {} };
  const store = await openMvccStore({
    backend,
    clock: systemClock,
    random: systemRandom,
    leases,
    onError: fail,
  });
  await backend.forceCommit();
  await work(store, backend);
  store.close();
  await backend.close();
}

/** CPU time of all threads, in microseconds per key. */
async function microsPerKey(work: () => unknown): Promise<number> {
  const before = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / KEYS;
}

async function measureStore(directory: string, format: StoreFormat): Promise<Record<Workload, number>> {
  const micros = { put: 0, 'uncached get': 0, 'uncached range': 0 };
  await new StoreBuilder(directory, undefined, format).finish();
  await withStore(directory, async (store, backend) => {
    const putAll = async (): Promise<void> => {
      for (const [at, key] of scattered.entries()) {
        const write = store.beginWrite();
        write.put(key, value, 0n, false);
        write.end();
        if (at % 5000 === 0) await backend.forceCommit();
      }
      await backend.forceCommit();
    };
    await putAll(); // compiles the code of the new writer thread
    micros.put = await microsPerKey(putAll);
  });
  await withStore(directory, async (store) => {
    const readAll = (): void => {
      const scan = store.openScan(everything.key, everything.rangeEnd, 0, 0, false);
      while (!scan.done) scan.next(PAGE_KEYS, Number.POSITIVE_INFINITY);
    };
    readAll(); // maps the pages; a range does not fill the cache
    const passes = [await microsPerKey(readAll), await microsPerKey(readAll), await microsPerKey(readAll)];
    micros['uncached range'] = median(passes);
    micros['uncached get'] = await microsPerKey(() => {
      for (const key of scattered) store.get(key);
    });
  });
  rmSync(directory, { recursive: true });
  return micros;
}

async function measureMember(): Promise<Record<Workload, number>> {
  const server = await startServer('quorate', Number(process.env['BENCH_PORT'] ?? 27_900));
  const send = async (method: string, requests: readonly Uint8Array[], inFlight: number): Promise<number> => {
    const [channel] = await openChannels(server.port, 1);
    const before = server.cpuSeconds();
    const queue = requests.values();
    const sendAll = async (): Promise<void> => {
      for (const request of queue) {
        await new Promise<void>((resolve, reject) =>
          channel?.call(`/etcdserverpb.KV/${method}`, request, (error) =>
            error === null ? resolve() : reject(error),
          ),
        );
      }
    };
    await Promise.all(Array.from({ length: inFlight }, sendAll));
    channel?.close({ force: true });
    return (1e6 * (server.cpuSeconds() - before)) / KEYS;
  };
  try {
    const puts = scattered.map((key) => PutRequest.encode(PutRequest.create({ key, value })));
    const gets = scattered.map((key) => RangeRequest.encode(RangeRequest.create({ key })));
    const ranges = new Array<Uint8Array>(MEMBER_RANGES).fill(
      RangeRequest.encode(RangeRequest.create(everything)),
    );
    await send('Put', puts, IN_FLIGHT);
    const put = await send('Put', puts, IN_FLIGHT);
    await server.restart(); // empties the cache
    await send('Range', ranges.slice(0, 3), 1);
    const range = (await send('Range', ranges, 1)) / MEMBER_RANGES;
    await send(
      'Range',
      gets.map(() => gets[0] as Uint8Array),
      IN_FLIGHT,
    );
    return { put, 'uncached range': range, 'uncached get': await send('Range', gets, IN_FLIGHT) };
  } finally {
    await server.dispose();
  }
}

const root = mkdtempSync(join(tmpdir(), 'quorate-format-'));
try {
  const rounds: Record<StoreFormat, Record<Workload, number>>[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    rounds.push({ 1: await measureStore(join(root, '1'), 1), 2: await measureStore(join(root, '2'), 2) });
  }
  const member = await measureMember();
  console.table(
    WORKLOADS.map((workload) => {
      const extra = median(rounds.map((round) => round[2][workload] - round[1][workload]));
      return {
        workload,
        'format 1, µs': median(rounds.map((round) => round[1][workload])).toFixed(2),
        'format 2 adds, µs': extra.toFixed(2),
        'member, µs': member[workload].toFixed(2),
        cost: `${((100 * extra) / member[workload]).toFixed(1)}%`,
      };
    }),
  );
} finally {
  rmSync(root, { recursive: true, force: true });
}
