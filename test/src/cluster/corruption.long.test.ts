// Members as processes, one of which holds something else than it should: found out, named, and set right.
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { nodeDisk } from '@quorate/host';
import { Snapshotter } from '@quorate/storage';
import { falsify, falsifyHistory, storeOf } from '../faults/falsify.ts';
import { eventually, GatewayError, TestCluster, type TestMember } from '../harness/cluster.ts';
import { command, needs, released } from '../harness/tools.ts';

const CHECK = ['--corrupt-check-time', '1s'];

async function corruptAlarms(member: TestMember): Promise<string[]> {
  const { alarms = [] } = (await member.call('maintenance/alarm', {})) as {
    alarms?: readonly { readonly memberID?: string; readonly alarm?: string }[];
  };
  return alarms.filter(({ alarm }) => alarm === 'CORRUPT').map(({ memberID }) => memberID ?? '0');
}

/** A follower is stopped, its store falsified; a few writes follow, and it is started again. */
async function falsifiedFollower(
  cluster: TestCluster,
  edit = (member: TestMember) => falsify(member, 'key/7', 'wrong'),
): Promise<{ leader: TestMember; follower: TestMember; id: string }> {
  const leader = await cluster.leader();
  const follower = cluster.members.find((member) => member !== leader) as TestMember;
  for (let at = 0; at < 20; at++) await leader.put(`key/${at}`, 'right');
  await leader.put('key/0', 'again');
  await leader.v2('PUT', '/tree?value=right');
  await follower.get('key/0');
  const { id } = await follower.status();
  await follower.end('SIGTERM');
  await edit(follower);
  await leader.put('meanwhile', 'right');
  cluster.startMember(follower, 'new');
  return { leader, follower, id };
}

test('the digests find a wrong v3 or v2 value without any flag, and the member resyncs', async (t) => {
  const cluster = await TestCluster.start({ kinds: ['ours', 'ours', 'ours'], args: ['--snapshot-count=10'] });
  t.after(() => cluster.dispose());
  const falsifyTree = async ({ dataDir }: TestMember): Promise<void> => {
    const snapshotter = new Snapshotter(nodeDisk, join(dataDir, 'member', 'snap'));
    const snapshot = snapshotter.loadNewest()!;
    const text = Buffer.from(snapshot.data).toString();
    assert.ok(text.includes('"Value":"early"'));
    snapshotter.save({ ...snapshot, data: Buffer.from(text.replace('"Value":"early"', '"Value":"wrong"')) });
  };
  await cluster.members[0]!.v2('PUT', '/early?value=early');
  for (const edit of [undefined, falsifyTree]) {
    for (const member of cluster.members) member.log = '';
    const { leader, follower } = await falsifiedFollower(cluster, edit);
    await eventually(
      'the resync',
      60_000,
      async () => follower.log.includes('resynced the key-value store') || undefined,
    );
    await eventually('writes', 60_000, () => leader.put('after', '1').then(() => true));
    await cluster.healthy();
    await cluster.equalHashes();
    await cluster.equalV2();
    for (const other of cluster.members)
      if (other !== follower) assert.doesNotMatch(other.log, /quarantined/);
  }
  await eventually('equal digests', 30_000, async () => {
    const page = await (await fetch(`${cluster.members[0]!.clientURL}/metrics`)).text();
    return page.includes('quorate_digest_peers{result="equal"} 2') || undefined;
  });
});

test('a follower with a wrong revision is named, refuses to serve it, and resyncs its store', async (t) => {
  const cluster = await TestCluster.start({ kinds: ['ours', 'ours', 'ours'], args: CHECK });
  t.after(() => cluster.dispose());
  const { leader, follower, id } = await falsifiedFollower(cluster, falsifyHistory);
  await eventually('the refill', 30_000, async () =>
    follower.log.includes('resynced the key-value store') ? true : undefined,
  );
  // By whoever leads by then.
  const logs = cluster.members.map(({ log }) => log).join('');
  assert.match(logs, /found data inconsistency between members/);
  assert.ok(logs.includes(`"member-id":"${BigInt(id).toString(16)}"`), 'the follower is the one');
  assert.match(follower.log, /local data may be corrupt; rejecting reads/);
  await eventually('the end of the alarm', 30_000, async () =>
    (await corruptAlarms(leader)).length === 0 ? true : undefined,
  );
  await cluster.healthy();
  assert.equal(await follower.get('key/7', { serializable: true }), 'right');
  assert.ok(existsSync(`${storeOf(follower)}.corrupt`), 'what was wrong is kept');
  await leader.put('after', '1');
  assert.equal(await follower.get('after'), '1');
  await cluster.equalHashes();
  await cluster.equalV2();
  // It is a member like the others, also after the next start.
  await cluster.moveLeader(follower);
  await follower.end('SIGKILL');
  cluster.startMember(follower, 'new');
  await cluster.healthy();
  await cluster.equalHashes();
});

test('without the refill the alarm is all, as in etcd: writes stop, and a person lowers it', async (t) => {
  const args = [...CHECK, '--refill-corrupt-member=false'];
  const cluster = await TestCluster.start({ kinds: ['ours', 'ours', 'ours'], args });
  t.after(() => cluster.dispose());
  const { leader, follower, id } = await falsifiedFollower(cluster);
  await eventually('the alarm', 30_000, async () =>
    (await corruptAlarms(leader)).includes(id) ? true : undefined,
  );
  await assert.rejects(
    leader.put('a', 'b'),
    (error) => error instanceof GatewayError && error.message.includes('corrupt cluster'),
  );
  // It answers its peers, who look into its data, before its clients.
  const value = await eventually('an answer', 30_000, () => follower.get('key/7', { serializable: true }));
  assert.equal(value, 'wrong');
  assert.doesNotMatch(follower.log, /quarantined/);
});

test('a wrong value of one of two members only raises an alarm: nobody knows who is right', async (t) => {
  const cluster = await TestCluster.start({ kinds: ['ours', 'ours'], args: CHECK });
  t.after(() => cluster.dispose());
  await Promise.all(cluster.members.map((member) => member.put(`from-${member.name}`, '1')));
  const [first, second] = cluster.members as [TestMember, TestMember];
  // Both get another revision, so that it does not matter who leads: one that is behind a leader is waited for.
  for (const [member, value] of [
    [first, '1'],
    [second, 'wrong'],
  ] as const) {
    await member.end('SIGTERM');
    await falsify(member, 'from-m1', value);
  }
  for (const member of cluster.members) cluster.startMember(member, 'new');
  await cluster.healthy();
  await eventually('the alarm', 30_000, async () =>
    (await corruptAlarms(first)).length > 0 ? true : undefined,
  );
  assert.equal(await first.get('from-m1'), '1');
  assert.ok(!existsSync(`${storeOf(first)}.corrupt`) && !existsSync(`${storeOf(second)}.corrupt`));
});

test('a corrupt member does not start when it compares its data first', async (t) => {
  const args = ['--experimental-initial-corrupt-check'];
  const cluster = await TestCluster.start({ kinds: ['ours', 'ours', 'ours'], args });
  t.after(() => cluster.dispose());
  const { follower } = await falsifiedFollower(cluster);
  await eventually('its end', 20_000, async () => (follower.running ? undefined : true));
  assert.match(follower.log, /found data inconsistency with peers/);
});

test('compactions are compared although the wrong value has been overwritten everywhere', async (t) => {
  const args = ['--experimental-compact-hash-check-enabled', '--compact-hash-check-time', '1s'];
  const cluster = await TestCluster.start({
    kinds: ['ours', 'ours', 'ours'],
    args: [...args, '--refill-corrupt-member=false'],
  });
  t.after(() => cluster.dispose());
  const { leader, id } = await falsifiedFollower(cluster, falsifyHistory);
  await cluster.healthy();
  for (let at = 0; at < 20; at++) await leader.put(`key/${at}`, 'again');
  const { revision } = await leader.status();
  await leader.call('kv/compaction', { revision });
  await eventually('the alarm', 30_000, async () =>
    (await corruptAlarms(leader)).includes(id) ? true : undefined,
  );
});

test('a follower whose log is damaged says so, and how it is replaced', async (t) => {
  const args = ['--strict-reconfig-check=false'];
  const cluster = await TestCluster.start({ kinds: ['ours', 'ours', 'ours'], args });
  t.after(() => cluster.dispose());
  const leader = await cluster.leader();
  const damaged = cluster.members.find((member) => member !== leader) as TestMember;
  await leader.put('needle', 'x'.repeat(1000));
  for (let at = 0; at < 50; at++) await leader.put(`key/${at}`, 'x'.repeat(100));
  const { id } = await damaged.status();
  await cluster.equalHashes();
  await damaged.end('SIGKILL');
  const directory = join(damaged.dataDir, 'member', 'wal');
  const [segment = ''] = readdirSync(directory).filter((name) => name.endsWith('.wal'));
  const bytes = readFileSync(join(directory, segment));
  bytes[bytes.indexOf('needle') + 500] = 0x79;
  writeFileSync(join(directory, segment), bytes);
  cluster.startMember(damaged, 'new');
  await eventually('its end', 20_000, async () => (damaged.running ? undefined : true));
  assert.match(damaged.log, /write-ahead log: .*is damaged.*etcdctl member remove.*existing/);

  // What it says works.
  await leader.call('cluster/member/remove', { ID: id });
  cluster.wipe(damaged);
  await leader.call('cluster/member/add', { peerURLs: [damaged.peerURL] });
  cluster.startMember(damaged, 'existing');
  await cluster.healthy();
  assert.equal(await damaged.get('key/7'), 'x'.repeat(100));
  await cluster.equalHashes();
});

test('members of the last release and of this build resync from each other', needs(released()), async (t) => {
  const builds = [released('bin/etcd'), command('etcd')] as const;
  for (const [sources, own] of [builds, builds.toReversed()]) {
    const cluster = await TestCluster.start({
      kinds: ['ours', 'ours', 'ours'],
      ourProgram: [process.execPath, builds[0]],
    });
    t.after(() => cluster.dispose());
    // A member cannot return to the last release, so all begin on it. The first one restarts last, which makes it the follower.
    for (const member of cluster.members.toReversed()) {
      await member.end('SIGTERM');
      member.program = [process.execPath, member === cluster.members[0] ? own! : sources!];
      cluster.startMember(member, 'new');
      await cluster.healthy();
    }
    const { follower } = await falsifiedFollower(cluster);
    assert.equal(follower, cluster.members[0]);
    await eventually(
      'the resync',
      60_000,
      async () => follower.log.includes('resynced the key-value store') || undefined,
    );
    await cluster.healthy();
    await cluster.equalHashes();
    await cluster.dispose();
  }
});
