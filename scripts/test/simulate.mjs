// `npm run simulate`: runs one whole cluster per seed, in virtual time.
//   --seeds N      number of seeds (default 100)         --seed S     the first seed (default 1)
//   --minutes M    a time limit instead                  --trace      print each timeline as it runs
//   --settings J   JSON that overrides drawn settings    --no-shrink  do not minimize a failure
//   --keep-going   do not stop at the first failure      --profile P  of the seeds, only those with this profile
//   --jobs N       processes (default: one per core)     --mutations, --refresh  see mutations.mjs
//   --fresh        derive the second half of the seeds from the commit, or from TEST_SEED
//   --marks        fail unless the other seeds reach every coverage mark
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { setUp } from '../setup.mjs';
import { requiredMarks, seedOffset, seedSource } from './simulation-plan.mjs';

if (process.argv.includes('--mutations') || process.argv.includes('--refresh')) {
  await import('./mutations.mjs');
  process.exit();
}

const { values: options } = parseArgs({
  options: {
    seeds: { type: 'string' },
    jobs: { type: 'string', default: String(availableParallelism()) },
    seed: { type: 'string', default: '1' },
    minutes: { type: 'string' },
    settings: { type: 'string', default: '{}' },
    profile: { type: 'string' },
    fresh: { type: 'boolean', default: false },
    marks: { type: 'boolean', default: false },
    trace: { type: 'boolean', default: false },
    'no-shrink': { type: 'boolean', default: false },
    'keep-going': { type: 'boolean', default: false },
  },
});

setUp();
const { bundleSimulator, forkSimulator } = await import('./simulation-bundle.mjs');
const {
  changedSettings,
  drawSettings,
  PROFILE_NAMES,
  PROFILE_PERIOD,
  profileOf,
  SIMULATION_NODE_OPTIONS,
  shrink,
  simulate,
} = await import(new URL('../../packages/simulator/dist/index.js', import.meta.url).href);

for (const profile of [options.profile, JSON.parse(options.settings).profile]) {
  if (profile === undefined || PROFILE_NAMES.includes(profile)) continue;
  console.error(`unknown profile "${profile}"; use one of ${PROFILE_NAMES.join(', ')}`);
  process.exit(2);
}
if (options.fresh && options.seeds === undefined) {
  console.error('--fresh needs --seeds');
  process.exit(2);
}
await runSeeds();

async function runSeeds() {
  const settings = JSON.parse(options.settings);
  const first = Number(options.seed);
  const count =
    options.seeds !== undefined ? Number(options.seeds) : options.minutes !== undefined ? Infinity : 100;
  const untilMs =
    options.minutes === undefined ? Infinity : performance.now() + Number(options.minutes) * 60_000;
  const fixedEnd = first + (options.fresh ? Math.ceil(count / 2) : count);
  const offset = options.fresh ? seedOffset(seedSource(), PROFILE_PERIOD) : 0;
  if (options.fresh) console.log(`new seeds from ${fixedEnd + offset} on, derived from ${seedSource()}`);
  const missedMarks = new Set(options.marks ? requiredMarks(settings) : []);
  const totals = new Map();
  const failures = [];
  const startedMs = performance.now();
  let virtualMs = 0;
  let events = 0;
  let done = 0;
  let seed = first;
  let toldMs = startedMs;
  const figures = () => {
    const seconds = (performance.now() - startedMs) / 1000;
    const hours = virtualMs / 3_600_000;
    return `${done} seeds, ${(done / seconds).toFixed(1)}/s, ${hours.toFixed(2)} virtual hours, ${(hours / seconds).toFixed(3)}/s, ${(events / seconds / 1000).toFixed(0)} k events/s, ${failures.length} failed`;
  };
  const isOver = () =>
    seed >= first + count || performance.now() >= untilMs || (failures.length > 0 && !options['keep-going']);
  const take = (result) => {
    done++;
    virtualMs += result.virtualMs;
    events += result.events;
    for (const [name, number] of result.counts) totals.set(name, (totals.get(name) ?? 0) + number);
    for (const mark of result.marks) {
      totals.set(`mark: ${mark}`, (totals.get(`mark: ${mark}`) ?? 0) + 1);
      if (result.seed < fixedEnd) missedMarks.delete(mark);
    }
    if (result.violation !== undefined) {
      failures.push(result);
      process.stderr.write(`seed ${result.seed} failed: ${result.violation.checker}\n`);
    }
    if (performance.now() - toldMs < (process.stderr.isTTY ? 1000 : 30_000)) return;
    toldMs = performance.now();
    process.stderr.write(process.stderr.isTTY ? `\r${figures()}   ` : `${figures()}\n`);
  };
  const jobs = Math.max(1, Math.min(Number(options.jobs), count));
  // A replay runs the modules, so that its stack traces name them.
  const bundle = options.trace || count <= 1 ? undefined : await bundleSimulator();
  const runners =
    bundle === undefined ? [inThisProcess()] : Array.from({ length: jobs }, () => inAProcess(bundle));
  await Promise.all(
    runners.map(async ({ run, end }) => {
      while (!isOver()) {
        const next = seed < fixedEnd ? seed : seed + offset;
        seed++;
        if (options.profile === undefined || options.profile === profileOf(next))
          take(await run(next, settings));
      }
      end();
    }),
  );
  // Report the smallest seed first, whichever failed first.
  failures.sort((a, b) => a.seed - b.seed);
  if (process.stderr.isTTY) process.stderr.write('\n');
  console.log(`\n${figures()}`);
  for (const [name, number] of [...totals].sort()) console.log(`  ${name.padEnd(40)} ${number}`);
  for (const failure of failures) await tellFailure(failure.seed, settings, failure);
  for (const { seed: failed, violation } of failures)
    console.log(
      `FAILED: seed ${failed}: ${violation.checker}\n    ${replayOf(failed, settings)}\n${violation.message.replace(/^/gm, '    ')}`,
    );
  // A failure ends the run before all seeds have had their turn.
  if (failures.length === 0)
    for (const mark of missedMarks) console.log(`FAILED: no fixed seed reaches the mark "${mark}"`);
  process.exitCode = failures.length + missedMarks.size > 0 ? 1 : 0;
}

function replayOf(seed, settings) {
  const given = Object.keys(settings).length === 0 ? '' : ` --settings '${JSON.stringify(settings)}'`;
  return `replay: npm run simulate -- --seed ${seed} --seeds 1 --trace${given}`;
}

/** Runs seeds in this process, so that their timelines can be printed as they happen. */
function inThisProcess() {
  const onTrace = options.trace ? (line) => console.log(line) : undefined;
  return { run: (seed, settings) => simulate(seed, { settings, onTrace }), end() {} };
}

/** Runs seeds in a child process. If it exits by itself, its current seed has failed, and a new process takes over. */
function inAProcess(bundle) {
  let simulator;
  return {
    run(seed, settings) {
      if (simulator?.child.connected !== true) simulator = forkSimulator(bundle, SIMULATION_NODE_OPTIONS);
      return simulator.run(seed, settings);
    },
    end: () => simulator?.child.connected && simulator.child.disconnect(),
  };
}

async function tellFailure(seed, settings, result) {
  const { checker, message, atMs } = result.violation;
  console.log(`\nseed ${seed}: ${checker} at ${(atMs / 1000).toFixed(3)} s of virtual time\n${message}\n`);
  console.log(result.timeline.slice(-50).join('\n'));
  console.log(`\nsmall limits: ${JSON.stringify(drawSettings(seed, settings).smallLimits)}`);
  console.log(replayOf(seed, settings));
  // Shrinking runs in this process, which would crash or hang too.
  if (options['no-shrink'] || checker === 'process') return;
  const small = await shrink(seed, settings, result);
  const changed = changedSettings(seed, small.settings);
  console.log(
    `\nsmaller (${small.runs} runs): ${small.result.events} events instead of ${result.events}; faults left:`,
  );
  for (const line of small.result.timeline) if (line.includes(' fault ')) console.log(line);
  console.log(replayOf(seed, changed));
  console.log(
    `to keep it: test/simulation/regressions/NAME.json ← ${JSON.stringify({ mark: 'A coverageMark IN THE FIXED BRANCH', seed, settings: changed })}`,
  );
}
