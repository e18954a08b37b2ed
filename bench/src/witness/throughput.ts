// Compares clusters that run side by side. They get the load in short turns, so that a change in the machine's speed affects all.
import { goLoad, type Job, type JobResult } from '../go-load.ts';
import type { RunningCluster } from '../servers.ts';
import { median } from '../statistics.ts';
import type { Figure } from '../workload.ts';

const JOB: Job = { operation: 'put', connections: 6, clients: 64, valueBytes: 256, keys: 10_000 };
/** A new member's CPU time for a put keeps falling until its hot code is optimized. */
const WARM_UP_REQUESTS = 300_000;
/** Over only a few turns, even two pairs with the same flags differ by a tenth. */
const TURNS = 30;
/** The length of a turn, as a share of `--seconds`. */
const TURN_SHARE = 0.35;
const MEASURES = [
  ['throughput', 'puts/s', 'perSecond'],
  ['p50', 'ms', 'p50Ms'],
  ['p99', 'ms', 'p99Ms'],
  ['CPU per put', 'µs', 'serverCpuUs'],
] as const;

/** @param plain a pair without the flag, with which the others are compared turn by turn */
export async function throughputs(
  clusters: Readonly<Record<string, RunningCluster>>,
  seconds: number,
  plain?: RunningCluster,
): Promise<Figure[]> {
  const all = Object.entries({ ...clusters, ...(plain && { 'without the flag': plain }) }).map(
    ([row, cluster]) => ({ row, cluster, turns: [] as JobResult[] }),
  );
  for (const { cluster } of all) await goLoad(cluster, JOB, { requests: WARM_UP_REQUESTS });
  for (let turn = 0; turn < TURNS; turn++) {
    const first = turn % all.length;
    for (const { cluster, turns } of [...all.slice(first), ...all.slice(0, first)])
      turns.push(await goLoad(cluster, JOB, { seconds: seconds * TURN_SHARE }));
  }
  const baseline = all.find(({ cluster }) => cluster === plain)?.turns;
  return all.flatMap(({ row, turns }) =>
    MEASURES.flatMap(([name, unit, field]) => {
      const figure = { row, name, unit, value: median(turns.map((turn) => turn[field])) };
      if (baseline === undefined || baseline === turns) return [figure];
      const shares = turns.map((turn, at) => (100 * turn[field]) / (baseline[at] as JobResult)[field]);
      return [
        figure,
        { row, name: `relative ${name}`, unit: '% of a pair without the flag', value: median(shares) },
      ];
    }),
  );
}
