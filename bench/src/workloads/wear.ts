// What a light, steady load and a compaction write to the block device, including the file system's journal.
import { setTimeout as sleep } from 'node:timers/promises';
import { PutRequest } from '@quorate/proto';
import type { GrpcChannel } from '@quorate/wire';
import { openChannels } from '../load.ts';
import type { LoopVolume } from '../loop-volume.ts';
import type { Workload } from '../workload.ts';
import { ageStore, COMPACTIONS } from './aged-store.ts';
import { fill, keyOf } from './key-value.ts';
import { withClient } from './large-store.ts';
import { databaseMb } from './scale.ts';

const RATE = 20;
const KEYS = 1000;
const VALUE = Buffer.alloc(256, 'v');
const LONG_INTERVAL_SECONDS = 5;
const COMPACTION_PERIOD_SECONDS = 300;
const SECONDS_PER_DAY = 86_400;

function wearWith(name: string, flags: readonly string[]): Workload {
  return {
    name,
    what: `one member alone on ext4 on a loop device; ${RATE} puts/s of ${VALUE.length} B to ${KEYS} existing keys, after ${COMPACTIONS} compactions`,
    flags,
    ownVolumes: true,
    run: async (server, seconds) => {
      const volume = server.volume as LoopVolume;
      const [channel] = (await openChannels(server.port, 1)) as [GrpcChannel];
      const put = (at: number): Promise<unknown> =>
        channel.unary(
          '/etcdserverpb.KV/Put',
          PutRequest.encode(PutRequest.create({ key: keyOf(at % KEYS), value: VALUE })),
        );
      const putSteadily = async (count: number): Promise<void> => {
        const startMs = performance.now();
        for (let at = 1; at <= count; at++) {
          await put(at);
          await sleep(Math.max(0, startMs + (1000 * at) / RATE - performance.now()));
        }
      };
      await Promise.all(Array.from({ length: KEYS }, (_, at) => put(at)));
      await withClient(server, (client) =>
        ageStore(client, { keys: KEYS, value: VALUE, putsPerPeriod: RATE * COMPACTION_PERIOD_SECONDS }),
      );
      // The commits of the setup must not count.
      await putSteadily(RATE * (LONG_INTERVAL_SECONDS + 1));
      const before = volume.writtenBytes();
      const measuredSeconds = Math.ceil(seconds) * LONG_INTERVAL_SECONDS;
      await putSteadily(RATE * measuredSeconds);
      const bytesPerSecond = (volume.writtenBytes() - before) / measuredSeconds;
      channel.close({ force: true });
      return [{ name: 'written', unit: 'GB a day', value: (bytesPerSecond * SECONDS_PER_DAY) / 1e9 }];
    },
  };
}

const AGED = { keys: 20_000, value: Buffer.alloc(1024, 'v'), putsPerPeriod: 60_000 };
/** Long enough for the last commit. */
const SETTLE_MS = 1500;

const compaction: Workload = {
  name: 'third compaction',
  what: `${AGED.keys} keys of 1 KiB, updated in random order and compacted ${AGED.putsPerPeriod} revisions behind`,
  ownVolumes: true,
  run: async (server) => {
    const writtenBytes = (): Promise<number> =>
      sleep(SETTLE_MS).then(() => (server.volume as LoopVolume).writtenBytes());
    let before = 0;
    const beforeCompaction = async (): Promise<void> => {
      before = await writtenBytes();
    };
    await fill(server.port, AGED.keys, AGED.value);
    await withClient(server, (client) => ageStore(client, { ...AGED, beforeCompaction }));
    return [
      { name: 'written', unit: 'MiB', value: ((await writtenBytes()) - before) / 2 ** 20 },
      { name: 'database', unit: 'MiB', value: await databaseMb(server.port) },
    ];
  },
};

export const wear: readonly Workload[] = [
  wearWith('default settings', []),
  wearWith(`batch interval of ${LONG_INTERVAL_SECONDS} s`, [
    `--backend-batch-interval=${LONG_INTERVAL_SECONDS}s`,
  ]),
  compaction,
];
