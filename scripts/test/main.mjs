// `npm test`: installs and builds where needed, then runs the quick tests.
// `npm run test:full` adds the files named *.long.test.ts.
// `npm test -- PATTERN …` runs only the test files, quick or long, that a pattern selects: the path of a test's source or
// of a folder, or any part of either. The path of another source file selects the test beside it.
// `--except=PATTERN` leaves files out.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { filesUnder, root, setUp } from '../setup.mjs';
import { inGroups } from './groups.mjs';

setUp();
const { values: options, positionals: patterns } = parseArgs({
  allowPositionals: true,
  options: { full: { type: 'boolean' }, except: { type: 'string', multiple: true, default: [] } },
});
const withLongTests = options.full || patterns.length > 0;

/** Whether a pattern selects a compiled test file. */
function selects(pattern, file) {
  const typed = resolve(process.env.INIT_CWD ?? '.', pattern);
  const isPath = /[\\/]|\.ts$/.test(pattern) && existsSync(typed);
  const part = (isPath ? relative(root, typed) : pattern).replaceAll('\\', '/');
  const compiled = file.replaceAll('\\', '/');
  const source = compiled.replace(/\/dist\/(.*)\.js$/, '/src/$1.ts');
  return [compiled, source, source.replace(/(\.timed)?(\.long)?\.test\.ts$/, '.ts')].some((path) =>
    path.includes(part),
  );
}

const projects = [...readdirSync(join(root, 'packages')).map((name) => join('packages', name)), 'test'];
const files = projects
  .flatMap((project) => filesUnder(join(root, project, 'dist')))
  .map((file) => relative(root, file))
  .filter((file) => file.endsWith('.test.js') && (withLongTests || !file.endsWith('.long.test.js')))
  .filter((file) => patterns.length === 0 || patterns.some((pattern) => selects(pattern, file)))
  .filter((file) => !options.except.some((pattern) => selects(pattern, file)))
  .sort();
const unmatched = patterns.filter((pattern) => !files.some((file) => selects(pattern, file)));
if (unmatched.length > 0) {
  console.error(`no test file has a path that contains ${unmatched.join(' or ')}`);
  process.exit(1);
}
// Without the last release, nearly all of these tests would skip, and the run would look like a comparison that passed.
const comparisons = join('test', 'dist', 'compatibility');
if (
  files.every((file) => file.startsWith(comparisons)) &&
  files.some((file) => file.endsWith('.long.test.js'))
) {
  const { LAST_RELEASE, missing, released } = await import('../../test/dist/harness/tools.js');
  if (missing(released('.built'))) {
    console.error(
      `compared nothing, because Quorate ${LAST_RELEASE} is not built; run .ci/run previous_release`,
    );
    process.exit(1);
  }
}
// The tests bring their own CAs, and Node.js would parse these in each of the many processes that they start.
delete process.env.NODE_EXTRA_CA_CERTS;
process.env.QUORATE_OVERWRITE_RELEASED ??= '1';
process.env.TEST_TIMEOUT_SECONDS ??= '600';
// The guard's timer cannot fire in a blocked event loop; the runner's own, slightly later, can.
const timeoutMs = (Number(process.env.TEST_TIMEOUT_SECONDS) + 10) * 1000;
const preloads = ['guard.cjs', 'workers.cjs'].map(
  (name) => `--require=${join(root, 'scripts', 'test', name)}`,
);
const reporters = [
  ...(process.env.TEST_VERBOSE === '1' ? ['tap'] : process.stdout.isTTY ? ['spec'] : []),
  pathToFileURL(join(root, 'scripts', 'test', 'reporter.mjs')),
].flatMap((reporter) => [`--test-reporter=${reporter}`, '--test-reporter-destination=stdout']);

function runTests(some, jobs) {
  if (some.length === 0) return;
  const args = [
    ...preloads,
    '--test',
    ...reporters,
    `--test-concurrency=${jobs}`,
    `--test-timeout=${timeoutMs}`,
  ];
  const { status } = spawnSync(process.execPath, [...args, ...some], { cwd: root, stdio: 'inherit' });
  if (status !== 0) process.exitCode = status ?? 1;
}

const groups = mkdtempSync(join(tmpdir(), 'quorate-groups-'));
process.on('exit', () => rmSync(groups, { recursive: true }));
const isTimed = (file) => file.endsWith('.timed.long.test.js');
// A file waits about half of its time, for timers and the disk. Long tests run several members each, so fewer fit.
runTests(
  inGroups(
    files.filter((file) => !isTimed(file)),
    groups,
  ),
  files.some((file) => file.endsWith('.long.test.js')) ? 3 : 4,
);
// These hold the product to a deadline, so no other test may compete for the CPU.
runTests(files.filter(isTimed), 1);
