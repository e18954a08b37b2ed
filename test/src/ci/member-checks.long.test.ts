import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { needsUnix, testDirectory } from '@quorate/base/testing';
import { runCommand } from '../conformance/run-command.ts';

/** Preloaded into the member: the v2 response for the key `bug` throws. */
const BUG = `
const { byteLength } = Buffer;
Buffer.byteLength = (text, ...rest) => {
  if (typeof text === 'string' && text.includes('"key":"/bug"')) throw new TypeError('a planted bug');
  return byteLength(text, ...rest);
};`;

/** Runs a program that starts `member`, and has no assertion of its own. */
function withMember(t: TestContext, steps: string) {
  const directory = testDirectory(t);
  const [bug, program] = [join(directory, 'bug.cjs'), join(directory, 'planted-bug.mjs')];
  const options = { dataDir: join(directory, 'data'), launcher: [process.execPath, '--require', bug] };
  writeFileSync(bug, BUG);
  writeFileSync(
    program,
    `import { startMember } from ${JSON.stringify(new URL('../harness/process.js', import.meta.url))};
    const member = await startMember(${JSON.stringify(options)});
    ${steps};`,
  );
  return runCommand(process.execPath, [program]);
}

const PROVOKE = `await member.v2('PUT', '/bug')`;

test('an internal error fails the file', async (t) => {
  const { code, stderr } = await withMember(t, `${PROVOKE}; await member.dispose()`);
  assert.match(stderr, /logged a bug.*internal error.*a planted bug/s);
  assert.equal(code, 1);
});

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
