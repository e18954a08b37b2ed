// What a store costs after a drawn history. Each run ends with a check of its hash and, for Quorate, of its pages.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { connect } from 'node:http2';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { EtcdClient } from '@quorate/client';
import { DeleteRangeRequest, PutRequest, RequestOp, services } from '@quorate/proto';
import { pageCensus } from '../../../packages/storage/dist/testing/page-census.js';
import { programOf, root } from '../programs.ts';
import type { RunningServer } from '../servers.ts';
import {
  describeHistory,
  type History,
  historyNamed,
  MAX_BURST_VALUE_BYTES,
  Objects,
  type Write,
} from '../store-history.ts';
import type { Figure, Workload } from '../workload.ts';
import { post, withClient } from './large-store.ts';

const {
  BENCH_HISTORIES = 'survivors,objects,growing,burst,late-burst,rare-burst,reader,1,2,3',
  BENCH_MEGABYTES = '100',
  BENCH_PERIODS = '6',
} = process.env;
const PERIODS = Number(BENCH_PERIODS);
const VALUES = Buffer.alloc(MAX_BURST_VALUE_BYTES, 'v');
const TXN = { operations: 2000, bytes: 2 ** 20 };
const LIGHT = { perSecond: 50, seconds: 5 };
const STALLED_SECONDS = 20;
const TTL_SECONDS = { long: 86_400, short: 3 };
const EXPIRING_KEYS = 100;
const PATIENT = { timeoutMs: 3_600_000 };
const MIB = 2 ** 20;

/** The hash from the first run of each workload. */
const hashes = new Map<string, number>();

function operationOf({ key, valueBytes, isLeased }: Write, lease: bigint): RequestOp {
  if (valueBytes === undefined)
    return RequestOp.create({ requestDeleteRange: DeleteRangeRequest.create({ key: Buffer.from(key) }) });
  const value = VALUES.subarray(0, valueBytes);
  return RequestOp.create({
    requestPut: PutRequest.create({ key: Buffer.from(key), value, lease: isLeased ? lease : 0n }),
  });
}

/** One request is in flight at a time, so that every system assigns the same revisions. */
class Player {
  writes = 0;
  bytes = 0;
  revision = 0;
  lease = 0n;
  readonly #client: EtcdClient;

  constructor(client: EtcdClient) {
    this.#client = client;
  }

  /** Sends transactions for as long as `next` gives writes. Of those to one key, a transaction has only the last. */
  async play(next: () => Write | undefined): Promise<void> {
    for (let isOver = false; !isOver;) {
      const writes = new Map<string, Write>();
      for (const end = this.bytes + TXN.bytes; writes.size < TXN.operations && this.bytes < end;) {
        const write = next();
        isOver = write === undefined;
        if (write === undefined) break;
        this.bytes += (write.valueBytes ?? 0) - (writes.get(write.key)?.valueBytes ?? 0);
        writes.set(write.key, write);
      }
      if (writes.size > 0) await this.send([...writes.values()]);
    }
  }

  async send(writes: readonly Write[]): Promise<void> {
    const success = writes.map((write) => operationOf(write, this.lease));
    this.revision = (await this.#client.kv.txn({ success }, PATIENT)).header?.revision ?? 0;
    this.writes += writes.length;
  }
}

async function metricsOf({ url }: RunningServer): Promise<(name: string) => number> {
  const text = await (await fetch(`${url}/metrics`)).text();
  const samples = text.split('\n').map((line) => line.split(' '));
  const buckets = samples.filter(([name]) => name?.startsWith('etcd_disk_backend_commit_duration_seconds_b'));
  const longest = buckets.find(([, count]) => count === buckets.at(-1)?.[1])?.[0]?.split('"')[1];
  return (name) => Number(name === 'longest commit' ? longest : samples.find(([one]) => one === name)?.[1]);
}

function writtenBytesOf(server: RunningServer): number {
  return Number(/^wchar: (\d+)/m.exec(readFileSync(`/proc/${server.pid()}/io`, 'utf8'))?.[1]);
}

async function writeLightly(player: Player, objects: Objects, seconds: number): Promise<void> {
  const startMs = performance.now();
  for (let at = 1; at <= LIGHT.perSecond * seconds; at++) {
    await player.send([objects.next()]);
    await sleep(Math.max(0, startMs + (1000 * at) / LIGHT.perSecond - performance.now()));
  }
}

/** The response is never read. */
async function duringStalledDownload({ url }: RunningServer, action: () => Promise<void>): Promise<void> {
  const session = connect(url);
  const headers = { ':method': 'POST', 'content-type': 'application/grpc', te: 'trailers' };
  session.request({ ...headers, ':path': services.Maintenance.Snapshot.path }).end(Buffer.alloc(5));
  await action().finally(() => session.destroy());
}

/** The share of a core that the history's own writes take at a low rate. */
async function lightCpuPercent(server: RunningServer, player: Player, objects: Objects): Promise<number> {
  const [startMs, cpuSeconds] = [performance.now(), server.cpuSeconds()];
  await writeLightly(player, objects, LIGHT.seconds);
  return (100_000 * (server.cpuSeconds() - cpuSeconds)) / (performance.now() - startMs);
}

/** Nothing else is written meanwhile, because the moment of an expiry differs from run to run. */
async function expireLease(server: RunningServer, client: EtcdClient, player: Player): Promise<void> {
  player.lease = (await client.lease.grant(TTL_SECONDS.short, BigInt(PERIODS + 1))).ID;
  const keys = Array.from({ length: EXPIRING_KEYS }, (_, at) => `/expiring/${at}`);
  await player.send(keys.map((key) => ({ key, valueBytes: 2500, isLeased: true })));
  const range = { key: btoa('/expiring/0'), count_only: true };
  while ('count' in ((await post(`${server.url}/v3/kv/range`, range)) as object)) await sleep(100);
}

async function measure(server: RunningServer, client: EtcdClient, history: History, bytes: number) {
  const objects = new Objects(history, bytes);
  const player = new Player(client);
  await player.play(() => (objects.isFull ? undefined : objects.create()));
  const playBurst = (period: number): Promise<void> => {
    const writes = objects.burst(period);
    return player.play(() => writes.pop());
  };
  const playShare = (share: number): Promise<void> => {
    const endBytes = player.bytes + share * history.churn * bytes;
    return player.play(() => (player.bytes < endBytes ? objects.next() : undefined));
  };
  await playBurst(0);
  const start = { writes: player.writes, cpuSeconds: server.cpuSeconds(), bytes: writtenBytesOf(server) };
  const files: number[] = [];
  let countedBytes = 0;
  for (let period = 0; period < PERIODS; period++) {
    const prefix = objects.beginPeriod(period);
    if (prefix !== undefined)
      await client.kv.deleteRange(
        { key: Buffer.from(prefix), rangeEnd: Buffer.from(`${prefix}\xff`) },
        PATIENT,
      );
    if (period > 0) await client.lease.revoke(player.lease, PATIENT);
    player.lease = (await client.lease.grant(TTL_SECONDS.long, BigInt(period + 1))).ID;
    const shareBeforeBurst = history.burst?.at ?? 0;
    await playShare(shareBeforeBurst);
    await playBurst(period);
    await playShare(1 - shareBeforeBurst);
    if (history.hasReader && period === 2)
      await duringStalledDownload(server, () => writeLightly(player, objects, STALLED_SECONDS));
    const before = await metricsOf(server);
    await client.kv.compact({ revision: player.revision, physical: true }, PATIENT);
    const fileBytes = (await metricsOf(server))('etcd_mvcc_db_total_size_in_bytes');
    // Go etcd counts its whole file.
    countedBytes = Math.max(countedBytes, before('quorate_quota_backend_used_bytes') || fileBytes);
    files.push(fileBytes / MIB);
  }
  const cpuUs = (1e6 * (server.cpuSeconds() - start.cpuSeconds)) / (player.writes - start.writes);
  const writtenBytes = writtenBytesOf(server) - start.bytes;
  const lightPercent = await lightCpuPercent(server, player, objects);
  await expireLease(server, client, player);
  const metric = await metricsOf(server);
  const defragmentations = metric('etcd_disk_backend_defrag_duration_seconds_count');
  console.error(`files in MiB: ${files.map(Math.round).join(' ')}; defragmentations: ${defragmentations}`);
  const figures: Figure[] = [
    { name: 'largest file', unit: 'MiB', value: Math.max(...files) },
    { name: 'counted for the quota', unit: 'MiB', value: countedBytes / MIB },
    { name: 'CPU per write', unit: 'µs', value: cpuUs },
    { name: `CPU at ${LIGHT.perSecond} writes/s`, unit: '%', value: lightPercent },
    { name: 'longest commit', unit: 'ms', value: 1000 * metric('longest commit') },
    { name: 'written', unit: 'MiB', value: writtenBytes / MIB },
  ];
  return { figures, hash: (await client.maintenance.hashKv(server.url, 0, PATIENT)).hash };
}

function workloadOf(history: History, megabytes: number): Workload {
  const name = `${history.name}, ${megabytes} MB`;
  return {
    name,
    what: `${describeHistory(history)}; ${PERIODS} periods`,
    flags: [
      `--max-txn-ops=${TXN.operations}`,
      '--quota-backend-bytes=-1',
      '--snapshot-count=100',
      '--snapshot-catchup-entries=10',
    ],
    run: async (server) => {
      const { figures, hash } = await withClient(server, (client) =>
        measure(server, client, history, megabytes * 1e6),
      );
      assert.equal(hash, hashes.get(name) ?? hash, `${name}: the hashes differ`);
      hashes.set(name, hash);
      await server.kill();
      // 0.8 loses pages.
      if (programOf(server.contender) === join(root, 'bin', 'etcd')) {
        const census = pageCensus(join(server.dataDir, 'data', 'member', 'snap', 'db.lmdb', 'data.mdb'));
        assert.deepEqual(census, { lost: 0, listedAgain: 0 }, `${name}: ${JSON.stringify(census)}`);
      }
      return figures;
    },
  };
}

export const histories: readonly Workload[] = BENCH_HISTORIES.split(',').flatMap((name) =>
  BENCH_MEGABYTES.split(',').map((megabytes) => workloadOf(historyNamed(name), Number(megabytes))),
);
