// `npm run mutate`: makes random small changes to the core, one at a time, and reports those that no test notices.
//   ID …        these mutants, instead of a draw
//   --count N   how many to draw (default 100)             --skip N    leave out the first N of the draw
//   --seed S    the draw (default 1)                       --jobs N    processes (default: one per core)
//   --tests N   the most test files for one mutant (12)    --seeds N   simulator seeds for one that passes them (4)
import { availableParallelism } from 'node:os';
import { dirname } from 'node:path';
import { parseArgs } from 'node:util';
import { root, setUp } from '../setup.mjs';

const defaults = { count: 100, skip: 0, seed: 1, jobs: availableParallelism(), tests: 12, seeds: 4 };
const { values, positionals: ids } = parseArgs({
  allowPositionals: true,
  options: Object.fromEntries(Object.keys(defaults).map((name) => [name, { type: 'string' }])),
});
const options = { ...defaults };
for (const [name, value] of Object.entries(values)) {
  if (!/^\d+$/.test(value)) throw new Error(`--${name} must be a whole number`);
  options[name] = Number(value);
}
setUp();
const { allMutants, digest } = await import('./mutate/candidates.mjs');
const { reachOf, testFiles } = await import('./mutate/reach.mjs');
const { Sandbox } = await import('./mutate/sandbox.mjs');
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));

const mutants = allMutants(root);
const unknown = ids.filter((id) => !mutants.some((mutant) => mutant.id === id));
if (unknown.length > 0) throw new Error(`no mutant has the ID ${unknown.join(' or ')}`);
// Ranking by a hash keeps most of a draw when the code changes.
const ranked = mutants
  .map((mutant) => ({ ...mutant, rank: digest(`${options.seed} ${mutant.id}`) }))
  .sort((a, b) => a.rank.localeCompare(b.rank));
const chosen =
  ids.length > 0
    ? ranked.filter(({ id }) => ids.includes(id))
    : ranked.slice(options.skip, options.skip + options.count);
const sandboxes = Array.from({ length: Math.max(1, options.jobs) }, () => new Sandbox());

async function forEach(items, work) {
  const waiting = items.values();
  await Promise.all(
    sandboxes.map(async (sandbox) => {
      for (const item of waiting) await work(sandbox, item);
    }),
  );
}

const tests = [];
await forEach(testFiles(), async (sandbox, file) => {
  const reach = await reachOf(sandbox, file, mutants);
  if (reach === undefined) console.log(`left out, because it fails without a mutation: ${file}`);
  else tests.push({ args: [file], durationMs: reach.durationMs, ids: new Set(reach.ids) });
});
const simulation = {
  // Seeds 12 and 15 use the API densely.
  args: ['scripts/test/simulate.mjs', '--jobs=1', '--no-shrink', '--seed=12', `--seeds=${options.seeds}`],
  durationMs: 15_000 * options.seeds,
};

/** The tests that reach the mutant: first its file's own, then its folder's and the model's, then the others. The quickest go first. */
function checksOf({ id, file }) {
  const distance = ({ args: [test] }) =>
    [file.replace(/js$/, ''), dirname(file), 'test/', ''].findIndex((prefix) => test.startsWith(prefix));
  // Its line may be newer than the recorded coverage. The tests that reach its file then stand in.
  const near = tests.some((test) => test.ids.has(id))
    ? [{ id }]
    : mutants.filter((other) => other.file === file);
  const reaching = tests
    .filter((test) => near.some((other) => test.ids.has(other.id)))
    .sort((a, b) => distance(a) - distance(b) || a.durationMs - b.durationMs);
  return [...reaching.slice(0, options.tests), ...(options.seeds > 0 ? [simulation] : [])];
}

/** A failure counts only if it repeats, and the check passes without the mutation. @returns how it was caught, if it was */
async function judge(sandbox, mutant) {
  for (const check of checksOf(mutant)) {
    const run = () => sandbox.run(check.args, 30_000 + 3 * check.durationMs);
    const outcome = await sandbox.mutated(mutant, run);
    if (outcome === 'passed') continue;
    // A busy machine can look like a hang, so a hang gets a new control in place of the repetition.
    if (outcome === 'hung') check.control = undefined;
    else if ((await sandbox.mutated(mutant, run)) === 'passed') continue;
    check.control ??= run();
    if ((await check.control) === 'passed') return `${check.args[0]} ${outcome}`;
  }
  return undefined;
}

let caught = 0;
await forEach(chosen, async (sandbox, mutant) => {
  const how = await judge(sandbox, mutant);
  const reach = `${tests.filter((test) => test.ids.has(mutant.id)).length} test files reach it`;
  if (how !== undefined) caught++;
  console.log(`${how ? 'caught' : 'SURVIVED'} ${mutant.id} ${mutant.description} (${how ?? reach})`);
});
console.log(`${caught} of ${chosen.length} caught, from ${mutants.length} possible mutants`);
