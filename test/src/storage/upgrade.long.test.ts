// Upgrades from the last release, which `.ci/run previous_release` builds.
import assert from 'node:assert/strict';
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { archived, identityOf, restored, scratch } from '../archive/tools.ts';
import { runCommand } from '../conformance/run-command.ts';
import { eventually, TestCluster, type TestMember, Writer } from '../harness/cluster.ts';
import { recordOf } from '../harness/record.ts';
import { command, LAST_RELEASE, needs, released } from '../harness/tools.ts';
import { utl } from '../snapshot/tools.ts';

const needsRelease = needs(released('dist'));

/** The store cuts it into pieces, which the last release does not know. */
const LARGE_VALUE = Array.from({ length: 20_000 }, (_, at) => at).join();

async function stateOf(member: TestMember) {
  return {
    revision: (await member.status()).revision,
    hash: await member.hashKv(0),
    leasedKeys: (await member.call('lease/timetolive', { ID: 7, keys: true }))['keys'],
    users: (await member.call('auth/user/list', {}))['users'],
    v2: await member.v2('GET', '/?recursive=true&sorted=true'),
  };
}

/** Waits until three members have one history and equal digests. */
function agreedHistory({ members }: TestCluster): Promise<string> {
  return eventually('one history and equal digests', 60_000, async () => {
    const pages = await Promise.all(
      members.map(async ({ clientURL }) => (await fetch(`${clientURL}/metrics`)).text()),
    );
    if (!pages.every((page) => page.includes('quorate_digest_peers{result="equal"} 2'))) return undefined;
    const ids = new Set(pages.map((page) => /history_id="(\w+)",kind="founded"/.exec(page)?.[1]));
    return ids.size === 1 ? [...ids][0] : undefined;
  });
}

/** Upgrades three members one by one under writes, with snapshots both ways. */
async function rollingUpgrade(t: TestContext) {
  const cluster = new TestCluster(['--snapshot-count=20', '--snapshot-catchup-entries=5']);
  const writer = new Writer('key/');
  t.after(() => writer.stop().then(() => cluster.dispose()));
  const [a, b, c] = [await cluster.make('ours'), await cluster.make('ours'), await cluster.make('ours')];
  const start = (member: TestMember, version: 'old' | 'new'): void => {
    member.program = version === 'old' ? [process.execPath, released('bin/etcd')] : undefined;
    cluster.startMember(member, 'new');
  };
  /** Restarts a member so far behind that the leader has to send a snapshot. */
  const restartBehind = async (member: TestMember, version: 'old' | 'new'): Promise<void> => {
    member.log = '';
    await eventually('a snapshot', 120_000, async () => {
      await member.end('SIGTERM');
      const wanted = writer.acknowledged.size + 100;
      await eventually('writes', 60_000, async () => writer.acknowledged.size > wanted || undefined);
      start(member, version);
      await cluster.healthy();
      return member.log.includes('installing the key-value store of the newest snapshot') || undefined;
    });
  };
  for (const member of cluster.members) start(member, 'old');
  await cluster.healthy();
  await a.v2('PUT', '/tree?value=kept');
  await a.put('large', LARGE_VALUE);
  writer.start(cluster.members);
  await restartBehind(a, 'new');
  await b.end('SIGKILL');
  start(b, 'new');
  await cluster.healthy();
  assert.match(b.log, /upgrading the store format.*"from":2,"to":3/);
  await restartBehind(c, 'old');
  await c.end('SIGTERM');
  start(c, 'new');
  await cluster.healthy();
  await writer.stop();
  const expectAllData = async (): Promise<void> => {
    await cluster.equalHashes();
    await cluster.equalV2();
    await writer.assertStoredOn(a);
    for (const member of cluster.members) assert.equal(await member.get('large'), LARGE_VALUE);
    assert.match(await a.v2('GET', '/tree'), /kept/);
  };
  await expectAllData();
  return { cluster, a, start, expectAllData };
}

test(
  `a rolling upgrade from ${LAST_RELEASE} under writes, with snapshots both ways and a rollback`,
  needsRelease,
  async (t) => {
    const { cluster, a, start, expectAllData } = await rollingUpgrade(t);
    const history = await agreedHistory(cluster);
    await a.end('SIGTERM');
    const record = recordOf(a);
    a.program = [process.execPath, released('bin/etcd')];
    for (const flags of [[], ['--self-heal'], ['--force-new-cluster']]) {
      a.log = '';
      cluster.startMember(a, 'new', cluster.members, flags);
      await a.ended();
      assert.match(a.log, /has upgraded this data directory.*replace the member or restore a snapshot/);
    }
    const recovery = await runCommand(process.execPath, [
      released('bin/etcdutl'),
      'recover',
      '--data-dir',
      a.dataDir,
      '--yes',
    ]);
    assert.match(recovery.stderr, /has store format 3.*Use the version that wrote it/);
    assert.deepEqual(recordOf(a), record);
    const verified = await runCommand(process.execPath, [
      released('bin/etcdutl'),
      'verify',
      '--data-dir',
      a.dataDir,
    ]);
    assert.match(verified.stdout + verified.stderr, /data\.mdb has store format 3, .* reads formats 1 to 2/);

    // The way back of docs/UPGRADE.md.
    renameSync(join(a.dataDir, 'member'), join(a.dataDir, 'member.upgraded'));
    cluster.startMember(a, 'new', cluster.members, ['--self-heal']);
    await a.child.prints('self-heal: joined the cluster as a voting member');
    await cluster.healthy();
    await expectAllData();
    await a.put('rolled', 'back');
    await a.end('SIGTERM');
    start(a, 'new');
    assert.equal(await agreedHistory(cluster), history);
    for (const { log } of cluster.members) assert.doesNotMatch(log, /rejected a peer|data differs/);
  },
);

test(`${LAST_RELEASE} restores a snapshot that an upgraded member has saved`, needsRelease, async (t) => {
  const cluster = await TestCluster.start({ kinds: ['ours'] });
  t.after(() => cluster.dispose());
  const member = cluster.members[0] as TestMember;
  await member.put('key', LARGE_VALUE);
  await member.v2('PUT', '/tree?value=kept');
  const file = join(scratch(t), 'backup.db');
  const saved = await runCommand(process.execPath, [
    command('etcdctl'),
    `--endpoints=${member.clientURL}`,
    'snapshot',
    'save',
    file,
  ]);
  assert.equal(saved.code, 0, saved.stderr);
  await member.end('SIGTERM');
  cluster.wipe(member);
  const restore = await runCommand(process.execPath, [
    released('bin/etcdutl'),
    'snapshot',
    'restore',
    file,
    ...identityOf(member),
  ]);
  assert.equal(restore.code, 0, restore.stderr);
  member.program = [process.execPath, released('bin/etcd')];
  cluster.startMember(member, 'new');
  await cluster.healthy();
  assert.equal(await member.get('key'), LARGE_VALUE);
  assert.match(await member.v2('GET', '/tree'), /kept/);
});

test(
  `an archive that ${LAST_RELEASE} wrote restores whole, also after an upgraded member has continued it`,
  needsRelease,
  async (t) => {
    const url = `file://${scratch(t)}/archive`;
    const cluster = new TestCluster([`--archive-url=${url}`]);
    t.after(() => cluster.dispose());
    const member = await cluster.make('ours');
    member.program = [process.execPath, released('bin/etcd')];
    cluster.startMember(member, 'new');
    await cluster.healthy();
    await archived(url, member);
    for (let at = 0; at < 20; at++) await member.put(`key/${at % 7}`, `value ${at}`);
    await member.call('lease/grant', { ID: 7, TTL: 3600 });
    await member.call('kv/put', { key: btoa('leased'), value: btoa('held'), lease: 7 });
    await member.call('auth/user/add', { name: 'ann', password: 'secret' });
    await member.v2('PUT', '/dir/key?value=two');
    await member.call('kv/compaction', { revision: 10, physical: true });
    await member.put('last', `of ${LAST_RELEASE}`);
    await archived(url, member);
    const written = await stateOf(member);
    await member.end('SIGTERM');
    assert.match(await utl('archive', 'verify', url), new RegExp(`to revision ${written.revision} `));
    assert.deepEqual(await stateOf(await restored(t, [url, '--bump-revision=0'])), written);

    member.program = undefined;
    cluster.startMember(member, 'existing');
    await cluster.healthy();
    await member.put('last', 'after the upgrade');
    await archived(url, member);
    assert.deepEqual(await stateOf(await restored(t, [url, '--bump-revision=0'])), await stateOf(member));
    const earlier = await restored(t, [url, `--revision=${written.revision}`, '--bump-revision=0']);
    assert.deepEqual(await stateOf(earlier), written);
  },
);
