// The archive's cost in put throughput, and the time of a restore beside that of one a tenth as large.
import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { EtcdClient } from '@quorate/client';
import { PutRequest } from '@quorate/proto';
import { ArchiveReader, openObjectStore, restorableRanges } from '@quorate/server/internal';
import { grpcLoad } from '../load.ts';
import { memberNode, programOf } from '../programs.ts';
import { type RunningServer, startServer } from '../servers.ts';
import type { Figure, Workload } from '../workload.ts';

const GIGABYTES = Number(process.env['BENCH_GIGABYTES'] ?? 2);
const ENTRIES_PER_GB = 500_000;
const PAIRS = 4;
const BASE_VALUE = Buffer.alloc(10_000, 'b');
const SMALL_VALUE = Buffer.alloc(100, 's');

/** Starts a second member, which archives into the directory of `plain`. The runner removes that. */
async function withArchive<Result>(
  plain: RunningServer,
  use: (server: RunningServer, url: string) => Promise<Result>,
): Promise<Result> {
  const url = pathToFileURL(join(plain.dataDir, 'archive')).href;
  const server = await startServer('quorate', plain.port + 2, { flags: [`--archive-url=${url}`] });
  return use(server, url).finally(server.dispose);
}

async function putsPerSecond({ port }: RunningServer, seconds: number): Promise<number> {
  let count = 0;
  const value = Buffer.alloc(256, 'v');
  const put = () =>
    PutRequest.encode(PutRequest.create({ key: Buffer.from(`key/${count++ % 100_000}`), value }));
  const shape = { connections: 8, inFlight: 64, seconds };
  const { perSecond, errors, firstError } = await grpcLoad(port, '/etcdserverpb.KV/Put', put, shape);
  if (errors > 0) throw new Error(firstError);
  return perSecond;
}

/** Puts, then waits until they can be restored. @returns the newest range */
async function fill(server: RunningServer, url: string, count: number, value: Buffer) {
  const client = new EtcdClient({ endpoints: [server.url] });
  let next = 0;
  const putAll = async (): Promise<void> => {
    while (next < count) await client.kv.put(`${value.length}/${next++}`, value);
  };
  await Promise.all(Array.from({ length: 256 }, putAll));
  const revision = (await client.kv.put('last', '')).header?.revision;
  client.close();
  for (; ; await sleep(500)) {
    const { spans } = await ArchiveReader.open(openObjectStore(url));
    const range = spans.flatMap(restorableRanges).at(-1);
    if (range !== undefined && range.last.revision === revision) return range;
  }
}

function restoreSeconds(url: string, dataDir: string, revision: number): number {
  const startMs = performance.now();
  const args = ['archive', 'restore', url, `--data-dir=${dataDir}`, `--revision=${revision}`];
  execFileSync(memberNode, [join(programOf('quorate'), '..', 'etcdutl'), ...args], { stdio: 'pipe' });
  const seconds = (performance.now() - startMs) / 1000;
  rmSync(dataDir, { recursive: true });
  return seconds;
}

async function measureRestore(server: RunningServer, url: string, gigabytes: number): Promise<Figure[]> {
  await fill(server, url, Math.ceil((gigabytes * 1e9) / BASE_VALUE.length), BASE_VALUE);
  // An emptied archive gets a new base, so the small entries are all that is replayed.
  // A running member may still be uploading a base, or the entries that a base covers.
  await server.restart(async () => rmSync(new URL(url), { recursive: true }));
  const { first } = await fill(server, url, 0, SMALL_VALUE);
  const { last } = await fill(server, url, Math.ceil(gigabytes * ENTRIES_PER_GB), SMALL_VALUE);
  await server.kill();
  const dataDir = join(server.dataDir, 'restored');
  return [
    { name: 'base', unit: 's', value: restoreSeconds(url, dataDir, first.revision) },
    { name: 'with entries', unit: 's', value: restoreSeconds(url, dataDir, last.revision) },
  ];
}

const cost: Workload = {
  name: 'archived puts',
  what: '256-byte values, 8 connections × 64 in flight, on warmed members with and without the archive in turn',
  run: (plain, seconds) =>
    withArchive(plain, async (archiving) => {
      const ratio = async (): Promise<number> =>
        (await putsPerSecond(archiving, seconds)) / (await putsPerSecond(plain, seconds));
      await ratio();
      let sum = 0;
      for (let pair = 0; pair < PAIRS; pair++) sum += await ratio();
      return [{ name: 'throughput lost', unit: '%', value: 100 * (1 - sum / PAIRS) }];
    }),
};

const restores = [GIGABYTES / 10, GIGABYTES].map(
  (gigabytes): Workload => ({
    name: `restore of ${gigabytes} GB`,
    what: `a base of 10 kB values, and ${ENTRIES_PER_GB} puts of 100 B per GB after it`,
    run: (plain) => withArchive(plain, (server, url) => measureRestore(server, url, gigabytes)),
  }),
);

export const archive: readonly Workload[] = [cost, ...restores];
