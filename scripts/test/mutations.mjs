// `npm run simulate -- --mutations`: shows that the simulator's checkers can fail. Some seed must catch each deliberate bug, and pass
// without it. The recorded seed is a hint: it is tried first, and if a change has shifted its run, the search goes on.
//   NAME …       only the mutations whose name contains one of these
//   --refresh    record the seeds that were found, so that later runs need not search; without --mutations or a NAME, the regressions' too
//   --seeds N    the most seeds to try for one mutation
//   --rate N     run N seeds of each mutation and print how many catch it, to tune its settings
//   --jobs N     processes (default: one per core)
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { root, setUp } from '../setup.mjs';

const HINTS = join(root, 'test', 'simulation', 'mutation-seeds.json');
const SEARCH_SEEDS = 100;

const { values: options, positionals: names } = parseArgs({
  allowPositionals: true,
  options: {
    mutations: { type: 'boolean' },
    refresh: { type: 'boolean', default: false },
    seeds: { type: 'string' },
    rate: { type: 'string' },
    jobs: { type: 'string', default: String(availableParallelism()) },
  },
});
setUp();
const { bundleSimulator, forkSimulator } = await import('./simulation-bundle.mjs');
const { FULL_SIZE, MUTATIONS, profileOf, SIMULATION_NODE_OPTIONS } = await import(
  '../../packages/simulator/dist/index.js'
);

/** A process with the simulator, and with the mutation if one is given. A run stops at its first violation. */
async function startSimulator(mutation) {
  // A mutation mostly runs one seed, which is too short to repay V8's most expensive compiler.
  const nodeOptions = [...SIMULATION_NODE_OPTIONS, ...(mutation ? ['--no-turbofan'] : [])];
  const { child, run } = forkSimulator(await bundleSimulator(mutation), nodeOptions);
  let queue = Promise.resolve();
  const runNow = async (seed, settings) => {
    const { violation = null } = await run(seed, settings);
    if (violation?.checker === 'process')
      throw new Error(`seed ${seed} crashed the simulator, or did not end`);
    return violation;
  };
  return {
    run: (seed, settings) => (queue = queue.then(() => runNow(seed, settings))),
    end: () => child.kill(),
  };
}

/** Mutations often share a seed, whose run without a bug is then needed once. */
const controls = new Map();
function control(seed, settings) {
  const key = JSON.stringify([seed, settings]);
  if (!controls.has(key)) controls.set(key, unmutated.run(seed, settings));
  return controls.get(key);
}

/** Most recorded seeds are those of new clusters with the product's limits, so a change to a small limit does not shift them. */
const settingsOf = ({ profile, provoke }) =>
  profile === 'any' ? {} : { startsBelow: 0, ...FULL_SIZE, ...provoke?.settings };

function candidateSeeds({ profile, provoke }, count) {
  const seeds = [];
  for (let seed = 1; seeds.length < count; seed++)
    if (provoke || profile === 'any' || profileOf(seed) === profile) seeds.push(seed);
  return seeds;
}

/** @returns how the mutation was caught @throws Error if it was not */
async function check(mutation, simulator) {
  const { name, provoke } = mutation;
  const settings = settingsOf(mutation);
  const hinted = name in hints ? [hints[name]] : [];
  const budget = Number(options.seeds ?? provoke?.seeds ?? SEARCH_SEEDS);
  const seeds = [...new Set([...hinted, ...candidateSeeds(mutation, budget)])];
  for (const [tried, seed] of seeds.entries()) {
    const violation = await simulator.run(seed, settings);
    if (violation === null) continue;
    if (violation.message.includes('ReferenceError'))
      throw new Error(`its text is broken: ${violation.message}`);
    const unsound = await control(seed, settings);
    if (unsound !== null) {
      const replay = `npm run simulate -- --seed ${seed} --seeds 1 --settings '${JSON.stringify(settings)}'`;
      throw new Error(`seed ${seed} fails without it too (${unsound.checker}): ${replay}`);
    }
    if (hints[name] !== seed) stale++;
    hints[name] = seed;
    return `${violation.checker} at seed ${seed}${tried > 0 ? `, after ${tried} other seeds` : ''}`;
  }
  throw new Error(`${seeds.length} seeds miss it; give it settings that provoke it`);
}

async function measureRate(mutation, simulator) {
  const caught = [];
  for (const seed of candidateSeeds(mutation, Number(options.rate))) {
    const violation = await simulator.run(seed, settingsOf(mutation));
    if (violation !== null) caught.push(`${seed} ${violation.checker}`);
  }
  return `by ${caught.length} of ${options.rate} seeds (${caught.join(', ')})`;
}

function saveHints() {
  const current = MUTATIONS.filter(({ name }) => name in hints).map(({ name }) => [name, hints[name]]);
  writeFileSync(HINTS, `${JSON.stringify(Object.fromEntries(current), null, 2)}\n`);
}

const chosen = MUTATIONS.filter(
  ({ name }) => names.length === 0 || names.some((part) => name.includes(part)),
);
if (chosen.length === 0) throw new Error(`no mutation has a name that contains ${names.join(' or ')}`);
const hints = JSON.parse(readFileSync(HINTS, 'utf8'));
const unmutated = await startSimulator();
const waiting = chosen.values();
let failed = 0;
let stale = 0;

async function work() {
  for (const mutation of waiting) {
    const startedMs = performance.now();
    let simulator;
    try {
      simulator = await startSimulator(mutation);
      const how = await (options.rate === undefined ? check : measureRate)(mutation, simulator);
      console.log(
        `caught ${mutation.name}: ${how}, ${((performance.now() - startedMs) / 1000).toFixed(1)} s`,
      );
      if (options.refresh) saveHints();
    } catch (error) {
      failed++;
      console.log(`FAILED: ${mutation.name}: ${error.message}`);
    } finally {
      simulator?.end();
    }
  }
}

await Promise.all(Array.from({ length: Number(options.jobs) }, work));
unmutated.end();
if (stale > 0 && !options.refresh)
  console.log(`${stale} hints are stale; to save the search, run npm run simulate -- --refresh`);
console.log(`${chosen.length - failed} passed, ${failed} failed`);
if (options.refresh && !options.mutations && names.length === 0) {
  const regressions = join(root, 'test', 'dist', 'simulation', 'regressions.long.test.js');
  const args = [...SIMULATION_NODE_OPTIONS, '--test-reporter=spec', regressions, '--refresh'];
  if (spawnSync(process.execPath, args, { stdio: 'inherit' }).status !== 0) failed++;
}
process.exitCode = failed > 0 ? 1 : 0;
