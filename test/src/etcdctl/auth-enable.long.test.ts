// `auth enable` warns on a terminal if the other API stays open.
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { runCommand } from '../conformance/run-command.ts';
import { type MemberKind, TestCluster } from '../harness/cluster.ts';
import { noTerminal, onTerminal } from '../harness/terminal.ts';
import { command, GO_ETCD, missing } from '../harness/tools.ts';

const ENABLED = 'Authentication Enabled';

async function start(t: TestContext, kind: MemberKind, { hasV2 = true } = {}) {
  const cluster = await TestCluster.start({
    kinds: [kind],
    args: [`--enable-v2=${hasV2}`, '--bcrypt-cost=4'],
  });
  t.after(() => cluster.dispose());
  const run = async (api: number, words: string, { hasTerminal = true } = {}): Promise<string> => {
    const args = [command('etcdctl'), `--endpoints=${cluster.members[0]?.clientURL}`, ...words.split(' ')];
    const options = { env: { ETCDCTL_API: `${api}` } };
    const { code, stdout, stderr } = await (hasTerminal
      ? runCommand('script', onTerminal([process.execPath, ...args]), options)
      : runCommand(process.execPath, args, options));
    assert.equal(code, 0, stdout + stderr);
    return (stdout + stderr).trim();
  };
  for (const api of hasV2 ? [2, 3] : [3]) await run(api, 'user add root:pw');
  return run;
}

for (const kind of ['ours', 'go'] as const) {
  const skip = noTerminal || (kind === 'go' && missing(GO_ETCD));
  test(`only the first API to be protected warns of the other (${kind})`, { skip }, async (t) => {
    const run = await start(t, kind);
    assert.match(await run(2, 'auth enable'), /warning: .*can still read and change v3 keys/);
    assert.equal(await run(3, 'auth enable'), ENABLED);
    await run(2, '-u root:pw auth disable');
    assert.match(await run(3, '--user root:pw auth enable'), /warning: .*can still read and change v2 keys/);
    assert.equal(await run(3, '--user root:pw auth enable', { hasTerminal: false }), ENABLED);
    assert.equal(await run(2, '-u root:pw auth enable'), ENABLED);
  });
}

test('there is no warning without a v2 API', { skip: noTerminal }, async (t) => {
  const run = await start(t, 'ours', { hasV2: false });
  assert.equal(await run(3, 'auth enable'), ENABLED);
});
