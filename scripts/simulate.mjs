// `npm run simulate`: runs one whole cluster per seed, in virtual time.
//   --seeds N      number of seeds (default 100)         --seed S     the first seed (default 1)
//   --minutes M    a time limit instead                  --trace      print each timeline as it runs
//   --settings J   JSON that overrides drawn settings    --no-shrink  do not minimize a failure
//   --keep-going   do not stop at the first failure      --mutations [NAME]  check that injected bugs are caught
//   --quiet        no progress line                      --json       print the result as one line of JSON
//   --jobs N       processes (default: one per core)     --profile P  of the seeds, only those with this profile
//   --default-seeds  with --mutations: ignore the settings that a mutation asks for
//   --runs N       stop after N runs. With --mutations, each gets N runs, and rare ones may go uncaught
import { fork, spawnSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { root } from './setup.mjs';

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seeds: { type: 'string' },
    jobs: { type: 'string', default: String(availableParallelism()) },
    seed: { type: 'string', default: '1' },
    minutes: { type: 'string' },
    runs: { type: 'string' },
    settings: { type: 'string', default: '{}' },
    profile: { type: 'string' },
    'default-seeds': { type: 'boolean', default: false },
    trace: { type: 'boolean', default: false },
    'no-shrink': { type: 'boolean', default: false },
    'no-build': { type: 'boolean', default: false },
    'keep-going': { type: 'boolean', default: false },
    mutations: { type: 'boolean', default: false },
    quiet: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
  },
});

if (!options['no-build']) {
  const build = spawnSync(
    process.execPath,
    [join(root, 'node_modules', 'typescript', 'bin', 'tsc'), '-b', 'packages/simulator'],
    {
      cwd: root,
      stdio: 'inherit',
    },
  );
  if (build.status !== 0) process.exit(build.status ?? 1);
}
const { changedSettings, MUTATIONS, PROFILE_NAMES, profileOf, SIMULATION_NODE_OPTIONS, shrink, simulate } =
  await import(new URL('../packages/simulator/dist/index.js', import.meta.url).href);

/** The seeds that CI runs. */
const DEFAULT_SEEDS = 300;
/** With --runs, the share of mutations that must be caught. Any change to timing reshuffles the seeds that catch rare ones. */
const LEAST_CAUGHT_SHARE = 2 / 3;

for (const profile of [options.profile, JSON.parse(options.settings).profile]) {
  if (profile === undefined || PROFILE_NAMES.includes(profile)) continue;
  console.error(`unknown profile "${profile}"; use one of ${PROFILE_NAMES.join(', ')}`);
  process.exit(2);
}
if (options.mutations) runMutations(positionals);
else await runSeeds();

// -------------------------------------------------------------------------------------------------------- seeds

async function runSeeds() {
  const settings = JSON.parse(options.settings);
  const first = Number(options.seed);
  const count =
    options.seeds !== undefined ? Number(options.seeds) : options.minutes !== undefined ? Infinity : 100;
  const untilMs =
    options.minutes === undefined ? Infinity : performance.now() + Number(options.minutes) * 60_000;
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
    if (result.violation !== undefined) {
      failures.push(result);
      // What it was is told at the end.
      if (!options.json) process.stderr.write(`seed ${result.seed} failed: ${result.violation.checker}\n`);
    }
    if (options.quiet || performance.now() - toldMs < (process.stderr.isTTY ? 1000 : 30_000)) return;
    toldMs = performance.now();
    process.stderr.write(process.stderr.isTTY ? `\r${figures()}   ` : `${figures()}\n`);
  };
  const jobs = Math.min(Number(options.jobs), count);
  const runners = options.trace || jobs <= 1 ? [inThisProcess()] : Array.from({ length: jobs }, inAProcess);
  await Promise.all(
    runners.map(async ({ run, end }) => {
      while (!isOver() && done < Number(options.runs ?? Number.POSITIVE_INFINITY)) {
        const next = seed++;
        if (options.profile === undefined || options.profile === profileOf(next))
          take(await run(next, settings));
      }
      end();
    }),
  );
  // Whichever came first: the smallest is told of first.
  failures.sort((a, b) => a.seed - b.seed);
  if (!options.quiet) {
    if (process.stderr.isTTY) process.stderr.write('\n');
    console.log(`\n${figures()}`);
    for (const [name, number] of [...totals].sort()) console.log(`  ${name.padEnd(40)} ${number}`);
    for (const failure of failures) await tellFailure(failure.seed, settings, failure);
  }
  const told = failures.map(({ seed: failed, violation }) => ({ seed: failed, checker: violation.checker }));
  if (options.json) console.log(JSON.stringify({ seeds: done, virtualMs, failures: told }));
  process.exitCode = failures.length > 0 ? 1 : 0;
}

/** Runs seeds here, where their timelines can be told as they happen. */
function inThisProcess() {
  const onTrace = options.trace ? (line) => console.log(line) : undefined;
  return { run: (seed, settings) => simulate(seed, { settings, onTrace }), end() {} };
}

/** Runs seeds in a process of its own. One that ends by itself has failed in the seed that it was at; another follows. */
function inAProcess() {
  let child;
  return {
    run: (seed, settings) =>
      new Promise((resolve) => {
        if (child?.connected !== true) {
          child = fork(new URL('simulation-process.mjs', import.meta.url), {
            execArgv: SIMULATION_NODE_OPTIONS,
          });
        }
        const ended = (code, signal) => {
          const violation = { checker: 'process', message: `the process exited: ${signal ?? code}`, atMs: 0 };
          resolve({ seed, violation, virtualMs: 0, events: 0, counts: [], timeline: [] });
        };
        child.once('exit', ended);
        child.once('message', (result) => {
          child.off('exit', ended);
          resolve(result);
        });
        child.send({ seed, settings });
      }),
    end: () => child?.connected && child.disconnect(),
  };
}

async function tellFailure(seed, settings, result) {
  const { checker, message, atMs } = result.violation;
  console.log(`\nseed ${seed}: ${checker} at ${(atMs / 1000).toFixed(3)} s of virtual time\n${message}\n`);
  console.log(result.timeline.slice(-50).join('\n'));
  const given = Object.keys(settings).length === 0 ? '' : ` --settings '${JSON.stringify(settings)}'`;
  console.log(`\nreplay: npm run simulate -- --seed ${seed} --seeds 1 --trace${given}`);
  if (options['no-shrink']) return;
  const small = await shrink(seed, settings, result);
  const changed = changedSettings(seed, small.settings);
  const smaller = JSON.stringify(changed);
  console.log(
    `\nsmaller (${small.runs} runs): ${small.result.events} events instead of ${result.events}; faults left:`,
  );
  for (const line of small.result.timeline) if (line.includes(' fault ')) console.log(line);
  console.log(`replay: npm run simulate -- --seed ${seed} --seeds 1 --trace --settings '${smaller}'`);
  console.log(
    `to keep it: test/simulation/regressions/NAME.json ← ${JSON.stringify({ seed, settings: changed })}`,
  );
}

// ---------------------------------------------------------------------------------------------------- mutations

function runMutations(names) {
  const chosen = MUTATIONS.filter(
    (mutation) => names.length === 0 || names.some((name) => mutation.name.includes(name)),
  );
  const scratch = scratchCopy();
  const soundRuns = new Set();
  const counts = { caught: 0, missed: 0, invalid: 0 };
  try {
    for (const mutation of chosen) {
      const tried = options['default-seeds'] ? { ...mutation, provoke: undefined } : mutation;
      counts[runMutation(scratch, tried, soundRuns)]++;
    }
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
  const mayMiss = options.runs !== undefined && counts.caught >= LEAST_CAUGHT_SHARE * chosen.length;
  const skipped = mayMiss ? counts.missed : 0;
  const failed = chosen.length - counts.caught - skipped;
  console.log(`${counts.caught} of ${chosen.length} mutations caught`);
  console.log(`${counts.caught} passed, ${failed} failed, ${skipped} skipped`);
  process.exitCode = failed > 0 ? 1 : 0;
}

/** The built packages in a folder of their own, where they can be changed. */
function scratchCopy() {
  const scratch = mkdtempSync(join(tmpdir(), 'quorate-mutations-'));
  mkdirSync(join(scratch, 'node_modules', '@quorate'), { recursive: true });
  mkdirSync(join(scratch, 'scripts'));
  for (const name of ['setup.mjs', 'simulate.mjs', 'simulation-process.mjs'])
    cpSync(join(root, 'scripts', name), join(scratch, 'scripts', name));
  cpSync(join(root, 'package.json'), join(scratch, 'package.json'));
  for (const name of readdirSync(join(root, 'packages'))) {
    const from = join(root, 'packages', name);
    if (!existsSync(join(from, 'dist'))) continue;
    const to = join(scratch, 'packages', name);
    mkdirSync(to, { recursive: true });
    cpSync(join(from, 'package.json'), join(to, 'package.json'));
    cpSync(join(from, 'dist'), join(to, 'dist'), { recursive: true });
    symlinkSync(join('..', '..', 'packages', name), join(scratch, 'node_modules', '@quorate', name));
  }
  for (const name of readdirSync(join(root, 'node_modules'))) {
    if (name.startsWith('.') || name === '@quorate') continue;
    symlinkSync(join(root, 'node_modules', name), join(scratch, 'node_modules', name));
  }
  return scratch;
}

function runMutation(scratch, mutation, soundRuns) {
  const file = join(scratch, 'packages', mutation.file);
  const text = readFileSync(file, 'utf8');
  if (text.split(mutation.find).length !== 2) {
    console.log(`STALE   ${mutation.name}: its target text must occur exactly once in ${mutation.file}`);
    return 'invalid';
  }
  writeFileSync(
    file,
    text.replace(mutation.find, () => mutation.replace),
  );
  const started = performance.now();
  const outcome = search(scratch, mutation);
  writeFileSync(file, text);
  const seconds = ((performance.now() - started) / 1000).toFixed(1);
  if (outcome.error !== undefined) {
    console.log(`BROKEN  ${mutation.name}: ${outcome.error}`);
    return 'invalid';
  }
  const failure = outcome.failures[0];
  if (failure === undefined) {
    console.log(`MISSED  ${mutation.name}: ${outcome.seeds} seeds in ${seconds} s`);
    return 'missed';
  }
  // The same run must pass without the mutation. Mutations often share a run, which is then checked once.
  const run = JSON.stringify([failure.seed, mutation.provoke?.settings]);
  const control = ['--seed', String(failure.seed), '--seeds', '1'];
  if (!soundRuns.has(run) && simulateIn(scratch, mutation, control).status !== 0) {
    console.log(
      `UNSOUND ${mutation.name}: seed ${failure.seed} (${failure.checker}) fails without it as well`,
    );
    return 'invalid';
  }
  soundRuns.add(run);
  const how = mutation.provoke === undefined ? profileOf(failure.seed) : 'its own settings';
  console.log(`caught  ${mutation.name}: ${failure.checker} at seed ${failure.seed} (${how}, ${seconds} s)`);
  return 'caught';
}

/** Runs seeds until one fails. Of the default seeds, those of the mutation's profile go first, which only saves time. */
function search(scratch, mutation) {
  const seeds = ['--seeds', String(mutation.provoke?.seeds ?? DEFAULT_SEEDS)];
  const first = mutation.provoke === undefined ? [...seeds, '--profile', mutation.profile] : seeds;
  const rest = mutation.provoke === undefined ? [seeds] : [];
  const passes = options.runs === undefined ? [first, ...rest] : [[...first, '--runs', options.runs]];
  let outcome;
  for (const flags of passes) {
    const child = simulateIn(scratch, mutation, flags);
    try {
      outcome = JSON.parse(child.stdout.trim().split('\n').at(-1));
    } catch {
      return { error: child.stderr.slice(-500) };
    }
    if (outcome.failures.length > 0) break;
  }
  return outcome;
}

/** Runs the simulator of the scratch copy with a mutation's settings. */
function simulateIn(scratch, mutation, seedFlags) {
  const args = [join(scratch, 'scripts', 'simulate.mjs'), '--no-build', '--quiet', '--json', '--no-shrink'];
  // Most mutations are caught by the first seed, so more processes would only add start-up time.
  args.push('--jobs', '1', '--settings', JSON.stringify(mutation.provoke?.settings ?? {}), ...seedFlags);
  return spawnSync(process.execPath, [...SIMULATION_NODE_OPTIONS, ...args], {
    encoding: 'utf8',
    maxBuffer: 1 << 28,
  });
}
