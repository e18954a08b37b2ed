// A real member whose syncs hang, as its clients and its probes see it. The rules are tested in server/src/member/fitness.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EtcdClient } from '@quorate/client';
import { eventually, TestCluster } from '../harness/cluster.ts';
import { canTraceSyncs, SyncTracer } from '../robustness/sync-trouble.ts';

const skip = canTraceSyncs ? false : 'needs strace';

test('a leader whose disk hangs stays responsive, and its client continues elsewhere', {
  skip,
}, async (t) => {
  const cluster = await TestCluster.start({ kinds: ['ours', 'ours', 'ours'] });
  t.after(() => cluster.dispose());
  const sick = await cluster.leader();
  const others = cluster.members.filter((member) => member !== sick);
  // Without health checks, only the member's refusal can move the client.
  const client = new EtcdClient({
    endpoints: [sick, ...others].map(({ clientURL }) => clientURL),
    healthCheckIntervalMs: 0,
  });
  t.after(() => client.close());
  await client.put('before', '1');
  const page = (path: string): Promise<Response> =>
    fetch(sick.clientURL + path, { signal: AbortSignal.timeout(5000) });

  const tracer = SyncTracer.slow(sick.pid, 300_000);
  try {
    await eventually('the member to report its disk', 60_000, async () => {
      await others[0]?.put('traffic', '1');
      const metrics = await (await page('/metrics')).text();
      return metrics.includes('quorate_member_sick{reason="disk-stalled"} 1') || undefined;
    });
    assert.deepEqual([(await page('/readyz')).status, (await page('/livez')).status], [503, 200]);
    assert.equal(await sick.get('before', { serializable: true }), '1');
    await client.put('during', '1');
  } finally {
    await tracer.stop();
  }
  await cluster.healthy();
  assert.equal(await sick.get('during'), '1');
});
