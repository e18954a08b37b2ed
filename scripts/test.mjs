// `npm test`: installs and builds where needed, checks format, lint and imports, then runs the quick tests.
// `npm run test:full` adds the files named *.long.test.ts.
// `npm test -- PATTERN …` runs only the test files, quick or long, whose path contains one of the patterns.
import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join, relative } from 'node:path';
import { filesUnder, root, setUp } from './setup.mjs';

setUp();
const patterns = process.argv.slice(2).filter((argument) => argument !== '--full');
const withLongTests = process.argv.length > 2;

/** Runs one check; a failed one makes the whole run fail, and the others still run. */
function step(args) {
  const result = spawnSync(process.execPath, args, { cwd: root, stdio: 'inherit' });
  if (result.status !== 0) process.exitCode = result.status ?? 1;
}

if (patterns.length === 0) {
  step([join('node_modules', '@biomejs', 'biome', 'bin', 'biome'), 'check', '.']);
  step([join('scripts', 'check-imports.mjs')]);
}

const projects = [...readdirSync(join(root, 'packages')).map((name) => join('packages', name)), 'test'];
const files = projects
  .flatMap((project) => filesUnder(join(root, project, 'dist')))
  .map((file) => relative(root, file))
  .filter((file) => file.endsWith('.test.js') && (withLongTests || !file.endsWith('.long.test.js')))
  .filter((file) => patterns.length === 0 || patterns.some((pattern) => file.includes(pattern)))
  .sort();
if (files.length === 0) {
  console.error(`no test file has a path that contains ${patterns.join(' or ')}`);
  process.exit(1);
}
// The tests bring their own CAs, and Node.js would parse these in each of the many processes that they start.
delete process.env.NODE_EXTRA_CA_CERTS;
process.env.TEST_TIMEOUT_SECONDS ??= '600';
// The guard's timer cannot fire in a blocked event loop; the runner's own, slightly later, can.
const timeoutMs = (Number(process.env.TEST_TIMEOUT_SECONDS) + 10) * 1000;
const guard = `--require=${join(root, 'scripts', 'test-guard.cjs')}`;
// A file waits about half of its time, for timers and the disk. Long tests run several members each, so fewer fit.
const jobs = files.some((file) => file.endsWith('.long.test.js')) ? 3 : 4;
step([guard, '--test', `--test-concurrency=${jobs}`, `--test-timeout=${timeoutMs}`, ...files]);
