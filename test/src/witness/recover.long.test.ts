// A recovery or a restore of one member of a pair, while the other is away.
import assert from 'node:assert/strict';
import { cpSync, renameSync } from 'node:fs';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { logs, READY, setUp } from '../cluster/healing-cluster.ts';
import { runCommand } from '../conformance/run-command.ts';
import { eventually, type TestMember } from '../harness/cluster.ts';
import { command, temporaryDirectory } from '../harness/process.ts';
import { recordOf } from '../harness/record.ts';

test('a recovery is refused while the holder serves, names its writes, and keeps it from serving again', async (t) => {
  const { cluster, start: startWith } = await setUp(t, ['ours', 'ours']);
  const witness = temporaryDirectory();
  t.after(witness.dispose);
  const [holder, other] = cluster.members as [TestMember, TestMember];
  const start = (member: TestMember, ...more: string[]): void =>
    startWith(member, `--witness-url=${pathToFileURL(witness.path)}`, ...more);
  const recover = () =>
    runCommand(process.execPath, [command('etcdutl'), 'recover', `--data-dir=${other.dataDir}`, '--yes']);
  for (const member of cluster.members) start(member);
  for (const member of cluster.members) await logs(member, 'either member would go on');
  await other.put('both', 'value');
  await other.end('SIGTERM');
  await logs(holder, 'took the record');
  await eventually('a write', 30_000, () => holder.put('alone', 'value').then(() => true));
  assert.match((await recover()).stderr, /quorum is not lost.*serves alone.*nothing was changed/);

  // The floor rises when the holder takes the record again.
  await holder.end('SIGTERM');
  start(holder);
  await logs(holder, READY);
  const { revision } = await holder.status();
  await holder.end('SIGKILL');
  start(other);
  await eventually('a note of the holder', 30_000, async () => recordOf(other).witness?.peerAlone);
  await other.end('SIGKILL');
  cpSync(other.dataDir, `${other.dataDir}-before`, { recursive: true });
  const loss = `had held it since .* only on its disk. It had reached at least revision ${revision} `;
  const { stdout } = await recover();
  assert.match(stdout, new RegExp(`${loss}.*Recovered .*up to its revision 2,.*${loss}`, 's'));

  start(holder);
  await logs(holder, READY);
  start(other);
  await logs(other, 'which serves alone with the witness');
  await other.end('SIGKILL');
  await holder.put('still', 'value');
  await holder.end('SIGKILL');

  cluster.wipe(other);
  renameSync(`${other.dataDir}-before`, other.dataDir);
  start(other, '--force-new-cluster');
  await logs(other, 'retired the record');
  assert.match(other.log, new RegExp(`--force-new-cluster gives up.*${loss}`));
  await other.end('SIGKILL');
  start(holder);
  await logs(holder, 'a recovery or a restore has replaced this pair');
  assert.doesNotMatch(holder.log, /took the record/);
  start(other);
  await logs(holder, 'It keeps its data');
});

test('an old member that returns after its peer was restored as a cluster of one does not serve', async (t) => {
  const { cluster, directory, start: startWith, wipe } = await setUp(t, ['ours', 'ours']);
  const witness = temporaryDirectory();
  t.after(witness.dispose);
  const [restored, old] = cluster.members as [TestMember, TestMember];
  const start = (member: TestMember): void =>
    startWith(member, `--witness-url=${pathToFileURL(witness.path)}`);
  const run = async (name: 'etcdctl' | 'etcdutl', ...args: string[]): Promise<void> => {
    const { code, stderr } = await runCommand(process.execPath, [command(name), ...args]);
    assert.equal(code, 0, stderr);
  };
  for (const member of cluster.members) start(member);
  for (const member of cluster.members) await logs(member, 'either member would go on');
  const backup = `${directory.path}/backup.db`;
  await run('etcdctl', `--endpoints=${restored.clientURL}`, 'snapshot', 'save', backup);
  await Promise.all([old.end('SIGKILL'), wipe(restored)]);

  await run(
    'etcdutl',
    ...['snapshot', 'restore', backup, `--data-dir=${restored.dataDir}`, `--name=${restored.name}`],
    `--initial-advertise-peer-urls=${restored.peerURL}`,
    `--initial-cluster=${restored.name}=${restored.peerURL}`,
  );
  start(restored);
  await logs(restored, READY);
  await logs(restored, 'retired the record');
  start(old);
  await logs(old, 'a recovery or a restore has replaced this pair');
  assert.doesNotMatch(old.log, /took the record/);
});
