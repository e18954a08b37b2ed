// Members that apply a log later than the others did, and a difference that 0.4 has left behind.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '@quorate/base/testing';
import { AlarmAction, AlarmType, services } from '@quorate/proto';
import { programOf, type TestMember } from '../harness/cluster.ts';
import { GO_ETCD, NEWER_GO_ETCD, needs, released, releasesSince } from '../harness/tools.ts';
import { MixedCluster } from './mixed-cluster.ts';

const { KV, Maintenance } = services;
const QUORATE_0_4 = released('0.4', 'bin/etcd');

/** Deletes one of three keys through 0.4 with an explicit empty `range_end`, and then upgrades that member. */
async function deleteAndUpgrade(cluster: MixedCluster, member: TestMember): Promise<void> {
  for (const key of 'abc') await member.put(key, key);
  await cluster.send(member, KV.DeleteRange.path, Buffer.from('0a01611200', 'hex'), undefined);
  await cluster.commonRevision('after the delete');
  await member.end('SIGKILL');
  member.program = undefined;
  cluster.startMember(member, 'new');
  await cluster.healthy();
}

test(
  'an entry that 0.4 logged does not harm a Go member that joins',
  needs(GO_ETCD, QUORATE_0_4),
  async (t) => {
    const cluster = new MixedCluster(GO_ETCD);
    t.after(() => cluster.dispose());
    cluster.quorate = QUORATE_0_4;
    const [ours] = await cluster.found('ours');
    await deleteAndUpgrade(cluster, ours);
    const go = await cluster.add('go');
    assert.deepEqual([await go.get('a'), await go.get('b')], [undefined, 'b']);
    await cluster.equalHashes();
  },
);

test(
  'two Go members that differ are reported, and do not outvote Quorate',
  needs(GO_ETCD, QUORATE_0_4),
  async (t) => {
    const cluster = new MixedCluster(GO_ETCD);
    t.after(() => cluster.dispose());
    cluster.quorate = QUORATE_0_4;
    const [ours, go] = await cluster.found('ours', 'go', 'go');
    await deleteAndUpgrade(cluster, ours);
    assert.equal(await go.get('b'), undefined);
    await until(() => ours.log.split('keys differ from a Go etcd member').length > 2, 150_000);
    const metrics = await (await fetch(`${ours.clientURL}/metrics`)).text();
    assert.equal(metrics.match(/^quorate_go_member_differs\{member="\w+"\} 1$/gm)?.length, 2);
    assert.deepEqual((await cluster.call(go, Maintenance.Alarm)).alarms, []);

    // A Go leader with --corrupt-check-time would raise this.
    const alarm = { alarm: AlarmType.CORRUPT, memberID: BigInt((await ours.status()).id) };
    await cluster.call(go, Maintenance.Alarm, { ...alarm, action: AlarmAction.ACTIVATE });
    await until(() => /alarm remains active|starting resync/.test(ours.log), 30_000);
    assert.doesNotMatch(ours.log, /starting resync/);
    const jsonAlarm = { alarm: 'CORRUPT', memberID: String(alarm.memberID) };
    await ours.call('maintenance/alarm', { action: 'DEACTIVATE', ...jsonAlarm });
    assert.equal(await ours.get('b'), 'b');

    // Nor do they once they have been switched to Quorate.
    await Promise.all(cluster.members.map((member) => member.end('SIGKILL')));
    for (const member of cluster.members) {
      member.program = programOf('ours');
      cluster.startMember(member, 'new');
    }
    await cluster.healthy();
    await ours.call('maintenance/alarm', { action: 'ACTIVATE', ...jsonAlarm }, 30_000);
    const verdicts = (): number => ours.log.split('alarm remains active').length;
    const before = verdicts();
    await until(() => verdicts() > before + 1 || ours.log.includes('starting resync'), 60_000);
    assert.doesNotMatch(ours.log, /starting resync/);
  },
);

test(
  "a member that joins replays the log by the rules of the Go members' release",
  needs(NEWER_GO_ETCD),
  async (t) => {
    const cluster = new MixedCluster(NEWER_GO_ETCD);
    t.after(() => cluster.dispose());
    const [go] = await cluster.found('go');
    const alarm = { alarm: AlarmType.NOSPACE, memberID: BigInt((await go.status()).id) };
    await cluster.call(go, Maintenance.Alarm, { ...alarm, action: AlarmAction.ACTIVATE });
    const nested = { success: [{ requestTxn: { success: [{ requestPut: { key: 'k' } }] } }] };
    await assert.rejects(cluster.call(go, KV.Txn, nested), /space exceeded/);
    await cluster.call(go, Maintenance.Alarm, { ...alarm, action: AlarmAction.DEACTIVATE });
    const ours = await cluster.add('ours');
    await cluster.assertEqual('after the join');
    await until(() => /"release":"3\.\d+\.\d+"/.test(ours.log), 30_000);
    await cluster.moveLeader(ours);
    await cluster.remove(go);
    await until(() => ours.log.includes('"release":"none"'), 30_000);
  },
);

for (const release of releasesSince('0.5')) {
  const etcd = released(release, 'bin/etcd');
  test(
    `the Go members' release that ${release} recorded outlasts an upgrade`,
    needs(NEWER_GO_ETCD, etcd),
    async (t) => {
      const cluster = new MixedCluster(NEWER_GO_ETCD);
      t.after(() => cluster.dispose());
      cluster.quorate = etcd;
      const [ours, go] = await cluster.found('ours', 'go');
      await ours.child.prints('"release":"3.');
      await ours.put('key', 'kept');
      await ours.end('SIGTERM');
      ours.program = undefined;
      cluster.startMember(ours, 'new');
      await ours.healthy();
      await cluster.assertEqual('after the upgrade');
      await cluster.moveLeader(ours);
      await cluster.remove(go);
      // It withdraws a record that it has not written itself.
      await ours.child.prints('"release":"none"');
      assert.doesNotMatch(ours.child.output, /"release":"3\./);
    },
  );
}
