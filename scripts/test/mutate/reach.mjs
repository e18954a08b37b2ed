// Which mutants a test file reaches, by V8's block coverage. The result is kept until that test file changes.
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { filesUnder, root } from '../../setup.mjs';
import { digest } from './candidates.mjs';

const CACHE = join(root, '.cache', 'mutate');
/** The quick tests that run the core in their own process. */
const TESTS =
  /^(packages\/(base|raft|storage|server|simulator)\/dist|test\/dist\/(raft|model))\/.*(?<!\.long)\.test\.js$/;
const TIMEOUT_MS = 600_000;

/** @type {() => string[]} */
export const testFiles = () =>
  ['packages', 'test/dist']
    .flatMap((folder) => filesUnder(join(root, folder)))
    .map((path) => relative(root, path))
    .filter((file) => TESTS.test(file));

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
 * @param {import('./sandbox.mjs').Sandbox} sandbox
 * @param {string} test
 * @param {import('./candidates.mjs').Mutant[]} mutants
 * @returns {Promise<{ durationMs: number, ids: string[] } | undefined>} undefined if the test fails without a mutation
 */
export async function reachOf(sandbox, test, mutants) {
  const cached = join(CACHE, `${digest(test + readFileSync(join(sandbox.path, test)))}.json`);
  if (existsSync(cached)) return JSON.parse(readFileSync(cached, 'utf8'));
  const reports = join(sandbox.path, 'coverage');
  rmSync(reports, { recursive: true, force: true });
  const startedMs = performance.now();
  // Cached code has no block coverage.
  const env = { NODE_V8_COVERAGE: reports, NODE_COMPILE_CACHE: undefined };
  if ((await sandbox.run([test], TIMEOUT_MS, env)) !== 'passed') return undefined;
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
  const reach = { durationMs, ids: [...ids] };
  mkdirSync(CACHE, { recursive: true });
  writeFileSync(cached, JSON.stringify(reach));
  return reach;
}
