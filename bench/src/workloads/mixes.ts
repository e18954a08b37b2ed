// Reads beside writes, on disks of several speeds. The requests are in bench/loadgen/mix.go.
import { type Mix, mixedLoad } from '../go-load.ts';
import type { RunningServer } from '../servers.ts';
import type { AnyWorkload, Figure } from '../workload.ts';

const RATE = 1000;
const READ_PERCENTS = [10, 90];
const SYNC_DELAYS_MS = [0, 5];
/** A p99 of the rarer requests needs more than the default length. */
const LENGTH_FACTOR = 5;
/** Sends every kind of request thousands of times, so that no row measures the compiler. */
const WARM_UP: Mix = { rate: RATE, readShare: 1, clients: 16 };
const WARM_UP_SECONDS = 4;
const BESIDE = 'a prefix watch and 50 keepalives a second';

async function measure(members: readonly RunningServer[], mix: Mix, seconds: number): Promise<Figure[]> {
  const kinds = await mixedLoad(members, mix, seconds * LENGTH_FACTOR);
  return Object.entries(kinds).flatMap(([kind, { p50Ms, p99Ms }]) => [
    { name: `${kind} p50`, unit: 'ms', value: p50Ms },
    { name: `${kind} p99`, unit: 'ms', value: p99Ms },
  ]);
}

function gridLine(size: 1 | 3, syncDelayMs: number): AnyWorkload {
  const name = `${size === 1 ? '1 member' : '3 members'}, syncs +${syncDelayMs} ms`;
  const run = async (members: readonly RunningServer[], seconds: number): Promise<Figure[]> => {
    await mixedLoad(members, WARM_UP, WARM_UP_SECONDS);
    const figures: Figure[] = [];
    for (const percent of READ_PERCENTS) {
      const measured = await measure(members, { rate: RATE, readShare: percent / 100, clients: 0 }, seconds);
      figures.push(...measured.map((figure) => ({ ...figure, row: `${name}, ${percent} % reads` })));
    }
    return figures;
  };
  const setup = {
    name,
    what: `${RATE} linearizable gets and puts of 256 B a second at random times, without TLS, beside ${BESIDE}`,
    ...(syncDelayMs > 0 && { syncDelayMs }),
  };
  return size === 1
    ? { ...setup, run: (member, seconds) => run([member], seconds) }
    : { ...setup, runCluster: ({ members }, seconds) => run(members, seconds) };
}

export const mixes: readonly AnyWorkload[] = [
  {
    name: '1 member, syncs +1 ms, 4 busy writers',
    what: `200 linearizable gets a second, beside four clients that put without a pause, ${BESIDE}`,
    syncDelayMs: 1,
    async run(member, seconds) {
      await mixedLoad([member], WARM_UP, WARM_UP_SECONDS);
      return measure([member], { rate: 200, readShare: 1, clients: 4 }, seconds);
    },
  },
  ...([1, 3] as const).flatMap((size) => SYNC_DELAYS_MS.map((delayMs) => gridLine(size, delayMs))),
];
