// Runs a release's own client, embedding and command tests against this build, because a program written against a release
// must keep working. A test may fail only if test/api/corrected-results.json maps its name, under the release's version, to the
// wrong result that it expects.
//   node scripts/test/released-tests.mjs RELEASE [PATTERN …]    RELEASE is a built checkout; the patterns are those of `npm test`
import { spawnSync } from 'node:child_process';
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { filesUnder, root, setUp } from '../setup.mjs';

/** Unit tests of internal modules are left out. */
const SUITES = [
  ...[
    'argument-types',
    'client',
    'concurrency',
    'failover',
    'units',
    'unknown-options',
    'v2/v2',
    'watch',
  ].map((name) => `packages/client/dist/${name}.test`),
  'packages/server/dist/embed/',
  'packages/testing/',
  'packages/cli/dist/main.test',
  'test/dist/bundle/entry-points',
  'test/dist/client/',
  'test/dist/etcdctl/',
  'test/dist/snapshot/',
];

/** Replacements in a release's tests, so that their assertions still run: file, old text and new text. */
const EDITS = [
  // A password file may now end with a newline, so the test gets another input that is refused.
  ['packages/server/dist/embed/initial-auth.test.js', "'secret\\n'", "'two\\nlines'"],
  // A live map keeps the last valid value of a key that it used to drop.
  ['test/dist/client/keyspace.long.test.js', '{ b: 3, c: null }', '{ a: 2, b: 3, c: null }'],
  // Two helpers that the package does not export have moved.
  ['packages/testing/dist/test-cluster.long.test.js', './test-member.js', './temporary-directory.js'],
  // The test may cut the connection before the event that this call waits for, and asserts nothing about its result.
  ['packages/testing/dist/async-context.test.js', "map.has('key'));", "map.has('key')).catch(() => {});"],
];

/** Internal modules that the releases' tests import: the former file, and what now has some or all of its exports. */
const FORWARDED = [
  ['packages/base/dist/index.js', '@quorate/host'],
  ['packages/server/dist/log/logger.js', '../logging/logger.js'],
];

const [release = '', ...patterns] = process.argv.slice(2);
if (release === '' || !existsSync(join(release, 'test', 'dist'))) {
  console.error(`"${release}" is not a built release; run .ci/run previous_release`);
  process.exit(2);
}
setUp();
const tree = join(root, '.cache', 'released-tests');
const isTestCode = (path) => /\.test\.js$|\/dist\/(.*\/)?testing\//.test(path);

/** This build's product, with the release's tests, test helpers and examples. Node.js would resolve links out of the tree. */
function assembleTree() {
  const copy = (from, path, filter = () => true) =>
    cpSync(join(from, path), join(tree, path), { recursive: true, filter });
  const link = (from, path, name = path) => symlinkSync(join(from, path), join(tree, name));
  rmSync(tree, { recursive: true, force: true });
  mkdirSync(join(tree, 'node_modules', '@quorate'), { recursive: true });
  for (const path of ['bin', 'dist', 'scripts', 'package.json']) copy(root, path);
  copy(root, 'packages', (path) => !/\.(test\.js|map)$/.test(path));
  for (const path of ['test', 'examples', 'docs']) copy(release, path);
  for (const file of filesUnder(join(release, 'packages')).filter(isTestCode))
    copy(release, relative(release, file));
  for (const [path, before, after] of EDITS.filter(([path]) => existsSync(join(release, path))))
    writeFileSync(join(tree, path), readFileSync(join(tree, path), 'utf8').replace(before, after));
  for (const [path, successor] of FORWARDED) {
    mkdirSync(dirname(join(tree, path)), { recursive: true });
    appendFileSync(join(tree, path), `\nexport * from '${successor}';\n`);
  }
  for (const name of readdirSync(join(root, 'node_modules')))
    if (name !== '@quorate') link(root, join('node_modules', name));
  for (const name of readdirSync(join(root, 'packages')))
    link(tree, join('packages', name), join('node_modules', '@quorate', name));
}

assembleTree();
const { stdout, status } = spawnSync(
  process.execPath,
  ['scripts/test/main.mjs', ...(patterns.length > 0 ? patterns : SUITES)],
  {
    cwd: tree,
    env: { ...process.env, QUORATE_BUILT: tree, INIT_CWD: tree, TEST_VERBOSE: '1' },
    stdio: ['ignore', 'pipe', 'inherit'],
    encoding: 'utf8',
    maxBuffer: Number.POSITIVE_INFINITY,
  },
);
const readJson = (...path) => JSON.parse(readFileSync(join(...path), 'utf8'));
const { version } = readJson(release, 'package.json');
const corrected = readJson(root, 'test', 'api', 'corrected-results.json')[version] ?? {};
const failures = new Map(
  [...stdout.matchAll(/^FAILED: (.*)(\n {4}.*)*/gm)].map(([text, name]) => [name, text]),
);
const problems = [...failures].filter(([name]) => !(name in corrected)).map(([, text]) => text);
for (const [name, reason] of Object.entries(corrected)) {
  if (failures.has(name)) console.log(`corrected: ${name}: ${reason}`);
  else if (patterns.length === 0) problems.push(`FAILED: ${name} is listed as corrected, but does not fail`);
}
if (status !== 0 && failures.size === 0) problems.push('FAILED: the test runner exited with an error');
const skips = stdout.match(/^SKIPPED: .*/gm) ?? [];
const passed = [...stdout.matchAll(/^# pass (\d+)/gm)].reduce((sum, [, count]) => sum + Number(count), 0);
console.log(
  [...skips, ...problems, `${passed} passed, ${problems.length} failed, ${skips.length} skipped`].join('\n'),
);
process.exitCode = problems.length > 0 ? 1 : 0;
