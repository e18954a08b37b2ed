// Runs the checks of one mutant, the cheapest first, until one fails.
import { dirname } from 'node:path';
import { cached } from './cache.mjs';
import { reaches, recordReach, testFiles } from './reach.mjs';

export const STAGES = ['quick', 'simulated', 'long'];

/** These run the code in other processes, which leave no coverage when they are killed. */
const USES_COMMANDS = /^test\/dist\/(?!client\/).*\.long\./;

export class Judge {
  #mutants;
  #options;
  #tests = testFiles();
  /** The outcome of each check without a mutation. */
  #controls = new Map();

  /**
   * @param {import('./candidates.mjs').Mutant[]} mutants all of the scope
   * @param {{ scope: string, tests: number, seeds: number, refresh: boolean }} options
   */
  constructor(mutants, options) {
    this.#mutants = mutants;
    this.#options = options;
  }

  /** @returns {Promise<string | undefined>} how the stage caught the mutant, if it did */
  async run(sandbox, mutant, stage) {
    const checks =
      stage === 'simulated' ? this.#simulations(mutant) : this.#reachingTests(sandbox, mutant, stage);
    for await (const check of checks) {
      const key = [mutant.id, mutant.version, ...check.args, sandbox.digestOf(check.args[0])].join(' ');
      const outcome = await cached(key, () => this.#outcome(sandbox, mutant, check), this.#options);
      if (outcome === 'failed' || outcome === 'hung') return `${check.args[0]} ${outcome}`;
    }
    return undefined;
  }

  #simulations({ area }) {
    const { seeds } = this.#options;
    // Seeds 12 and 15 use the API densely.
    const args = ['scripts/test/simulate.mjs', '--jobs=1', '--no-shrink', '--seed=12', `--seeds=${seeds}`];
    return (seeds > 0 ? area.simulations : []).map((settings) => ({
      args: [...args, `--settings=${JSON.stringify(settings)}`],
      durationMs: 15_000 * seeds,
    }));
  }

  /** First the file's own tests, then its folder's, the models' and the others. A group's coverage is recorded only when its turn comes. */
  async *#reachingTests(sandbox, mutant, stage) {
    const { file, area } = mutant;
    const prefixes = [file.replace(/js$/, ''), dirname(file), 'test/', ''];
    const tests = this.#tests.filter(
      (test) => area.tests.test(test) && test.includes('.long.') === (stage === 'long'),
    );
    const groups =
      stage === 'long'
        ? tests.map((test) => [test])
        : prefixes.map((own) =>
            tests.filter((test) => prefixes.find((prefix) => test.startsWith(prefix)) === own),
          );
    let left = this.#options.tests;
    for (const group of groups) {
      if (left <= 0) return;
      const checks = [];
      for (const test of group) {
        const check = { args: [test], usesCommands: USES_COMMANDS.test(test) };
        const reach = await this.#reachOf(sandbox, check);
        if (reach !== undefined && (check.usesCommands || reaches(reach, mutant)))
          checks.push({ ...check, durationMs: reach.durationMs });
      }
      yield* checks.sort((a, b) => a.durationMs - b.durationMs).slice(0, left);
      left -= checks.length;
    }
  }

  #reachOf(sandbox, check) {
    const [test] = check.args;
    return cached(`${this.#options.scope} ${test} ${sandbox.digestOf(test)}`, async () => {
      const reach = await recordReach(sandbox, check, this.#mutants);
      if (reach === undefined) console.log(`left out, because it fails without a mutation: ${test}`);
      else this.#controls.set(test, 'passed');
      return reach;
    });
  }

  /** A failure counts only if it repeats, and the check passes without the mutation. Otherwise the outcome is undefined. */
  async #outcome(sandbox, mutant, check) {
    const name = check.args.join(' ');
    const run = () => sandbox.run(check, 30_000 + 3 * check.durationMs);
    const outcome = await sandbox.mutated(mutant, run);
    if (outcome === 'passed') return outcome;
    // A busy machine can look like a hang, so a hang gets a new control in place of the repetition.
    if (outcome === 'failed' && (await sandbox.mutated(mutant, run)) === 'passed') return undefined;
    if (outcome === 'hung' || !this.#controls.has(name)) this.#controls.set(name, run());
    return (await this.#controls.get(name)) === 'passed' ? outcome : undefined;
  }
}
