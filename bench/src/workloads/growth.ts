// Searches for requests that hold the main thread, or whose cost grows faster than their size. A turn is measured by the main
// thread's CPU time, so other load on the machine hardly changes it.
import { setTimeout as sleep } from 'node:timers/promises';
import { isSelected } from '../../../test/dist/harness/settings.js';
import { authDimensions } from '../growth/auth.ts';
import { Client, type FrontEnd } from '../growth/client.ts';
import type { Case, Dimension } from '../growth/dimension.ts';
import { keyDimensions } from '../growth/keys.ts';
import { leaseDimensions } from '../growth/leases.ts';
import { v2Dimensions } from '../growth/v2.ts';
import { watchDimensions } from '../growth/watches.ts';
import { type RunningServer, type Setup, startServer } from '../servers.ts';
import type { Figure, Workload } from '../workload.ts';
import { LOOP_PROBE, loopReport } from './stalls.ts';

const FACTOR = 10;
const MAX_TURN_MS = 100;
const MAX_GROWTH = 15;
/** The kernel reports a process's CPU time in units of 10 ms, so a smaller cost counts as this much in a ratio. */
const MIN_CPU_MS = 20;
/** Longer than the interval between commits of the store. */
const QUIET_MS = 110;

const setup: Setup = {
  nodeFlags: LOOP_PROBE,
  flags: [
    '--max-txn-ops=100000',
    '--bcrypt-cost=4',
    '--auth-token-ttl=3600',
    '--unsafe-no-fsync',
    '--strict-reconfig-check=false',
  ],
};

export const dimensions: readonly Dimension[] = [
  ...keyDimensions,
  ...watchDimensions,
  ...leaseDimensions,
  ...authDimensions,
  ...v2Dimensions,
];

interface Row extends Case {
  readonly label: string;
  readonly frontEnd: FrontEnd;
}

interface Cost {
  readonly turnMs: number;
  readonly cpuMs: number;
}

/** A member with one dimension at one size. */
interface Subject {
  readonly server: RunningServer;
  readonly client: Client;
  readonly size: number;
}

function selectedRows({ name, cases }: Dimension): Row[] {
  const rows = cases.flatMap((one) =>
    one.frontEnds.map((frontEnd) => ({
      ...one,
      frontEnd,
      label: `${name}: ${[one.method, one.variant, frontEnd].filter(Boolean).join(', ')}`,
    })),
  );
  return rows.filter(({ label }) => isSelected(label));
}

/** Waits for the work that follows a response, such as a commit. */
async function settle(server: RunningServer): Promise<void> {
  for (let previous = -1; (server.cpuSeconds() - previous) * 1000 >= MIN_CPU_MS - 1; await sleep(QUIET_MS))
    previous = server.cpuSeconds();
}

async function measure(
  { frontEnd, before, run, after, refusal }: Row,
  { server, client, size }: Subject,
): Promise<Cost> {
  client.frontEnd = frontEnd;
  await before?.(client, size).then(() => settle(server));
  await loopReport(server);
  const startSeconds = server.cpuSeconds();
  const failure = await run(client, size).then(() => undefined, String);
  client.closeStreams();
  await settle(server);
  const cpuMs = (server.cpuSeconds() - startSeconds) * 1000;
  const turnMs = (await loopReport(server))?.ranMs ?? Number.NaN;
  await after?.(client, size).then(() => settle(server));
  if (!(refusal?.test(failure ?? '') ?? failure === undefined))
    throw new Error(`at ${size}: ${failure ?? 'not refused'}`);
  return { turnMs, cpuMs };
}

/** Prints the row. Returns its longest turn and its growth, unless it failed. */
async function compare(
  row: Row,
  subjects: readonly Subject[],
): Promise<{ turnMs: number; growth: number }[]> {
  const costs: Cost[] = [];
  for (const result of await Promise.allSettled(subjects.map((subject) => measure(row, subject)))) {
    if (result.status === 'fulfilled') costs.push(result.value);
    else console.log(`${row.label} FAILED ${(result.reason as Error).message}`);
  }
  const [small, large] = costs;
  if (small === undefined || large === undefined) {
    process.exitCode = 1;
    return [];
  }
  const turnMs = Math.max(small.turnMs, large.turnMs);
  const growth = large.cpuMs / Math.max(small.cpuMs, MIN_CPU_MS);
  const both = (field: keyof Cost): string =>
    costs.map((cost) => cost[field].toFixed(0).padStart(5)).join(' →');
  const marks = (turnMs > MAX_TURN_MS ? ' LONG TURN' : '') + (growth > MAX_GROWTH ? ' STEEP' : '');
  console.log(
    `${row.label.padEnd(60)} turn${both('turnMs')} ms, CPU${both('cpuMs')} ms, ${growth.toFixed(1)}×${marks}`,
  );
  return [{ turnMs, growth }];
}

async function run(dimension: Dimension, first: RunningServer): Promise<Figure[]> {
  const second = await startServer('quorate', first.port + 2, setup);
  const subjects = [first, second].map((server, n) => ({
    server,
    client: new Client(server.port),
    size: dimension.size * FACTOR ** n,
  }));
  try {
    console.log(`${dimension.name}: ${subjects.map(({ size }) => size).join(' → ')}`);
    await Promise.all(subjects.map(({ client, size }) => dimension.setUp?.(client, size)));
    await Promise.all([first, second].map(settle));
    const results = [];
    for (const row of selectedRows(dimension)) results.push(...(await compare(row, subjects)));
    return [
      { name: 'longest turn', unit: 'ms', value: Math.max(0, ...results.map(({ turnMs }) => turnMs)) },
      { name: 'steepest growth', unit: '×', value: Math.max(0, ...results.map(({ growth }) => growth)) },
    ];
  } finally {
    for (const { client } of subjects) client.close();
    await second.dispose();
  }
}

export const growth: readonly Workload[] = dimensions
  .filter((dimension) => selectedRows(dimension).length > 0)
  .map((dimension) => ({
    ...setup,
    name: `growing ${dimension.name}`,
    what: `one member without fsync at ${dimension.size}, and one at ${FACTOR} times that`,
    run: (server) => run(dimension, server),
  }));
