// CI must notice every way in which a test file can fail, and its summary must say why.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { after, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { projectRoot, temporaryDirectory } from '../harness/process.ts';

const directory = temporaryDirectory();
after(directory.dispose);

const node = (...args: readonly string[]) => nodeWith({ TEST_VERBOSE: '1' }, args);

function nodeWith(variables: object, args: readonly string[]): { status: number | null; stdout: string } {
  // With the variable, Node.js would refuse to start a test run within this one.
  const env = { ...process.env, NODE_TEST_CONTEXT: undefined, TEST_TIMEOUT_SECONDS: '600', ...variables };
  return spawnSync(process.execPath, args, { cwd: projectRoot, env, encoding: 'utf8' });
}

function write(name: string, text: string): string {
  writeFileSync(join(directory.path, name), text);
  return join(directory.path, name);
}

/** The summary of a run with one step, which must count as failed. */
function summaryOf(log: string, exitCode: number | null): string {
  write('started', 'step\n');
  write('step.ended', `${exitCode} 1\n`);
  write('step.log', log);
  const { status, stdout } = node('scripts/check/ci-summary.mjs', directory.path, directory.path, 'true');
  assert.equal(status, 1, stdout);
  assert.match(stdout, /\n\d+ passed, [1-9]\d* failed(, \d+ skipped)?\n$/);
  return stdout;
}

test('a test file that fails, dies, exits early, skips or defines no test is reported with the cause', () => {
  const files = Object.entries({
    fails: `test('adds', () => { throw new Error('wrong sum'); });`,
    dies: `throw new Error('no fixture');`,
    late: `test('leaks', () => void setTimeout(() => { throw new Error('too late'); }, 200));`,
    exits: `test('exits', () => process.exit(0));`,
    skips: `test('later', { skip: 'no tool' }); test('too', { skip: 'no tool' }); test('passes');`,
    empty: '',
  }).map(([name, code]) => write(`${name}.test.mjs`, `import { test } from 'node:test';\n${code}`));
  const { status, stdout } = node(
    '--require=./scripts/test/guard.cjs',
    '--test',
    '--test-reporter=./scripts/test/reporter.mjs',
    ...files,
  );
  assert.match(stdout, /\nSkipped 2: no tool\nTests: 2 passed, 5 failed, 2 skipped\n$/);
  const summary = summaryOf(stdout, status);
  assert.match(summary, /fails\.test\.mjs: adds\n +Error: wrong sum\n/);
  assert.match(summary, /dies\.test\.mjs: exit code 1\n( {6}.*\n)* +Error: no fixture\n/);
  assert.match(summary, /late\.test\.mjs: exit code 1\n.*Error: too late/);
  assert.match(summary, /exits\.test\.mjs: exit code 1\n +process\.exit\(0\) was called/);
  assert.match(summary, /allowed-skips\.txt: .*skips\.test\.mjs: later # no tool\n/);
  assert.match(summary, /empty\.test\.mjs: it defines no test\n/);
});

test('files that share a process keep their own hooks, and are reported by their own names', () => {
  const files = Object.entries({
    hooks: `before(() => (globalThis.open = true)); after(() => (globalThis.open = false)); test('a', () => ok(open));`,
    dies: `throw new Error('no fixture');`,
    empty: '',
    fails: `test('b', () => ok(open, 'closed')); test('c', { skip: 'no tool' });`,
  }).map(([name, code]) =>
    write(
      `${name}.test.mjs`,
      `import { ok } from 'node:assert';\nimport { after, before, test } from 'node:test';\n${code}`,
    ),
  );
  const runner = pathToFileURL(join(projectRoot, 'scripts/test/groups.mjs'));
  const group = write(
    'group.test.mjs',
    `import { runGroup } from '${runner}';\nawait runGroup(${JSON.stringify(files)});`,
  );
  const { status, stdout } = node('--test', '--test-reporter=./scripts/test/reporter.mjs', group);
  assert.match(stdout, /\nTests: 1 passed, 3 failed, 1 skipped\n$/);
  const summary = summaryOf(stdout, status);
  assert.match(summary, /dies\.test\.mjs: outside its tests\n +Error: no fixture\n/);
  assert.match(summary, /empty\.test\.mjs: it defines no test\n/);
  assert.match(summary, /fails\.test\.mjs: b\n.*closed\n/);
  assert.match(summary, /allowed-skips\.txt: .*fails\.test\.mjs: c # no tool\n/);
});

test('outside CI, a pipe gets only the totals and the commands that install missing tools', () => {
  const variables = { TEST_VERBOSE: '', QUORATE_BUILT: resolve(projectRoot) };
  assert.match(
    nodeWith(variables, ['scripts/test/main.mjs', 'base/src/heap.test']).stdout,
    /^Tests: [1-9]\d* passed, 0 failed, 0 skipped\n$/,
  );
  const tests = ['needs /usr/bin/etcdctl', 'needs etcdctl in /tools', 'needs root'].map(
    (reason) => `test('a', { skip: '${reason}' });`,
  );
  const file = write('tools.test.mjs', `import { test } from 'node:test';\n${tests.join('')}`);
  const { stdout } = nodeWith(variables, ['--test', '--test-reporter=./scripts/test/reporter.mjs', file]);
  assert.deepEqual(stdout.trimEnd().split('\n'), [
    'Skipped 1: needs /usr/bin/etcdctl; run "sudo apt-get install etcd-client"',
    'Skipped 1: needs etcdctl in /tools; run ".ci/run go_tools"',
    'Skipped 1: needs root',
    'Tests: 0 passed, 0 failed, 3 skipped',
  ]);
});

test('a step that exits with an error fails despite its counts, and the end of its log is shown', () => {
  const summary = summaryOf(`${'working\n'.repeat(100)}5 passed, 0 failed\nout of disk\n`, 3);
  assert.match(summary, /failed: exit code 3\n.* out of disk\n\n5 passed, 1 failed\n$/s);
});

test('the summary stays short however much fails', () => {
  const error = `    ${'x'.repeat(1000)}\n`.repeat(50);
  const summary = summaryOf(`FAILED: a check\n${error}`.repeat(100), 1);
  assert.match(summary, /and 90 more\n\n0 passed, 100 failed\n$/);
  assert.ok(summary.length < 16_000, `${summary.length} characters`);
});
