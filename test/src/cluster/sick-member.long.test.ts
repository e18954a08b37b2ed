// A real member whose syncs hang, as its clients and its probes see it. The rules are tested in server/src/member/fitness.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { testDirectory, until } from '@quorate/base/testing';
import { EtcdClient } from '@quorate/client';
import { nodeDisk } from '@quorate/host';
import { dataPaths, updateRecord } from '@quorate/server/internal';
import { Child } from '../harness/child.ts';
import { eventually, programOf, TestCluster, type TestMember } from '../harness/cluster.ts';
import { leaveBehind } from '../harness/compaction.ts';
import { freePort, temporaryDirectory } from '../harness/process.ts';
import { recordOf } from '../harness/record.ts';
import { untilProtected } from '../harness/witness.ts';
import { canTraceSyncs, SyncTracer } from '../robustness/sync-trouble.ts';

const skip = canTraceSyncs ? false : 'needs strace';
/** Without -f, strace follows only the main thread. */
const STRACE = [
  'strace',
  '-y',
  '-e',
  'trace=/sync$|write|truncate|stat|^(open|rename|unlink|mkdir|rmdir|fchmod|fallocate)',
] as const;
const DISK_WRITES = /^(\w*write\w*\(\d+<\/|open.*O_(CREAT|TRUNC)|(?!\w*write|\w*stat|open)\w+\().*/gm;

for (const isPair of [false, true])
  test(`a leader ${isPair ? 'of a pair ' : ''}whose disk hangs stays responsive, and its client continues elsewhere`, {
    skip,
  }, async (t) => {
    const cluster = await TestCluster.start(
      isPair
        ? { kinds: ['ours', 'ours'], args: [`--witness-url=file://${testDirectory()}`] }
        : { kinds: ['ours', 'ours', 'ours'] },
    );
    t.after(() => cluster.dispose());
    if (isPair) await untilProtected(cluster.members);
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
      `--archive-url=file://${backups.path}/archive`,
      '--max-snapshots=1',
      `--log-outputs=stderr,${backups.path}/etcd.log`,
      `--audit-log=${backups.path}/audit/audit.log`,
      '--audit-log-rotation-config-json={"maxsize":1}',
    ],
  });
  t.after(() => cluster.dispose().then(backups.dispose));
  const member = await cluster.leader();
  await member.put('first', '1');
  const strace = new Child([...STRACE, '-p', String(member.pid)]);
  t.after(strace.kill);
  await strace.prints('attached');

  member.log = '';
  const success = Array.from({ length: 60 }, (_, at) => ({
    request_put: { key: btoa(`${at}`.padEnd(1000)) },
  }));
  for (let txn = 0; txn < 25; txn++) await member.call('kv/txn', { success }, 60_000);
  assert.ok(readdirSync(join(backups.path, 'audit')).some((name) => name.startsWith('audit-')));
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
  // LMDB opens the existing files of a defragmented copy with O_CREAT.
  const calls = (await strace.exited).match(DISK_WRITES)?.filter((call) => !/^open.*\.defrag\//.test(call));
  assert.deepEqual(calls ?? [], []);
  assert.deepEqual(strace.output.match(/^\w*(open|stat).*\/audit\b.*/gm), null);
  assert.doesNotMatch(readFileSync(`/proc/${member.pid}/maps`, 'utf8'), /rw-s .*\.mdb/);
});

test('nor does it write when it names its history, ends a join or a catch-up, or receives a snapshot', {
  skip,
}, async (t) => {
  const args = ['--snapshot-count=10', '--snapshot-catchup-entries=1'];
  const cluster = await TestCluster.start({ kinds: ['ours'], args });
  t.after(() => cluster.dispose());
  const trace = (member: TestMember): void => {
    member.log = '';
    member.program = [...STRACE, '-D', '-s', '300', '-o', `${member.dataDir}.trace`, ...programOf('ours')];
  };
  const logs = (member: TestMember, text: string) => until(() => member.log.includes(text), 120_000);

  const first = await cluster.leader();
  await first.end('SIGTERM');
  updateRecord(nodeDisk, dataPaths(first.dataDir, undefined), {
    history: undefined,
    home: undefined,
    catchUp: 1,
  });
  trace(first);
  cluster.startMember(first, 'new', [first], ['--self-heal']);
  await logs(first, 'recorded the cluster history');
  await until(() => recordOf(first).home !== undefined && recordOf(first).catchUp === undefined, 120_000);

  const [second, third] = [await cluster.make('ours'), await cluster.make('ours')];
  trace(second);
  cluster.startMember(second, 'new', [first, second], ['--self-heal']);
  await logs(second, 'joined the cluster as a voting member');
  trace(third);
  third.start([...args, `--join=${first.clientURL}`]);
  await logs(third, 'joined the cluster as a voting member');

  const leader = await cluster.leader();
  const follower = leader === third ? second : third;
  // The snapshot then arrives in many chunks.
  for (let put = 0; put < 12; put++) await leader.put('large', 'v'.repeat(1024 * 1024), 60_000);
  follower.log = '';
  await leaveBehind(leader, follower);
  await logs(follower, 'restarting with a store from another member');

  // The trace includes the log lines, which tell when the member was serving.
  const calls = cluster.members.flatMap(({ dataDir }) => {
    const [, ...periods] = readFileSync(`${dataDir}.trace`, 'utf8').split('ready to serve client requests');
    assert.ok(periods.length > 0);
    return periods.flatMap((text) => text.split('restarting with a store')[0]?.match(DISK_WRITES) ?? []);
  });
  assert.deepEqual(calls, []);
});
