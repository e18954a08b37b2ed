// A real member whose syncs hang, as its clients and its probes see it. The rules are tested in server/src/member/fitness.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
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

test('the thread that serves clients never writes to a disk, so a frozen one cannot block it there', {
  skip,
}, async (t) => {
  const backups = temporaryDirectory();
  const cluster = await TestCluster.start({
    kinds: ['ours'],
    args: [
      '--snapshot-count=10',
      `--backup-dir=${backups.path}`,
      '--backup-interval=1s',
      `--log-outputs=stderr,${backups.path}/etcd.log`,
      `--audit-log=${backups.path}/audit.log`,
      '--audit-log-rotation-config-json={"maxsize":1}',
    ],
  });
  t.after(() => cluster.dispose().then(backups.dispose));
  const member = await cluster.leader();
  await member.put('first', '1');
  // Without -f, strace follows only the main thread.
  const strace = new Child([
    'strace',
    '-y',
    '-e',
    'trace=/sync$|write|truncate|^(open|rename|unlink|mkdir|rmdir|fchmod|fallocate)',
    '-p',
    String(member.pid),
  ]);
  t.after(strace.kill);
  await strace.prints('attached');

  member.log = '';
  const success = Array.from({ length: 60 }, (_, at) => ({
    request_put: { key: btoa(`${at}`.padEnd(1000)) },
  }));
  for (let txn = 0; txn < 25; txn++) await member.call('kv/txn', { success }, 60_000);
  assert.ok(readdirSync(backups.path).some((name) => name.startsWith('audit-')));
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
  const changes = /^(\w*write\w*\(\d+<\/|open.*O_(CREAT|TRUNC)|(?!\w*write|open)\w+\().*/gm;
  // LMDB opens the existing files of a defragmented copy with O_CREAT.
  const calls = (await strace.exited).match(changes)?.filter((call) => !/^open.*\.defrag\//.test(call));
  assert.deepEqual(calls ?? [], []);
  assert.doesNotMatch(readFileSync(`/proc/${member.pid}/maps`, 'utf8'), /rw-s .*\.mdb/);
});
