// Three members of ours as processes: elections, failures, membership, snapshots.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually, TestCluster, type TestMember, Writer } from '../harness/cluster.ts';
import { compactLogBeyond } from '../harness/compaction.ts';

test('writes on every member are read on every other', async (t) => {
  const cluster = await TestCluster.start({ kinds: ['ours', 'ours', 'ours'] });
  t.after(() => cluster.dispose());
  for (const member of cluster.members) await member.put(`on-${member.name}`, member.name);
  for (const member of cluster.members) {
    for (const other of cluster.members) assert.equal(await member.get(`on-${other.name}`), other.name);
  }
  await cluster.members[1]?.v2('PUT', '/from-a-follower?value=1');
  await cluster.equalHashes();
  await cluster.equalV2();
});

test('all members killed and started again have every acknowledged write', async (t) => {
  const cluster = await TestCluster.start({ kinds: ['ours', 'ours', 'ours'] });
  t.after(() => cluster.dispose());
  const writer = new Writer('w/');
  writer.start(cluster.members);
  await eventually('some writes', 10_000, async () => (writer.acknowledged.size > 50 ? true : undefined));
  await Promise.all(cluster.members.map((member) => member.end('SIGKILL')));
  await writer.stop();
  for (const member of cluster.members) cluster.startMember(member, 'new');
  await cluster.healthy();
  await writer.assertStoredOn(cluster.members[0] as TestMember);
  await cluster.equalHashes();
});

test('a graceful stop of the leader hands leadership over', async (t) => {
  const cluster = await TestCluster.start({ kinds: ['ours', 'ours', 'ours'] });
  t.after(() => cluster.dispose());
  const before = await cluster.leader();
  await before.put('a', '1');
  await before.end('SIGTERM');
  assert.match(before.log, /leadership transfer finished/);
  const after = await cluster.leader();
  assert.equal(await after.get('a'), '1');
});

test('one member grows to three, a learner is promoted, and the founder leaves', async (t) => {
  // The strict check would have every step wait until the members have been connected for five seconds.
  const args = ['--strict-reconfig-check=false'];
  const cluster = await TestCluster.start({ kinds: ['ours'], args });
  t.after(() => cluster.dispose());
  const [first] = cluster.members as [TestMember];
  await first.put('a', '1');
  const second = await cluster.add('ours');
  assert.equal(await second.get('a'), '1');
  const third = await cluster.add('ours', { learner: true });
  const { id: thirdId } = await third.status();
  await eventually('the promotion', 10_000, async () => {
    // Asked of a follower on purpose: it passes the request on.
    const leader = await cluster.leader();
    const follower = [first, second].find((member) => member !== leader) as TestMember;
    await follower.call('cluster/member/promote', { ID: thirdId });
    return true;
  });
  // It hears of it a little after the one that was asked.
  const members = await eventually('an answer of the promoted one', 10_000, () => third.members());
  assert.ok(members.every(({ isLearner }) => !isLearner));
  assert.equal(await third.get('a'), '1');

  const { id: firstId } = await first.status();
  await eventually('the removal', 15_000, async () => {
    await second.call('cluster/member/remove', { ID: firstId });
    return true;
  });
  await first.ended();
  assert.match(first.log, /removed from the cluster/);
  // A write that was on its way to the leader that left may fail.
  await eventually('writes without the founder', 10_000, async () => {
    await second.put('b', '2');
    return true;
  });
  assert.equal(await third.get('b'), '2');
  await cluster.equalHashes();
});

test('a follower that is far behind is sent a snapshot', async (t) => {
  const args = ['--snapshot-count', '100', '--snapshot-catchup-entries', '10'];
  const cluster = await TestCluster.start({ kinds: ['ours', 'ours', 'ours'], args });
  t.after(() => cluster.dispose());
  const leader = await cluster.leader();
  const slow = cluster.members.find((member) => member !== leader) as TestMember;
  await slow.end('SIGKILL');
  await leader.v2('PUT', '/v2-key?value=1');
  const { raftIndex: missed } = await leader.status();
  for (let batch = 0; batch < 6; batch++) {
    await Promise.all(
      Array.from({ length: 100 }, (_, at) => leader.put(`s/${batch}/${at}`, 'x'.repeat(100))),
    );
  }
  await compactLogBeyond(leader, missed);
  cluster.startMember(slow, 'new');
  await cluster.healthy();
  await eventually('all keys', 15_000, async () => ((await slow.count('s/')) === 600 ? true : undefined));
  assert.match(slow.log, /received and saved database snapshot/);
  await slow.put('after', '1');
  await cluster.equalHashes();
  await cluster.equalV2();
});

test('a leader that was paused comes back as a follower', async (t) => {
  const cluster = await TestCluster.start({ kinds: ['ours', 'ours', 'ours'] });
  t.after(() => cluster.dispose());
  const before = await cluster.leader();
  const others = cluster.members.filter((member) => member !== before);
  before.signal('SIGSTOP');
  await eventually('another leader', 10_000, async () => {
    const leader = await cluster.leader(others);
    return leader === before ? undefined : leader;
  });
  await others[0]?.put('while-paused', '1');
  before.signal('SIGCONT');
  // A read must not be answered out of what it knew when it led.
  await eventually('the paused one', 10_000, async () =>
    (await before.get('while-paused')) === '1' ? true : undefined,
  );
  await cluster.equalHashes();
});

test('a member whose data is lost is not taken for a new one, and can be replaced', async (t) => {
  const cluster = await TestCluster.start({
    kinds: ['ours', 'ours', 'ours'],
    args: ['--strict-reconfig-check=false'],
  });
  t.after(() => cluster.dispose());
  const [first, second, third] = cluster.members as [TestMember, TestMember, TestMember];
  await first.put('a', '1');
  const { id } = await third.status();
  await third.end('SIGKILL');
  cluster.wipe(third);
  cluster.startMember(third, 'new');
  await third.ended();
  assert.match(third.log, /has already been bootstrapped/);
  // Joining without having been added: the cluster does not know that place as a free one.
  third.start([
    '--initial-cluster',
    `${third.name}=${third.peerURL},x=${first.peerURL}`,
    '--initial-cluster-state',
    'existing',
  ]);
  await third.ended();
  assert.match(third.log, /has been started before, and only 1 of the 2 required peers confirmed/);
  await eventually('the removal', 10_000, async () => {
    await first.call('cluster/member/remove', { ID: id });
    return true;
  });
  const replacement = await cluster.add('ours');
  assert.equal(await replacement.get('a'), '1');
  await cluster.equalHashes([first, second, replacement]);
});

test('one member that lost the others goes on alone with --force-new-cluster', async (t) => {
  const cluster = await TestCluster.start({ kinds: ['ours', 'ours', 'ours'] });
  t.after(() => cluster.dispose());
  const [first] = cluster.members as [TestMember];
  await first.put('a', '1');
  await cluster.equalHashes();
  await Promise.all(cluster.members.map((member) => member.end('SIGKILL')));
  first.start(['--force-new-cluster']);
  await cluster.healthy([first]);
  assert.equal((await first.members()).length, 1);
  assert.equal(await first.get('a'), '1');
  await first.put('b', '2');
  await first.end('SIGTERM');
  first.start([]);
  await cluster.healthy([first]);
  assert.equal(await first.get('b'), '2');
});
