import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { eventually, programOf, TestCluster } from '../harness/cluster.ts';

const TIMEOUT_MS = 60_000;

test('a member that sees ETCD_ROOT_PASSWORD says that it is unprotected, until its advice is followed', async (t) => {
  const cluster = new TestCluster([]);
  t.after(() => cluster.dispose());
  const member = await cluster.make('ours');
  const start = (...variables: string[]): void => {
    member.log = '';
    member.program = ['env', 'ETCD_ROOT_PASSWORD=hunter2', ...variables, ...programOf('ours')];
    cluster.startMember(member, 'new', [member]);
  };

  start();
  const warning = await eventually(
    'the warning',
    TIMEOUT_MS,
    async () => /unprotected.*\n/.exec(member.log)?.[0],
  );
  assert.doesNotMatch(member.log, /hunter2/);
  await member.end('SIGTERM');

  const file = `${member.dataDir}.password`;
  writeFileSync(file, 'hunter2');
  const advice = warning.replace('=FILE', `=${file}`).match(/ETCD_\w+=\S+/g) ?? [];
  // The second start finds authentication enabled in the data.
  for (const variables of [advice, []]) {
    start(...variables);
    await eventually('a login', TIMEOUT_MS, () =>
      member.call('auth/authenticate', { name: 'root', password: 'hunter2' }),
    );
    await assert.rejects(member.get('key'), /user name is empty/);
    await member.end('SIGTERM');
    assert.doesNotMatch(member.log, /unprotected/);
  }
});
