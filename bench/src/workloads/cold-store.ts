// A store that is not in the page cache, on a disk whose reads take as long as those of a network disk.
import { setTimeout as sleep } from 'node:timers/promises';
import { seededRandom } from '@quorate/base';
import type { EtcdClient } from '@quorate/client';
import type { LoopVolume } from '../loop-volume.ts';
import { GetProbe } from '../probes/get-probe.ts';
import type { RunningServer } from '../servers.ts';
import type { Figure, Workload } from '../workload.ts';
import { snapshotSeconds, withClient } from './large-store.ts';
import { databaseMb } from './scale.ts';

const READ_DELAY_MS = 1;
const KEYS = 81_000;
const VALUE = Buffer.alloc(1024, 'v');
const TXN_KEYS = 100;
const WRITERS = 8;
const REWRITES = 6;
const REWRITTEN_SHARE = 1 / 3;
const LISTS = 4;
const LIST_KEYS = 5000;
const PROBE_KEY = Buffer.from('probe');
const PROBE_START_MS = 1500;

const keyOf = (n: number): Buffer => Buffer.from(`k${String(n).padStart(8, '0')}`);

async function write(client: EtcdClient, numbers: number[]): Promise<void> {
  const writer = async (): Promise<void> => {
    while (numbers.length > 0) {
      const keys = numbers.splice(-TXN_KEYS).map(keyOf);
      await client.kv.txn({ success: keys.map((key) => ({ requestPut: { key, value: VALUE } })) });
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, writer));
}

/** In a new store, the order of the keys, that of the tree and that of the file are all the same. */
async function fillAndAge(client: EtcdClient): Promise<void> {
  const random = seededRandom(1);
  for (let round = 0; round <= REWRITES; round++) {
    const shuffled = Array.from({ length: KEYS }, (_, n) => ({ n, rank: random.nextBelow(2 ** 30) }))
      .sort((a, b) => a.rank - b.rank)
      .map(({ n }) => n);
    await write(client, round === 0 ? shuffled : shuffled.slice(0, KEYS * REWRITTEN_SHARE));
    const { header } = await client.kv.put(PROBE_KEY, '');
    await client.kv.compact({ revision: header?.revision ?? 0, physical: true });
  }
}

async function listBesideGets(
  server: RunningServer,
  client: EtcdClient,
  evict: () => void,
): Promise<Figure[]> {
  const list = async (at: number): Promise<void> => {
    const range = { key: keyOf(at * LIST_KEYS), rangeEnd: keyOf((at + 1) * LIST_KEYS) };
    const { kvs } = await client.kv.range(range, { timeoutMs: 600_000 });
    if (kvs.length !== LIST_KEYS) throw new Error(`a list returned ${kvs.length} keys`);
  };
  const probe = new GetProbe(server.port, PROBE_KEY);
  try {
    evict();
    await sleep(PROBE_START_MS);
    await probe.take();
    const startMs = performance.now();
    await Promise.all(Array.from({ length: LISTS }, (_, at) => list(at)));
    const seconds = (performance.now() - startMs) / 1000;
    const [, p99, longest] = await probe.take();
    return [
      { name: `${LISTS} lists`, unit: 's', value: seconds },
      { name: 'get p99 beside the lists', unit: 'ms', value: p99 },
      { name: 'longest get beside the lists', unit: 'ms', value: longest },
    ];
  } finally {
    probe.stop();
  }
}

export const coldStore: Workload = {
  name: 'cold store',
  what:
    `one member with ${KEYS} keys of 1 KiB, of which a third were rewritten and compacted ${REWRITES} times. Disk reads take ` +
    `${READ_DELAY_MS} ms more, and the data is evicted from the page cache before each step. A list has ${LIST_KEYS} keys`,
  // A start would otherwise mostly measure the replay of the large txns that filled the store.
  flags: ['--snapshot-count=100', '--max-wals=2'],
  ownVolumes: true,
  run: async (server) => {
    const volume = server.volume as LoopVolume;
    const evict = (): void => volume.evict(server.pid());
    await withClient(server, fillAndAge);
    const startSeconds = await server.restart(() => volume.remountSlow(READ_DELAY_MS));
    return withClient(server, async (client) => {
      const lists = await listBesideGets(server, client, evict);
      evict();
      return [
        { name: 'database', unit: 'MiB', value: await databaseMb(server.port) },
        { name: 'start after a reboot', unit: 's', value: startSeconds },
        ...lists,
        { name: 'snapshot', unit: 's', value: await snapshotSeconds(client, KEYS * VALUE.length) },
      ];
    });
  },
};
