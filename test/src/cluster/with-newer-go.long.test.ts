// Clusters of ours and of a Go etcd that has no API 2 any more (3.6 and later).
import assert from 'node:assert/strict';
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { type MemberKind, TestCluster, type TestMember } from '../harness/cluster.ts';
import { startMember } from '../harness/process.ts';
import { compactLog, exercise, ourArgs, SMALL_LOG, skip } from './newer-go.ts';

for (const kinds of [
  ['newer-go', 'ours', 'ours'],
  ['newer-go', 'newer-go', 'ours'],
] as const satisfies readonly MemberKind[][]) {
  test(`${kinds.join(' + ')}: each side leads in turn`, { skip }, async (t) => {
    const cluster = await TestCluster.start({ kinds });
    t.after(() => cluster.dispose());
    const [go, , ours] = cluster.members as [TestMember, TestMember, TestMember];
    await cluster.moveLeader(go);
    await exercise(cluster, 'go-leads');
    await cluster.moveLeader(ours);
    await exercise(cluster, 'we-lead');
    await ours.end('SIGKILL');
    await cluster.leader();
    cluster.startMember(ours, 'new');
    await cluster.healthy();
    await exercise(cluster, 'after-a-crash');
  });
}

test('v2-only requests are refused without harm while a member lacks the v2 API', { skip }, async (t) => {
  const cluster = await TestCluster.start({ kinds: ['newer-go', 'newer-go', 'ours'] });
  t.after(() => cluster.dispose());
  const ours = cluster.members[2] as TestMember;
  for (const [method, path] of [
    ['PUT', '/a?value=1'],
    ['POST', '/queue?value=1'],
    ['DELETE', '/a'],
    ['GET', '/a?quorum=true'],
  ] as const) {
    assert.match(await ours.v2(method, path), /the v2 API is not available/);
  }
  assert.match(await ours.v2('GET', '/a'), /Key not found/);
  await exercise(cluster, 'after');
});

test('a learner whose URLs change stays one, whoever is asked', { skip }, async (t) => {
  const args = ['--strict-reconfig-check=false'];
  const cluster = await TestCluster.start({ kinds: ['newer-go', 'ours'], args });
  t.after(() => cluster.dispose());
  const [go, ours] = cluster.members as [TestMember, TestMember];
  for (const [at, asked] of [go, ours].entries()) {
    const { member } = await go.call('cluster/member/add', {
      // An id is made of the URL and the second.
      peerURLs: [`http://127.0.0.1:${10 + at}`],
      isLearner: true,
    });
    const { ID } = member as { ID: string };
    await asked.call('cluster/member/update', { ID, peerURLs: ['http://127.0.0.1:2'] });
    for (const one of [go, ours]) {
      await one.put('after', one.name);
      const learners = (await one.members()).filter(({ isLearner }) => isLearner);
      assert.deepEqual(
        learners.map(({ peerURLs }) => peerURLs),
        [['http://127.0.0.1:2']],
        `${one.name} after ${asked.name}`,
      );
    }
    await go.call('cluster/member/remove', { ID });
  }
});

for (const way of ['log', 'snapshot'] as const) {
  const args = SMALL_LOG;
  test(`a member of ours joins a live cluster of a newer Go etcd by ${way}`, { skip }, async (t) => {
    const cluster = await TestCluster.start({ kinds: ['newer-go'], args });
    t.after(() => cluster.dispose());
    const go = cluster.members[0] as TestMember;
    if (way === 'snapshot') await compactLog(go);
    const ours = await cluster.add('ours');
    await exercise(cluster, 'joined');
    assert.equal(/received and saved database snapshot/.test(ours.log), way === 'snapshot');
    await cluster.moveLeader(ours);
    await cluster.remove(go);
    await cluster.leader();
    await ours.v2('PUT', '/a?value=1');
    assert.match(await ours.v2('GET', '/a'), /"value":"1"/);
  });

  test(`a newer Go etcd joins a live cluster of ours by ${way}`, { skip }, async (t) => {
    const cluster = await TestCluster.start({ kinds: ['ours'], args, ourArgs });
    t.after(() => cluster.dispose());
    const ours = cluster.members[0] as TestMember;
    if (way === 'snapshot') await compactLog(ours);
    const go = await cluster.add('newer-go');
    await exercise(cluster, 'joined');
    await cluster.moveLeader(go);
    await exercise(cluster, 'leads');
  });
}

test('a newer Go etcd gets a snapshot in place of old v2 entries', { skip }, async (t) => {
  const cluster = await TestCluster.start({ kinds: ['ours'], ourArgs });
  t.after(() => cluster.dispose());
  const ours = cluster.members[0] as TestMember;
  await ours.v2('GET', '/a?quorum=true');
  await ours.v2('PUT', '/a?value=1');
  await ours.put('between', 'v2 entries');
  await ours.v2('DELETE', '/a');
  const go = await cluster.add('newer-go');
  assert.match(ours.log, /sending database snapshot/);
  await cluster.moveLeader(go);
  await exercise(cluster, 'leads');
});

test("Go's data directory opens without .snap files, as etcd 3.8 leaves it", { skip }, async (t) => {
  const cluster = await TestCluster.start({ kinds: ['newer-go'], args: SMALL_LOG });
  t.after(() => cluster.dispose());
  const go = cluster.members[0] as TestMember;
  await compactLog(go);
  // The store's membership is then ahead of the newest snapshot's.
  await go.call('cluster/member/add', { peerURLs: ['http://127.0.0.1:2'], isLearner: true });
  const members = await go.members();
  await go.end('SIGTERM');
  const snapDir = join(go.dataDir, 'member', 'snap');
  const snapFiles = (): string[] => readdirSync(snapDir).filter((name) => name.endsWith('.snap'));
  for (const name of snapFiles()) rmSync(join(snapDir, name));

  const ports = {
    clientPort: Number(new URL(go.clientURL).port),
    peerPort: Number(new URL(go.peerURL).port),
  };
  for (const round of ['import', 'restart']) {
    const ours = await startMember({
      ...ports,
      dataDir: go.dataDir,
      args: ['--name', go.name],
      readyTimeoutMs: 60_000,
    });
    t.after(() => ours.dispose());
    assert.equal(await go.get('log/99'), '3');
    assert.deepEqual(await go.members(), members);
    assert.doesNotMatch(ours.log, /"snapshot-index":0/, 'the WAL is not replayed from its start');
    await go.put(round, 'written');
    await ours.end('SIGKILL');
  }
});

test('after a move from a newer Go etcd to ours, API 2 is the same on all members', { skip }, async (t) => {
  const args = [...SMALL_LOG, '--strict-reconfig-check=false'];
  const cluster = await TestCluster.start({ kinds: ['newer-go', 'newer-go', 'newer-go'], args });
  t.after(() => cluster.dispose());
  for (const go of [...cluster.members]) {
    await compactLog(go);
    await cluster.add('ours');
    await cluster.remove(go);
    await cluster.leader();
  }
  await exercise(cluster, 'ours');
  for (const member of cluster.live()) await member.v2('PUT', `/${member.name}?value=1`);
  await cluster.equalV2();
});
