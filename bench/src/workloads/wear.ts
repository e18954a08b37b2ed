// What a light, steady load writes to the block device, including the file system's journal.
import { setTimeout as sleep } from 'node:timers/promises';
import { PutRequest } from '@quorate/proto';
import type { GrpcChannel } from '@quorate/wire';
import { openChannels } from '../load.ts';
import type { LoopVolume } from '../loop-volume.ts';
import type { Workload } from '../workload.ts';
import { keyOf } from './key-value.ts';

const RATE = 20;
const KEYS = 1000;
const VALUE = Buffer.alloc(256, 'v');
const LONG_INTERVAL_SECONDS = 5;
const SECONDS_PER_DAY = 86_400;

function wearWith(name: string, flags: readonly string[]): Workload {
  return {
    name,
    what: `one member alone on ext4 on a loop device; ${RATE} puts/s of ${VALUE.length} B to ${KEYS} existing keys`,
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
      // The commit of the initial keys must not count.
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

export const wear: readonly Workload[] = [
  wearWith('default settings', []),
  wearWith(`batch interval of ${LONG_INTERVAL_SECONDS} s`, [
    `--backend-batch-interval=${LONG_INTERVAL_SECONDS}s`,
  ]),
];
