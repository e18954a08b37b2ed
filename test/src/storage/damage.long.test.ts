// A damaged store is never served: a member of a cluster resyncs, a single member refuses.
import assert from 'node:assert/strict';
import {
  existsSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { eventually, TestCluster, type TestMember } from '../harness/cluster.ts';
import { overwrite, storeFile } from './store-file.ts';

const TIMEOUT_MS = 60_000;

function flipBalance(member: TestMember): void {
  overwrite(storeFile(member.dataDir), 'balance=1000', 'balance=9000');
}

async function hasAlarm(member: TestMember): Promise<boolean> {
  return JSON.stringify(await member.call('maintenance/alarm', {})).includes('CORRUPT');
}

function resynced(member: TestMember, times: number): Promise<true> {
  return eventually(`resync ${times}`, TIMEOUT_MS, async () => {
    assert.equal(member.log.split('resynced the key-value store').length - 1, times, member.log.slice(-3000));
    assert.equal(await hasAlarm(member), false);
    return true as const;
  });
}

for (const [place, account] of [
  ['a value', 'balance=1000'],
  ['the last piece of a value', 'balance=1000'.padStart(10_500)],
] as const) {
  test(`a member resyncs, whether its start, a read or an applied entry finds the damage in ${place}`, async (t) => {
    const cluster = await TestCluster.start({ kinds: ['ours', 'ours', 'ours'] });
    t.after(() => cluster.dispose());
    const leader = await cluster.leader();
    const member = cluster.members.find((one) => one !== leader) as TestMember;
    await leader.put('account', account);
    await leader.v2('PUT', '/tree?value=kept');
    await member.end('SIGTERM');
    truncateSync(storeFile(member.dataDir), 10_000);
    cluster.startMember(member, 'new');
    await resynced(member, 1);

    flipBalance(member);
    await assert.rejects(member.get('account', { serializable: true }), /corrupt cluster/);
    await resynced(member, 2);
    assert.match(leader.log, /alarm raised.*CORRUPT/);

    flipBalance(member);
    await leader.call('kv/put', { key: btoa('account'), ignore_value: true }, TIMEOUT_MS);
    await resynced(member, 3);
    assert.equal(await member.get('account'), account);
    await cluster.equalHashes();
    await cluster.equalV2();
  });
}

test('a single member raises CORRUPT, reports unhealthy, and does not start again', async (t) => {
  const cluster = await TestCluster.start({ kinds: ['ours'] });
  t.after(() => cluster.dispose());
  const member = await cluster.leader();
  await member.put('account', 'balance=1000');
  await member.hashKv(0); // commits the store
  flipBalance(member);
  await assert.rejects(member.hashKv(0), /corrupt cluster/);
  await eventually('the alarm', TIMEOUT_MS, async () => (await hasAlarm(member)) || undefined);
  assert.equal((await fetch(`${member.clientURL}/health`)).status, 503);
  await member.end('SIGTERM');
  cluster.startMember(member, 'new');
  await member.ended();
  await eventually(
    'the advice',
    TIMEOUT_MS,
    async () =>
      /data\.mdb is damaged: checksum mismatch in revision 2\.0.*snapshot restore/.test(member.log) ||
      undefined,
  );
});

/** Writes until the member has a snapshot file. @returns the names of those files */
function snapshotted(member: TestMember): Promise<string[]> {
  return eventually('a snapshot', TIMEOUT_MS, async () => {
    await member.put('account', 'balance=1000');
    const names = snapFiles(member);
    return names.length > 0 ? names : undefined;
  });
}

function snapFiles(member: TestMember): string[] {
  return readdirSync(join(member.dataDir, 'member', 'snap')).filter((name) => name.endsWith('.snap'));
}

async function refusal(cluster: TestCluster, member: TestMember, reason: RegExp): Promise<void> {
  const from = member.log.length;
  cluster.startMember(member, 'new');
  await member.ended();
  await eventually(`${reason}`, 5000, async () => {
    assert.match(member.log.slice(from), reason);
    return true;
  });
}

test('a member whose store is gone resyncs', async (t) => {
  const cluster = await TestCluster.start({ kinds: ['ours', 'ours', 'ours'], args: ['--snapshot-count=5'] });
  t.after(() => cluster.dispose());
  const member = await cluster.leader();
  await snapshotted(member);
  await member.end('SIGTERM');
  rmSync(dirname(storeFile(member.dataDir)), { recursive: true });
  cluster.startMember(member, 'new');
  await resynced(member, 1);
  assert.equal(await member.get('account'), 'balance=1000');
});

test('a sole member refuses a start without its WAL disk, and continues from its store after a truncation', async (t) => {
  const cluster = await TestCluster.start({ kinds: ['ours'], args: ['--snapshot-count=5'] });
  t.after(() => cluster.dispose());
  const member = await cluster.leader();
  await snapshotted(member);
  await member.end('SIGTERM');
  const before = snapFiles(member);
  const wal = join(member.dataDir, 'member', 'wal');
  renameSync(wal, `${wal}-unmounted`);
  for (let start = 0; start < 2; start++) await refusal(cluster, member, /there is no WAL in .*--wal-dir/);
  assert.equal(existsSync(wal), false);
  assert.deepEqual(snapFiles(member), before);

  renameSync(`${wal}-unmounted`, wal);
  const segment = readdirSync(wal).find((name) => name.endsWith('.wal')) as string;
  truncateSync(join(wal, segment), 300);
  cluster.startMember(member, 'new');
  await cluster.healthy();
  assert.match(member.log, /the WAL has lost its last entries; starting from the store/);
  assert.equal(await member.get('account'), 'balance=1000');
  assert.deepEqual(snapFiles(member).slice(0, before.length), before);
});

test('a member with peers refuses a WAL that is behind its store, and keeps its snapshots', async (t) => {
  const cluster = await TestCluster.start({ kinds: ['ours', 'ours'], args: ['--snapshot-count=5'] });
  t.after(() => cluster.dispose());
  const member = await cluster.leader();
  const wal = join(member.dataDir, 'member', 'wal');
  const segment = join(wal, readdirSync(wal).find((name) => name.endsWith('.wal')) as string);
  const earlier = readFileSync(segment);
  await snapshotted(member);
  await member.end('SIGTERM');
  const before = snapFiles(member);
  writeFileSync(segment, earlier);
  await refusal(cluster, member, /the log has lost entries.*snapshot restore/);
  assert.deepEqual(snapFiles(member), before);
});
