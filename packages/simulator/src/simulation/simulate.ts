// One run: a seed in, a result out.
import { type LimitValues, withProbes } from '@quorate/base';
import { ageCluster } from './aged-cluster.ts';
import { HealWorld } from './healing/heal-world.ts';
import { isOutageSearch, searchOutage } from './healing/outages/search.ts';
import { compareRunbook } from './healing/runbooks/compare.ts';
import { inMacrotask } from './microtasks.ts';
import { drawSettings, type GivenSettings, type SimSettings } from './settings.ts';
import { type SimResult, World } from './world.ts';

export interface SimulateOptions {
  /** Overrides the settings that the seed draws. */
  readonly settings?: GivenSettings;
  /** Told every line of the timeline as it happens. */
  readonly onTrace?: (line: string) => void;
  /** Runs beside the clients and the drawn faults. */
  readonly script?: (world: World) => void;
}

/**
 * Node.js options for processes that run many seeds, one process per core. Most objects of a run are short-lived, so a large
 * young generation saves copying, and a large old generation saves full collections. GC helper threads would slow down the other
 * processes.
 */
export const SIMULATION_NODE_OPTIONS: readonly string[] = [
  '--max-semi-space-size=32',
  '--min-semi-space-size=32',
  '--initial-old-space-size=256',
  '--single-threaded-gc',
  // Code that only one profile runs would be discarded and compiled again between its seeds.
  '--no-flush-bytecode',
];

/** Simulates a cluster under a seed. Runs in one turn of the event loop. */
export async function simulate(
  seed: number,
  options: SimulateOptions = {},
): Promise<SimResult & { readonly marks: readonly string[] }> {
  const settings = drawSettings(seed, options.settings);
  const probes = { limits: limitsOf(settings), marks: new Set<string>() };
  const strays: unknown[] = [];
  const onStray = (reason: unknown): void => {
    strays.push(reason);
  };
  process.on('unhandledRejection', onStray);
  try {
    const run = await inMacrotask(() =>
      withProbes(probes, () => {
        if (isOutageSearch(settings.runbook)) return searchOutage(seed, settings, options.onTrace);
        if (settings.runbook !== '') return compareRunbook(seed, settings, options.onTrace);
        if (settings.selfHeal) return new HealWorld(seed, settings, options.onTrace).run();
        const world = new World(seed, settings, options.onTrace);
        if (settings.startsBelow > 0) ageCluster(world);
        options.script?.(world);
        return world.run();
      }),
    );
    const result = { ...run, marks: [...probes.marks] };
    // Node.js reports unhandled rejections at the end of the turn.
    await new Promise((resolve) => setImmediate(resolve));
    const stray = strays.find((reason) => !isPowerLoss(reason));
    if (stray === undefined || result.violation !== undefined) return result;
    const message = stray instanceof Error ? (stray.stack ?? stray.message) : String(stray);
    return { ...result, violation: { checker: 'unhandled-rejection', message, atMs: result.virtualMs } };
  } finally {
    process.off('unhandledRejection', onStray);
  }
}

function limitsOf({ appendBytes, inflightAppends, smallLimits, limits }: SimSettings): LimitValues {
  return {
    ...(appendBytes > 0 && { appendBytes }),
    ...(inflightAppends > 0 && { windowAppends: inflightAppends }),
    MAX_RESERVE_BYTES: 16 * 1024,
    // The product's number depends on the machine's cores.
    HASH_THREADS: 1,
    ...smallLimits,
    ...limits,
  };
}

function isPowerLoss(reason: unknown): boolean {
  for (let error = reason; error instanceof Error; error = error.cause) {
    if (error.name === 'SimCrash') return true;
  }
  return false;
}
