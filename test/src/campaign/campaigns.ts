// What the product is put through before it is trusted: long runs in portions, each of which can be had by itself.
import { SIMULATION_NODE_OPTIONS, simulate } from '@quorate/simulator';
import { runKillCycles } from '../durability/kill-cycles.ts';
import { writeFailure } from '../fuzz/corpus.ts';
import { targetFiles } from '../fuzz/targets/index.ts';
import { fuzz } from '../fuzz/watch.ts';

export interface Campaign {
  readonly name: string;
  /** How much of it is asked for. */
  readonly wanted: number;
  /** How much is had at a time. */
  readonly portion: number;
  /** Built files whose code it runs. */
  readonly programs: readonly string[];
  /** Each portion begins with what the one before has found. */
  readonly isOneAfterTheOther: boolean;
  /** Flags of the process that passes a portion. */
  readonly nodeOptions?: readonly string[];
  /** Passes a portion, and returns its figures. @throws Error that says what went wrong and how to see it again */
  readonly run: (portion: number) => Promise<Readonly<Record<string, number>>>;
}

const THREADS = [
  'packages/storage/dist/backend/lmdb-worker.js',
  'packages/server/dist/snapshot/snapshot-build-worker.js',
  'packages/server/dist/snapshot/snapshot-file-worker.js',
  'packages/server/dist/snapshot/snapshot-intake-worker.js',
];

const SEEDS = 200;
const seeds: Campaign = {
  name: 'seeds',
  wanted: 10_000,
  portion: SEEDS,
  programs: ['packages/simulator/dist/index.js'],
  isOneAfterTheOther: false,
  nodeOptions: SIMULATION_NODE_OPTIONS,
  run: async (portion) => {
    const figures = { virtualHours: 0, statesCompared: 0, keysLinearizable: 0, keysUndecided: 0 };
    for (let seed = portion * SEEDS + 1; seed <= (portion + 1) * SEEDS; seed++) {
      const { violation, virtualMs, counts } = await simulate(seed);
      if (violation !== undefined)
        throw new Error(
          `seed ${seed}: ${violation.checker}: ${violation.message}\nnpm run simulate -- --seed ${seed} --seeds 1`,
        );
      figures.virtualHours += virtualMs / 3_600_000;
      figures.statesCompared += counts.get('states compared') ?? 0;
      figures.keysLinearizable += counts.get('key linearizable') ?? 0;
      figures.keysUndecided += counts.get('key undecided') ?? 0;
    }
    return figures;
  },
};

const KILLS = 100;
const kills: Campaign = {
  name: 'kills',
  wanted: 10_000,
  portion: KILLS,
  programs: ['packages/cli/dist/main.js', ...THREADS],
  isOneAfterTheOther: false,
  run: async () => {
    const options = { cycles: KILLS, maxLoadMs: 150, args: ['--snapshot-count', '2000'] };
    const { writes, acknowledged, duringStart } = await runKillCycles(options);
    if (acknowledged === 0) throw new Error('no write was acknowledged: the kills proved nothing');
    return { writes, acknowledged, duringStart };
  },
};

const INPUTS = 1_000_000;
/** Every fifth portion looks for what is new and keeps it; the others grow out of that, in half the time. */
const EXPLORING = 5;
function fuzzing(target: string, file: string): Campaign {
  return {
    name: `fuzz-${target}`,
    wanted: 10_000_000,
    portion: INPUTS,
    programs: [`test/dist/fuzz/targets/${file}.js`],
    isOneAfterTheOther: true,
    // The processor's time is what these runs take: helpers of the garbage collector wait for one another at its cost.
    nodeOptions: ['--single-threaded-gc'],
    run: async (portion) => {
      const { figures, finding } = await fuzz({
        target,
        seed: portion + 1,
        inputs: INPUTS,
        milliseconds: Number.POSITIVE_INFINITY,
        explore: portion % EXPLORING === 0,
        save: portion % EXPLORING === 0,
      });
      if (finding !== undefined) {
        const path = writeFailure('fuzz-failures', target, finding.input, finding.report);
        throw new Error(`${finding.report}input: ${path}`);
      }
      const { cpuSeconds, blocks } = figures;
      return { cpuSeconds, blocks };
    },
  };
}

/** All of them, in the order in which they are had. */
export async function campaigns(): Promise<Campaign[]> {
  const targets = await targetFiles();
  return [seeds, kills, ...[...targets].map(([target, file]) => fuzzing(target, file))];
}
