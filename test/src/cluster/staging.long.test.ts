// A second cluster that is made from a copy of the first one's data. The simulator's runbooks cover the other orders of these steps.
import assert from 'node:assert/strict';
import { cpSync, renameSync } from 'node:fs';
import { test } from 'node:test';
import { services } from '@quorate/proto';
import { passwordOf } from '../auth/session.ts';
import { eventually, type TestMember } from '../harness/cluster.ts';
import { enableAuth, JOINED, logs, READY, setUp } from './healing-cluster.ts';

test('a staging cluster forms after the printed commands, and leaves production alone', async (t) => {
  const { cluster, asRoot, voters } = await setUp(t, ['ours', 'ours', 'ours', 'ours']);
  const [production, copy, empty, learner] = cluster.members as [
    TestMember,
    TestMember,
    TestMember,
    TestMember,
  ];
  const staging = [copy, empty, learner];
  cluster.startMember(production, 'new', [production]);
  await logs(production, READY);
  await enableAuth(production);
  await production.end('SIGTERM');
  cpSync(production.dataDir, copy.dataDir, { recursive: true });
  production.log = '';
  cluster.startMember(production, 'new', [production]);
  await logs(production, READY);

  cluster.startMember(copy, 'new', staging, ['--force-new-cluster']);
  cluster.startMember(empty, 'existing', staging, [
    '--join-user=root',
    `--join-password=${passwordOf('root')}`,
  ]);
  await logs(copy, READY);
  await logs(empty, 'may run on a copy');
  const [, id, url = ''] = /member update (\w+) --peer-urls=([^\\]+)/.exec(empty.log) ?? [];
  await asRoot(copy, (root) =>
    root.call(services.Cluster.MemberUpdate, { ID: BigInt(`0x${id}`), peerURLs: [url] }),
  );
  await logs(empty, JOINED);

  const { member } = await eventually('the addition', 30_000, () =>
    asRoot(copy, (root) =>
      root.call(services.Cluster.MemberAdd, { peerURLs: [learner.peerURL], isLearner: true }),
    ),
  );
  cluster.startMember(learner, 'existing', staging);
  await logs(learner, `etcdctl member promote ${member?.ID.toString(16)}`);
  assert.match(learner.log, /"level":"warn".*etcdctl member promote/);
  assert.equal(await voters(copy), 'learner,m2,m3');
  assert.equal(await voters(production), 'm1');
});

test("production outlasts the copy's `member update`, and its empty member joins production", async (t) => {
  const { cluster, start, wipe, asRoot, roster, voters } = await setUp(t, ['ours', 'ours', 'ours', 'ours']);
  const [source, second, third, copy] = cluster.members as [TestMember, TestMember, TestMember, TestMember];
  const production = [source, second, third];
  for (const member of production) start(member);
  for (const member of production) await logs(member, READY);
  await enableAuth(source);
  const ID = (await roster(source)).find(({ name }) => name === source.name)?.ID ?? 0n;
  await source.end('SIGTERM');
  cpSync(source.dataDir, copy.dataDir, { recursive: true });
  start(source);
  cluster.startMember(copy, 'new', [copy], ['--force-new-cluster']);
  await logs(source, READY);
  await logs(copy, READY);
  const key = Buffer.from('after the copy');
  await asRoot(source, (root) => root.call(services.KV.Put, { key }));
  const update = (via: TestMember, { peerURL }: TestMember) =>
    asRoot(via, (root) => root.call(services.Cluster.MemberUpdate, { ID, peerURLs: [peerURL] }));

  await update(second, copy);
  for (const member of [second, third]) await logs(member, 'runs on a copy');
  await update(copy, copy);
  await third.end('SIGTERM');
  start(third);
  await logs(third, 'runs on a copy');
  await logs(third, READY);
  await update(second, source);
  await wipe(third);
  start(third, '--join-user=root', `--join-password=${passwordOf('root')}`);
  await logs(third, JOINED);
  for (const member of production)
    assert.equal((await asRoot(member, (root) => root.call(services.KV.Range, { key }))).count, 1);
  assert.equal(await voters(copy), 'm4');
});

test('old members never serve beside a survivor that was recovered in the middle of a move', async (t) => {
  const { cluster, start, asRoot, roster } = await setUp(t, ['ours', 'ours', 'ours', 'ours']);
  const [survivor, second, third, moved] = cluster.members as [
    TestMember,
    TestMember,
    TestMember,
    TestMember,
  ];
  const others = [second, third];
  for (const member of [survivor, ...others]) start(member);
  for (const member of [survivor, ...others]) await logs(member, READY);
  await enableAuth(survivor);
  const ID = (await roster(survivor)).find(({ name }) => name === survivor.name)?.ID ?? 0n;
  await survivor.end('SIGTERM');
  await asRoot(second, (root) => root.call(services.Cluster.MemberUpdate, { ID, peerURLs: [moved.peerURL] }));
  for (const member of others) await roster(member);
  for (const member of others) await member.end('SIGTERM');
  renameSync(survivor.dataDir, moved.dataDir);
  cluster.startMember(moved, 'new', [moved], ['--force-new-cluster']);
  await logs(moved, READY);

  for (const member of others) start(member);
  for (const member of others) {
    await logs(member, 'Otherwise the cluster was recovered without this member');
    await member.ended();
    assert.ok(!member.log.includes(READY), member.log);
  }
});
