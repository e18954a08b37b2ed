// Starts members under the flags of Node.js that restrict a program.
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { freePort, testDirectory } from '@quorate/base/testing';
import { runCommand } from '../conformance/run-command.ts';
import { command, projectRoot } from '../harness/process.ts';

const isKnown = (flag: string): boolean => process.allowedNodeEnvironmentFlags.has(flag);
const PERMISSION = [
  isKnown('--permission') ? '--permission' : '--experimental-permission',
  '--allow-fs-read=*',
  ...['--allow-net'].filter(isKnown),
];

async function embed(
  t: TestContext,
  flags: readonly string[],
  options: { thread: boolean },
): Promise<string> {
  const program = `import { startMember } from 'quorate/server';
    startMember(${JSON.stringify({ dataDir: testDirectory(t), clientPort: 0, ...options })})
      .then((member) => member.client.put('a', '1').finally(member.stop))
      .then(() => console.log('served'), (error) => console.log(error.message));`;
  const { stdout, stderr } = await runCommand(
    process.execPath,
    [...flags, '--input-type=module', '-e', program],
    { cwd: projectRoot },
  );
  return stdout || stderr;
}

for (const flags of [PERMISSION, ['--no-addons'], ['--disallow-code-generation-from-strings']]) {
  test(`a start that ${flags[0]} prevents names it`, async (t) => {
    const advice = new RegExp(`the Node.js flag ${flags[0]} .*remove it`);
    for (const thread of [false, true]) assert.match(await embed(t, flags, { thread }), advice);
    const [client, peer] = [`http://127.0.0.1:${await freePort()}`, `http://127.0.0.1:${await freePort()}`];
    const urls = [
      `--listen-client-urls=${client}`,
      `--advertise-client-urls=${client}`,
      `--listen-peer-urls=${peer}`,
    ];
    const { code, stderr } = await runCommand(
      process.execPath,
      [...flags, command('etcd'), `--data-dir=${testDirectory(t)}`, ...urls],
      { timeoutMs: 30_000 },
    );
    assert.match(stderr, advice);
    assert.equal(code, 1);
  });
}

test('a member serves with frozen intrinsics, and in a thread that the permission model allows', async (t) => {
  assert.equal(await embed(t, ['--frozen-intrinsics'], { thread: false }), 'served\n');
  assert.equal(
    await embed(t, [...PERMISSION, '--allow-fs-write=*', '--allow-addons', '--allow-worker'], {
      thread: true,
    }),
    'served\n',
  );
});
