// A real member whose syncs hang, as its clients and its probes see it. The rules are tested in server/src/member/fitness.
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { EtcdClient } from '@quorate/client';
import { Child } from '../harness/child.ts';
import { eventually, TestCluster } from '../harness/cluster.ts';
import { freePort, temporaryDirectory } from '../harness/process.ts';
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

test('the thread that serves clients never syncs, so a hung disk cannot block it there', {
  skip,
}, async (t) => {
  const backups = temporaryDirectory();
  const cluster = await TestCluster.start({
    kinds: ['ours'],
    args: ['--snapshot-count=10', `--backup-dir=${backups.path}`, '--backup-interval=1s'],
  });
  t.after(() => cluster.dispose().then(backups.dispose));
  const member = await cluster.leader();
  await member.put('first', '1');
  // Without -f, strace follows only the main thread.
  const strace = new Child(['strace', '-y', '-e', 'trace=fsync,fdatasync,msync', '-p', String(member.pid)]);
  t.after(strace.kill);
  await strace.prints('attached');

  member.log = '';
  const large = 'v'.repeat(1024 * 1024);
  await eventually('a snapshot and a new WAL segment', 120_000, async () => {
    await member.put('large', large, 60_000);
    const segments = readdirSync(join(member.dataDir, 'member/wal')).filter((name) => name.endsWith('.wal'));
    return (segments.length > 1 && member.log.includes('saved snapshot')) || undefined;
  });
  await member.call('kv/compaction', { revision: (await member.status()).revision, physical: true }, 60_000);
  await member.call('maintenance/defragment', {}, 60_000);
  await member.call(
    'cluster/member/add',
    { peerURLs: [`http://127.0.0.1:${await freePort()}`], isLearner: true },
    60_000,
  );

  strace.signal('SIGTERM');
  assert.deepEqual((await strace.exited).match(/^\w*sync\(.*/gm), null);
});
