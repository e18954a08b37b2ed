import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { needsUnix, testDirectory } from '@quorate/base/testing';
import { runCommand } from '../conformance/run-command.ts';
import { projectRoot } from '../harness/tools.ts';

/** Preloaded into the member: the v2 response for the key `bug` throws. */
const BUG = `
require(${JSON.stringify(join(projectRoot, 'scripts/test/emulate/in-threads.cjs'))})(__filename);
const { byteLength } = Buffer;
Buffer.byteLength = (text, ...rest) => {
  if (typeof text === 'string' && text.includes('"key":"/bug"')) throw new TypeError('a planted bug');
  return byteLength(text, ...rest);
};`;

/** Runs a test file that has no assertion of its own. */
function runFile(t: TestContext, source: string) {
  const directory = testDirectory(t);
  const [bug, program] = [join(directory, 'bug.cjs'), join(directory, 'planted-bug.mjs')];
  writeFileSync(bug, BUG);
  writeFileSync(program, `const dataDir = ${JSON.stringify(join(directory, 'data'))};\n${source}`);
  return runCommand(process.execPath, ['--require', join(projectRoot, 'scripts/test/guard.cjs'), program], {
    env: { NODE_OPTIONS: `--require ${JSON.stringify(bug)}` },
  });
}

const urlOf = (path: string): string => JSON.stringify(new URL(path, import.meta.url));
const startMember = (options = ''): string => `import { startMember } from ${urlOf('../harness/process.js')};
  const member = await startMember({ dataDir, ${options} });`;

/** Without the bug log, only the harness judges `member`. */
const withMember = (t: TestContext, steps: string) =>
  runFile(t, `process.env.QUORATE_BUG_LOG = ''; ${startMember()} ${steps}`);

const PROVOKE = `await member.v2('PUT', '/bug')`;

test('an internal error fails the file', async (t) => {
  const { code, stderr } = await withMember(t, `${PROVOKE}; await member.dispose()`);
  assert.match(stderr, /logged a bug.*internal error.*a planted bug/s);
  assert.equal(code, 1);
});

const embedded = (
  options: string,
): string => `import { startMember } from ${urlOf('../../../packages/server/dist/index.js')};
  const member = await startMember({ dataDir, clientPort: 0, ${options} });
  await fetch(member.endpoints[0] + '/v2/keys/bug', { method: 'PUT' });
  await member.stop();`;

for (const [kind, source] of Object.entries({
  'a member that logs to a file': `${startMember(`quiet: true, args: ['--log-outputs', dataDir + '.log']`)} ${PROVOKE}; await member.dispose()`,
  'an embedded member without a log': embedded(''),
  'an embedded member in a thread': embedded('thread: true'),
})) {
  test(`an internal error of ${kind} fails the file`, async (t) => {
    const { code, stderr } = await runFile(t, source);
    assert.match(stderr, /logged a bug.*internal error.*a planted bug/s);
    assert.equal(code, 1);
  });
}

test('a member that no longer responds fails the file', needsUnix('signals'), async (t) => {
  const { code, stderr } = await withMember(
    t,
    `process.kill(member.pid, 'SIGSTOP'); await member.child.dispose(200)`,
  );
  assert.match(stderr, /did not respond/);
  assert.equal(code, 1);
});

test('a test may provoke a bug, and freeze a member', needsUnix('signals'), async (t) => {
  const steps = `member.child.expectedBug = /a planted bug/; ${PROVOKE}; member.signal('SIGSTOP'); await member.dispose()`;
  const { code, stderr } = await withMember(t, steps);
  assert.equal(code, 0, stderr);
});
