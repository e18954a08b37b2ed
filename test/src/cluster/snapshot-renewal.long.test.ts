// Members that fall so far behind that they are sent a snapshot, and begin anew with it within their process.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually, TestCluster, type TestMember } from '../harness/cluster.ts';
import { leaveBehind } from '../harness/compaction.ts';

const FEW_ENTRIES = ['--snapshot-count', '20', '--snapshot-catchup-entries', '5'];

/** Holds a member up until the leader has to send it a snapshot, and waits until that makes it say `message`. */
async function sendSnapshot(
  leader: TestMember,
  late: TestMember,
  message = 'restarting local member',
): Promise<void> {
  const before = late.log.length;
  await leaveBehind(leader, late);
  await eventually(
    'the snapshot to be installed',
    60_000,
    async () => late.log.includes(`"msg":"${message}"`, before) || undefined,
  );
}

test('a member told to found a new cluster does so once, not again when it is sent a snapshot', async (t) => {
  const cluster = await TestCluster.start({
    kinds: ['ours'],
    args: [...FEW_ENTRIES, '--strict-reconfig-check=false'],
  });
  t.after(() => cluster.dispose());
  const [first] = cluster.members as [TestMember];
  await first.end('SIGTERM');
  cluster.startMember(first, 'new', [first], ['--force-new-cluster']);
  await cluster.healthy();
  const second = await cluster.add('ours');
  await cluster.add('ours');
  await cluster.moveLeader(second);
  await sendSnapshot(second, first);
  await cluster.healthy();
  assert.equal((await first.members()).length, 3);
  await second.put('after', '1');
  assert.equal(await first.get('after'), '1');
  await cluster.equalHashes();
});

test('a member that begins anew with a snapshot, and finds no leader, ends when it is told to', async (t) => {
  const cluster = await TestCluster.start({ kinds: ['ours', 'ours', 'ours'], args: FEW_ENTRIES });
  t.after(() => cluster.dispose());
  const [first, second, late] = cluster.members as [TestMember, TestMember, TestMember];
  await cluster.moveLeader(first);
  const before = late.log.length;
  await sendSnapshot(first, late, 'closing etcd server');
  await Promise.all([first.end('SIGKILL'), second.end('SIGKILL')]);
  await eventually('the new beginning', 20_000, async () =>
    late.log.slice(before).includes('"starting etcd server"') ? true : undefined,
  );
  late.signal('SIGTERM');
  await eventually('its end', 30_000, async () => (late.running ? undefined : true));
  assert.match(late.log, /"closed etcd server"/);
});
