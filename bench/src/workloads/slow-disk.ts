// Tail latency of three members whose syncs take as long as those of a network disk.
import { goLoad, type Job, type Latencies } from '../go-load.ts';
import type { ClusterWorkload, Figure } from '../workload.ts';

const SYNC_DELAY_MS = 5;
const FIRST_PUTS = 60_000;
const RATE = 1000;
/** A p99.9 needs many more requests than a throughput does. */
const STEADY_LENGTH_FACTOR = 5;
const put = { operation: 'put', keys: 1_000_000 } as const;

function percentiles(row: string, { p50Ms, p99Ms, p999Ms }: Latencies): Figure[] {
  return [
    { row, name: 'p50', unit: 'ms', value: p50Ms },
    { row, name: 'p99', unit: 'ms', value: p99Ms },
    { row, name: 'p99.9', unit: 'ms', value: p999Ms },
  ];
}

export const slowDisk: ClusterWorkload = {
  name: 'slow disk',
  what: `three plaintext members, every sync delayed by ${SYNC_DELAY_MS} ms; a burst on new members, then a fixed rate`,
  syncDelayMs: SYNC_DELAY_MS,
  runCluster: async (cluster, seconds) => {
    const burst: Job = { ...put, valueBytes: 256, connections: 100, clients: 1000 };
    const first = await goLoad(cluster, burst, { requests: FIRST_PUTS });
    const paced: Job = { ...put, valueBytes: 1024, connections: 12, clients: 12, rate: RATE };
    const steady = await goLoad(cluster, paced, { seconds: seconds * STEADY_LENGTH_FACTOR });
    return [
      ...percentiles(`steady ${RATE} puts/s of 1 KiB`, steady),
      ...percentiles(`first ${FIRST_PUTS} puts of 256 B (100 × 1000)`, first),
    ];
  },
};
