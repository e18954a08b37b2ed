// Members that apply a log later than the others did, and Go members whose data differs.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { until } from '@quorate/base/testing';
import { AlarmAction, AlarmType, services } from '@quorate/proto';
import { programOf } from '../harness/cluster.ts';
import { GO_ETCD, NEWER_GO_ETCD, needs } from '../harness/tools.ts';
import { overwrite } from '../storage/store-file.ts';
import { MixedCluster } from './mixed-cluster.ts';

const { KV, Maintenance } = services;

test('two Go members that differ are reported, and do not outvote Quorate', needs(GO_ETCD), async (t) => {
  const cluster = new MixedCluster(GO_ETCD);
  t.after(() => cluster.dispose());
  const [ours, go, otherGo] = await cluster.found('ours', 'go', 'go');
  await ours.put('b', 'as written');
  await cluster.equalHashes();
  // bbolt has no checksums, so the Go members serve the changed value.
  await Promise.all([go, otherGo].map((member) => member.end('SIGTERM')));
  for (const member of [go, otherGo]) {
    overwrite(join(member.dataDir, 'member/snap/db'), 'as written', 'as changed');
    cluster.startMember(member, 'new');
  }
  await cluster.healthy();
  assert.equal(await go.get('b'), 'as changed');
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
  assert.equal(await ours.get('b'), 'as written');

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
});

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
