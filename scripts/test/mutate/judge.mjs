// Runs the checks of one mutant, the cheapest first, until one fails.
import { dirname } from 'node:path';
import { cached } from './cache.mjs';
import { reaches, recordReach, testFiles } from './reach.mjs';

export const STAGES = ['quick', 'simulated', 'long'];

/** These run the code in other processes, or in worker threads. The other tests start theirs from the bundles, which is quicker. */
const USES_COMMANDS = /^test\/dist\/(?!client\/).*\.long\./;
const USES_WORKERS = /^packages\/(base|storage|server\/dist\/(api|maintenance|state))\//;

const nameOf = ({ args }) => args.join(' ');

export class Judge {
  #mutants;
  #options;
  #tests = testFiles();
  /** The outcome of each check without a mutation. */
  #controls = new Map();
  /** The checks whose reach a job has begun to record. */
  #recorded = new Set();

  /**
   * @param {import('./candidates.mjs').Mutant[]} mutants all of the scope
   * @param {{ scope: string, tests: number, seeds: number, long: number, refresh: boolean }} options
   */
  constructor(mutants, options) {
    this.#mutants = mutants;
    this.#options = options;
  }

  /** @returns {Promise<string | undefined>} how the stage caught the mutant, if it did */
  async run(sandbox, mutant, stage) {
    for await (const check of this.#reachingChecks(sandbox, mutant, stage)) {
      const key = [mutant.id, mutant.version, ...check.args, sandbox.digestOf(check.args[0])].join(' ');
      const outcome = await cached(key, () => this.#outcome(sandbox, mutant, check), this.#options);
      if (outcome !== undefined && outcome !== 'passed') return `${check.args[0]} ${outcome}`;
    }
    return undefined;
  }

  #simulations({ area }) {
    const { seeds } = this.#options;
    // Seeds 12 and 15 use the API densely.
    const args = ['scripts/test/simulate.mjs', '--jobs=1', '--no-shrink', '--seed=12', `--seeds=${seeds}`];
    return (seeds > 0 ? area.simulations : []).map((settings) => ({
      args: [...args, `--settings=${JSON.stringify(settings)}`],
    }));
  }

  /** First the file's own tests, then its folder's, the models' and the others. */
  #testGroups({ file, area }, stage) {
    const prefixes = [
      file.replace(/js$/, ''),
      dirname(file),
      ...(stage === 'long' ? ['packages/'] : []),
      'test/',
      '',
    ];
    const tests = this.#tests.filter(
      (test) => area.tests.test(test) && test.includes('.long.') === (stage === 'long'),
    );
    return prefixes.map((own) =>
      tests
        .filter((test) => prefixes.find((prefix) => test.startsWith(prefix)) === own)
        .map((test) => ({
          args: [test],
          usesCommands: USES_COMMANDS.test(test),
          usesWorkers: USES_WORKERS.test(test),
        })),
    );
  }

  /** A group's reach is recorded only when its turn comes. */
  async *#reachingChecks(sandbox, mutant, stage) {
    const groups = stage === 'simulated' ? [this.#simulations(mutant)] : this.#testGroups(mutant, stage);
    let left = { quick: this.#options.tests, simulated: Number.POSITIVE_INFINITY, long: this.#options.long }[
      stage
    ];
    for (const group of groups) {
      if (left <= 0) return;
      // Jobs that need the same group share the recording, instead of waiting for each other.
      for (const check of group) if (!this.#recorded.has(nameOf(check))) await this.#reachOf(sandbox, check);
      const checks = [];
      for (const check of group) {
        const reach = await this.#reachOf(sandbox, check);
        if (reach !== undefined && reaches(reach, mutant))
          checks.push({ ...check, durationMs: reach.durationMs });
      }
      yield* checks.sort((a, b) => a.durationMs - b.durationMs).slice(0, left);
      left -= checks.length;
    }
  }

  #reachOf(sandbox, check) {
    const name = nameOf(check);
    this.#recorded.add(name);
    return cached(`${this.#options.scope} ${name} ${sandbox.digestOf(check.args[0])}`, async () => {
      const reach = await recordReach(sandbox, check, this.#mutants);
      if (reach === undefined) console.log(`left out, because it fails without a mutation: ${name}`);
      else this.#controls.set(name, 'passed');
      return reach && { name, ...reach };
    });
  }

  /** A failure counts only if it repeats, and the check passes without the mutation. Otherwise the outcome is undefined. */
  async #outcome(sandbox, mutant, check) {
    const name = nameOf(check);
    const run = () => sandbox.run(check, 10_000 + 3 * check.durationMs);
    const outcome = await sandbox.edited([mutant], run);
    if (outcome === 'passed') return outcome;
    // A busy machine can look like a hang, so a hang gets a new control in place of the repetition.
    if (outcome !== 'hung' && (await sandbox.edited([mutant], run)) === 'passed') return undefined;
    if (outcome === 'hung' || !this.#controls.has(name)) this.#controls.set(name, run());
    return (await this.#controls.get(name)) === 'passed' ? outcome : undefined;
  }
}
