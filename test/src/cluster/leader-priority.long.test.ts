// The flag and the peers' reports on real processes. The simulator's scenarios cover the rules.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { paste, type Report } from '../etcdctl/incidents/stage.ts';
import { eventually, sleep, TestCluster } from '../harness/cluster.ts';

test('a member with a higher priority takes over, but not after a move-leader', async (t) => {
  const cluster = await TestCluster.start({
    kinds: ['ours'],
    args: ['--election-timeout=5000'],
    ourArgs: ['--leader-priority=-1'],
  });
  t.after(() => cluster.dispose());
  const low = await cluster.leader();
  const high = await cluster.make('ours');
  await low.call('cluster/member/add', { peerURLs: [high.peerURL] });
  cluster.startMember(high, 'existing', cluster.members, ['--leader-priority=1']);
  await eventually('the takeover', 90_000, async () => (await cluster.leader()) === high || undefined);
  await cluster.moveLeader(low);
  // Its second probation lasts 20 s.
  await sleep(24_000);
  assert.equal((await cluster.leader()).name, low.name);
  const { code, stdout } = await eventually('the report of the wait', 60_000, async () => {
    const result = await paste(`etcdctl --endpoints ${low.clientURL} doctor -w json`);
    return /higher priority, but move-leader/.test(result.stdout) ? result : undefined;
  });
  const { findings } = JSON.parse(stdout) as Report;
  assert.equal(code, Number(findings.length > 1), `the wait alone is no problem: ${stdout}`);
});
