// Which mutants a check reaches. Probes report that at once, because V8's coverage is lost when a test kills a member.
import { readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { filesUnder, root } from '../../setup.mjs';

const TIMEOUT_MS = 600_000;

/** @type {() => string[]} */
export const testFiles = () =>
  ['packages', 'test/dist']
    .flatMap((folder) => filesUnder(join(root, folder)))
    .map((path) => relative(root, path))
    .filter((file) => file.endsWith('.test.js'));

/** The edits that make the code append a mutant's position in `mutants` to `report`, once in each process. */
function probes(mutants, report) {
  const header = `import { appendFileSync as $append } from 'node:fs';
    var $seen;
    function $reach(at) {
      if (($seen ??= new Uint8Array(${mutants.length}))[at]) return;
      $seen[at] = 1;
      try { $append(${JSON.stringify(report)}, at + ' '); } catch {}
    }`;
  const insert = (file, start, replacement) => ({ file, start, end: start, replacement });
  return [
    ...Array.from(new Set(mutants.map(({ file }) => file)), (file) => insert(file, 0, header)),
    ...mutants.flatMap(({ file, start, end, replacement }, at) =>
      replacement === ';'
        ? [insert(file, start, `$reach(${at}), `)]
        : [insert(file, start, `($reach(${at}), `), insert(file, end, ')')],
    ),
  ];
}

/**
 * @typedef {object} Reach
 * @property {number} durationMs
 * @property {string[]} ids the mutants that the test reaches
 * @property {Record<string, string>} versions of their files
 */

/**
 * If a file has changed since the recording, every test that reached it counts.
 * @type {(reach: Reach, mutant: import('./candidates.mjs').Mutant) => boolean}
 */
export const reaches = ({ ids, versions }, { id, file, version }) =>
  versions[file] === version ? ids.includes(id) : file in versions;

/**
 * @param {import('./sandbox.mjs').Sandbox} sandbox
 * @param {import('./sandbox.mjs').Check} check
 * @param {import('./candidates.mjs').Mutant[]} mutants
 * @returns {Promise<Reach | undefined>} undefined if the test fails without a mutation
 */
export async function recordReach(sandbox, check, mutants) {
  const report = join(sandbox.path, 'reached');
  writeFileSync(report, '');
  const startedMs = performance.now();
  const outcome = await sandbox.edited(probes(mutants, report), () => sandbox.run(check, TIMEOUT_MS));
  if (outcome !== 'passed') return undefined;
  const reached = Array.from(new Set(readFileSync(report, 'utf8').match(/\d+/g)), (at) => mutants[at]);
  return {
    durationMs: performance.now() - startedMs,
    ids: reached.map(({ id }) => id),
    versions: Object.fromEntries(reached.map(({ file, version }) => [file, version])),
  };
}
