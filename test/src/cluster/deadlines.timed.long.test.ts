// Time limits of real processes, which no fake clock can control.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually, TestCluster, type TestMember, Writer } from '../harness/cluster.ts';
import { leaveBehind } from '../harness/compaction.ts';

/** Longest pause of writes that the loss of a leader may cause: 1.5 election timeouts, and room for a busy machine. */
const FAILOVER_LIMIT_MS = 4000;

/** What a stop of the whole server gives open calls. */
const GRACE_MS = 5000;

/** Time of the first line of the log that has this message. */
function loggedAt(log: string, message: string): number {
  const line = log.split('\n').find((one) => one.includes(`"msg":"${message}"`));
  return line === undefined ? Number.NaN : Date.parse((JSON.parse(line) as { ts: string }).ts);
}

test('kill -9 of the leader: a new one within the limit, no acknowledged write lost, and it comes back', async (t) => {
  const cluster = await TestCluster.start({ kinds: ['ours', 'ours', 'ours'] });
  t.after(() => cluster.dispose());
  const writer = new Writer('w/');
  writer.start(cluster.members);
  await eventually('some writes', 10_000, async () => (writer.acknowledged.size > 50 ? true : undefined));
  const before = await cluster.leader();
  await before.end('SIGKILL');
  const sizeAtKill = writer.acknowledged.size;
  await eventually('writes after the kill', 10_000, async () =>
    writer.acknowledged.size > sizeAtKill + 50 ? true : undefined,
  );
  await writer.stop();
  t.diagnostic(`longest pause of writes: ${writer.longestGapMs.toFixed(0)} ms`);
  assert.ok(writer.longestGapMs < FAILOVER_LIMIT_MS, `writes paused for ${writer.longestGapMs} ms`);
  const after = await cluster.leader();
  assert.notEqual(after, before);
  await writer.assertStoredOn(after);

  cluster.startMember(before, 'new');
  await cluster.healthy();
  await writer.assertStoredOn(before);
  await cluster.equalHashes();
});

test('a member that is sent a snapshot does not wait for v2 clients that wait', async (t) => {
  const cluster = await TestCluster.start({
    kinds: ['ours', 'ours', 'ours'],
    args: ['--snapshot-count=20', '--snapshot-catchup-entries=5'],
  });
  t.after(() => cluster.dispose());
  const [first, , late] = cluster.members as [TestMember, TestMember, TestMember];
  await cluster.moveLeader(first);
  const waiting = fetch(`${late.clientURL}/v2/keys/never?wait=true`);
  assert.equal((await waiting).status, 200, 'the wait has begun');
  await leaveBehind(first, late);
  await late.child.prints('restarting local member');
  const tookMs =
    loggedAt(late.log, 'installing the key-value store of the newest snapshot') -
    loggedAt(late.log, 'closing etcd server');
  assert.ok(tookMs < GRACE_MS, `closing took ${tookMs} ms`);
  await cluster.healthy();
  await cluster.equalHashes();
});
