// How memory, disk and restart grow with the number of keys. Not part of the default run: five million keys take minutes.

import { setTimeout as sleep } from 'node:timers/promises';
import { PutRequest, RequestOp, StatusResponse, TxnRequest } from '@quorate/proto';
import { openChannels } from '../load.ts';
import type { RunningServer } from '../servers.ts';
import type { Figure, Workload } from '../workload.ts';

const MILLIONS = (process.env['BENCH_MILLIONS'] ?? '5').split(',').map(Number);
const VALUE = Buffer.alloc(32, 'v');
const MILLION = 1_000_000;
const PUTS_PER_TXN = 100;
/** The wait after a restart, until the memory that it left behind has been released. */
const SETTLE_MS = 3000;
/** Keys are created in the order of n × STRIDE modulo a power of two. Each occurs once, in an order that favours no index. */
const STRIDE = 2_654_435_761;
const KEY_SPACE = 2 ** 28;

function scatteredKey(n: number): Uint8Array {
  const scattered = Number((BigInt(n) * BigInt(STRIDE)) % BigInt(KEY_SPACE));
  return Buffer.from(`/registry/pods/${scattered.toString(16).padStart(8, '0')}`, 'latin1');
}

async function load(port: number, from: number, to: number): Promise<number> {
  const [channel] = await openChannels(port, 1);
  const begun = performance.now();
  let next = from;
  const worker = async (): Promise<void> => {
    while (next < to) {
      const success: RequestOp[] = [];
      for (let n = 0; n < PUTS_PER_TXN && next < to; n++) {
        success.push(
          RequestOp.create({ requestPut: PutRequest.create({ key: scatteredKey(next++), value: VALUE }) }),
        );
      }
      await channel?.unary('/etcdserverpb.KV/Txn', TxnRequest.encode(TxnRequest.create({ success })));
    }
  };
  await Promise.all(Array.from({ length: 16 }, worker));
  channel?.close();
  return (performance.now() - begun) / 1000;
}

export async function databaseMb(port: number): Promise<number> {
  const [channel] = await openChannels(port, 1);
  const answer = await channel?.unary('/etcdserverpb.Maintenance/Status', new Uint8Array(0));
  channel?.close();
  return StatusResponse.decode(answer as Uint8Array).dbSize / 2 ** 20;
}

async function run(server: RunningServer): Promise<Figure[]> {
  const figures: Figure[] = [];
  let loaded = 0;
  for (const millions of MILLIONS) {
    const seconds = await load(server.port, loaded, millions * MILLION);
    const perSecond = (millions * MILLION - loaded) / seconds;
    loaded = millions * MILLION;
    const rss = server.rssMb();
    const disk = await databaseMb(server.port);
    const restart = await server.restart();
    await sleep(SETTLE_MS);
    const add = (name: string, value: number, unit: string): void => {
      figures.push({ row: `${millions} M keys`, name, unit, value });
    };
    add('loaded at', perSecond, 'keys/s');
    add('RSS', rss, 'MiB');
    add('database', disk, 'MiB');
    add('restart', restart, 's');
    add('RSS after restart', server.rssMb(), 'MiB');
  }
  return figures;
}

export const scale: Workload = {
  name: 'scale',
  what: `${MILLIONS.join(', ')} million keys of 23 bytes in scattered order with 32-byte values, loaded into one member in transactions of 100 puts`,
  run,
};
