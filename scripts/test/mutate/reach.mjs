// Which mutants a test file reaches, by V8's block coverage.
import { readFileSync, rmSync } from 'node:fs';
import { join, relative } from 'node:path';
import { filesUnder, root } from '../../setup.mjs';

const TIMEOUT_MS = 600_000;

/** @type {() => string[]} */
export const testFiles = () =>
  ['packages', 'test/dist']
    .flatMap((folder) => filesUnder(join(root, folder)))
    .map((path) => relative(root, path))
    .filter((file) => file.endsWith('.test.js'));

/** A process that a test kills, or runs with a file size limit, leaves an incomplete report. */
function scriptsIn(report) {
  try {
    return JSON.parse(readFileSync(report, 'utf8')).result;
  } catch (error) {
    if (error instanceof SyntaxError) return [];
    throw error;
  }
}

/** V8 lists a range after those that enclose it. */
const isReached = (ranges, { start }) =>
  ranges.findLast(({ startOffset, endOffset }) => startOffset <= start && start < endOffset)?.count > 0;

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
  const reports = join(sandbox.path, 'coverage');
  rmSync(reports, { recursive: true, force: true });
  const startedMs = performance.now();
  // Cached code has no block coverage.
  const env = check.usesCommands ? {} : { NODE_V8_COVERAGE: reports, NODE_COMPILE_CACHE: undefined };
  if ((await sandbox.run(check, TIMEOUT_MS, env)) !== 'passed') return undefined;
  const durationMs = performance.now() - startedMs;
  const ids = new Set();
  for (const report of filesUnder(reports)) {
    const scripts = new Map(
      scriptsIn(report).map(({ url, functions }) => [
        url.slice(url.lastIndexOf('packages/')),
        functions.flatMap(({ ranges }) => ranges),
      ]),
    );
    for (const mutant of mutants) if (isReached(scripts.get(mutant.file) ?? [], mutant)) ids.add(mutant.id);
  }
  const reached = mutants.filter(({ id }) => ids.has(id));
  return {
    durationMs,
    ids: [...ids],
    versions: Object.fromEntries(reached.map(({ file, version }) => [file, version])),
  };
}
