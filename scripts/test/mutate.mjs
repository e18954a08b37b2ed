// `npm run mutate`: makes random small changes, one at a time, and reports those that no test notices. The same command
// continues an interrupted run.
//   ID …        these mutants, judged again                --scope S   core (the default), store, lifecycle or operations
//   --count N   how many to draw (default 100)             --skip N    leave out the first N of the draw
//   --seed S    the draw (default 1)                       --jobs N    processes (default: one per core)
//   --tests N   the most quick test files (12)             --seeds N   simulator seeds for a mutant that passes them (4)
//   --long N    the most long test files after that (3)    --area A,B  of the draw, only the mutants in these areas
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { root, setUp } from '../setup.mjs';
import { SCOPES } from './mutate/scopes.mjs';

const defaults = { count: 100, skip: 0, seed: 1, jobs: availableParallelism(), tests: 12, seeds: 4, long: 3 };
const { values, positionals: ids } = parseArgs({
  allowPositionals: true,
  options: Object.fromEntries(
    ['scope', 'area', ...Object.keys(defaults)].map((name) => [name, { type: 'string' }]),
  ),
});
const { scope = 'core', area, ...numbers } = values;
const options = { ...defaults, scope, refresh: ids.length > 0 };
for (const [name, value] of Object.entries(numbers)) {
  if (!/^\d+$/.test(value)) throw new Error(`--${name} must be a whole number`);
  options[name] = Number(value);
}
function choose(flag, choices, name) {
  if (Object.hasOwn(choices, name)) return choices[name];
  throw new Error(`--${flag} must be one of ${Object.keys(choices).join(', ')}`);
}
const areas = choose('scope', SCOPES, scope);
const selected = (area?.split(',') ?? Object.keys(areas)).map((name) => choose('area', areas, name));
setUp();
const { allMutants, digest } = await import('./mutate/candidates.mjs');
const { Judge, STAGES } = await import('./mutate/judge.mjs');
const { Sandbox } = await import('./mutate/sandbox.mjs');

const mutants = allMutants(root, Object.values(areas));
const unknown = ids.filter((id) => !mutants.some((mutant) => mutant.id === id));
if (unknown.length > 0) throw new Error(`no mutant of --scope ${scope} has the ID ${unknown.join(' or ')}`);
// Ranking by a hash keeps most of a draw when the code changes.
const ranked = mutants
  .map((mutant) => ({ ...mutant, rank: digest(`${options.seed} ${mutant.id}`) }))
  .sort((a, b) => a.rank.localeCompare(b.rank));
const drawn =
  ids.length > 0
    ? ranked.filter(({ id }) => ids.includes(id))
    : ranked.slice(options.skip, options.skip + options.count);
const chosen = drawn.filter((mutant) => selected.includes(mutant.area));
const uncaught = new Set(chosen);
for (const signal of ['SIGINT', 'SIGTERM']) {
  process.on(signal, () => {
    console.log(
      `interrupted with ${uncaught.size} of ${chosen.length} not yet caught; the same command continues`,
    );
    process.exit(1);
  });
}

const sandboxes = Array.from({ length: Math.max(1, options.jobs) }, () => new Sandbox());
const judge = new Judge(mutants, options);
for (const stage of STAGES) {
  const passed = stage === STAGES.at(-1) ? 'SURVIVED' : `passed the ${stage} stage:`;
  const waiting = [...uncaught].values();
  await Promise.all(
    sandboxes.map(async (sandbox) => {
      for (const mutant of waiting) {
        const how = await judge.run(sandbox, mutant, stage);
        if (how !== undefined) uncaught.delete(mutant);
        const name = `${mutant.id} ${mutant.description}`;
        console.log(how === undefined ? `${passed} ${name}` : `caught ${name} (${how})`);
      }
    }),
  );
}
console.log(
  `${chosen.length - uncaught.size} of ${chosen.length} caught, from ${mutants.length} possible mutants`,
);
