// Data and clusters of earlier releases. `.ci/run previous_release` builds them.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { brotliDecompressSync } from 'node:zlib';
import { archived, restored, scratch } from '../archive/tools.ts';
import { eventually, TestCluster, type TestMember, Writer } from '../harness/cluster.ts';
import { projectRoot } from '../harness/process.ts';
import { needs, type Release, released, releasesSince } from '../harness/tools.ts';
import { utl } from '../snapshot/tools.ts';
import { storeFile } from './store-file.ts';

const needsRelease = (release: Release) => needs(released(release, 'dist'));

async function stateOf(member: TestMember) {
  return {
    revision: (await member.status()).revision,
    hash: await member.hashKv(0),
    leasedKeys: (await member.call('lease/timetolive', { ID: 7, keys: true }))['keys'],
    users: (await member.call('auth/user/list', {}))['users'],
    v2: await member.v2('GET', '/?recursive=true&sorted=true'),
  };
}

test('a data directory that 0.1 left in a crash opens whole, and is upgraded', async (t) => {
  const cluster = new TestCluster([]);
  t.after(() => cluster.dispose());
  const member = await cluster.make('ours');
  mkdirSync(member.dataDir);
  const input = brotliDecompressSync(
    readFileSync(join(projectRoot, 'test', 'testdata', 'data-dir-0.1.tar.br')),
  );
  execFileSync('tar', ['-xf', '-', '-C', member.dataDir], { input });
  assert.equal(await utl('verify', '--data-dir', member.dataDir), 'OK: store format 1, revisions: 7\n');
  cluster.startMember(member, 'new');
  await cluster.healthy();
  assert.equal(await member.hashKv(9), '3035479802@3');
  assert.equal(await member.get('last'), 'in-wal');
  const old = await member.call('kv/range', { key: btoa('history'), revision: 3 });
  assert.ok(JSON.stringify(old).includes(`"value":"${btoa('v2')}"`));
  assert.deepEqual((await member.call('lease/timetolive', { ID: 7, keys: true }))['keys'], [btoa('leased')]);
  assert.match(await member.v2('GET', '/dir?sorted=true'), /in-snapshot.*in-wal/);
  await member.end('SIGTERM');
  assert.equal(await utl('verify', '--data-dir', member.dataDir), 'OK: store format 2, revisions: 8\n');
});

/** Waits until three members have one history of that kind and equal digests. */
function agreedHistory({ members }: TestCluster, kind: string): Promise<string> {
  return eventually('one history and equal digests', 60_000, async () => {
    const pages = await Promise.all(
      members.map(async ({ clientURL }) => (await fetch(`${clientURL}/metrics`)).text()),
    );
    if (!pages.every((page) => page.includes('quorate_digest_peers{result="equal"} 2'))) return undefined;
    const ids = new Set(
      pages.map((page) => new RegExp(`history_id="(\\w+)",kind="${kind}"`).exec(page)?.[1]),
    );
    return ids.size === 1 ? [...ids][0] : undefined;
  });
}

/** Upgrades three members one by one under writes, with snapshots both ways. `whileOld` runs before the first. */
async function rollingUpgrade(
  t: TestContext,
  release: Release,
  whileOld?: (member: TestMember) => Promise<void>,
) {
  const cluster = new TestCluster(['--snapshot-count=20', '--snapshot-catchup-entries=5']);
  const writer = new Writer('key/');
  t.after(() => writer.stop().then(() => cluster.dispose()));
  const [a, b, c] = [await cluster.make('ours'), await cluster.make('ours'), await cluster.make('ours')];
  const start = (member: TestMember, version: 'old' | 'new'): void => {
    member.program = version === 'old' ? [process.execPath, released(release, 'bin/etcd')] : undefined;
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
      const verb = version === 'old' && release === '0.1' ? 'taking' : 'installing';
      return member.log.includes(`${verb} the key-value store of the newest snapshot`) || undefined;
    });
  };
  for (const member of cluster.members) start(member, 'old');
  await cluster.healthy();
  await a.v2('PUT', '/tree?value=kept');
  await whileOld?.(a);
  // Members of 0.3 can briefly reject each other while they found a cluster, before this build has run.
  for (const member of cluster.members) member.log = '';
  writer.start(cluster.members);
  await restartBehind(a, 'new');
  await b.end('SIGKILL');
  start(b, 'new');
  await cluster.healthy();
  await restartBehind(c, 'old');
  await c.end('SIGTERM');
  start(c, 'new');
  await cluster.healthy();
  await writer.stop();
  const expectAllData = async (): Promise<void> => {
    await cluster.equalHashes();
    await cluster.equalV2();
    await writer.assertStoredOn(a);
    assert.match(await a.v2('GET', '/tree'), /kept/);
  };
  await expectAllData();
  return { cluster, a, start, expectAllData };
}

test(
  'a rolling upgrade from 0.1 under writes, with snapshots both ways and a rollback',
  needsRelease('0.1'),
  async (t) => {
    const { cluster, a, start, expectAllData } = await rollingUpgrade(t, '0.1', ({ dataDir }) =>
      assert.rejects(utl('defrag', '--data-dir', dataDir), /in use by another process \(Quorate 0\.1\)/),
    );
    await a.end('SIGTERM');
    const before = readFileSync(storeFile(a.dataDir));
    start(a, 'old');
    await a.ended();
    assert.ok(before.equals(readFileSync(storeFile(a.dataDir))), '0.1 leaves a store of format 2 alone');
    await utl('convert', '--data-dir', a.dataDir, '--store-format', '1');
    start(a, 'old');
    await cluster.healthy();
    assert.match(a.log, /MDB_INCOMPATIBLE/);
    await expectAllData();
  },
);

for (const release of releasesSince('0.2')) {
  const kind = release === '0.2' ? 'adopted' : 'founded';
  test(
    `a rolling upgrade from ${release} under writes, with snapshots both ways and a rollback`,
    needsRelease(release),
    async (t) => {
      const { cluster, a, start, expectAllData } = await rollingUpgrade(t, release);
      const history = await agreedHistory(cluster, kind);
      await a.end('SIGTERM');
      start(a, 'old');
      await cluster.healthy();
      await expectAllData();
      await a.put('rolled', 'back');
      await a.end('SIGTERM');
      start(a, 'new');
      assert.equal(await agreedHistory(cluster, kind), history);
      for (const { log } of cluster.members) assert.doesNotMatch(log, /rejected a peer|data differs/);
    },
  );
}

for (const release of releasesSince('0.3')) {
  test(
    `an archive that ${release} wrote restores whole, also after an upgraded member has continued it`,
    needsRelease(release),
    async (t) => {
      const url = `file://${scratch(t)}/archive`;
      const cluster = new TestCluster([`--archive-url=${url}`]);
      t.after(() => cluster.dispose());
      const member = await cluster.make('ours');
      member.program = [process.execPath, released(release, 'bin/etcd')];
      cluster.startMember(member, 'new');
      await cluster.healthy();
      await archived(url, member);
      for (let at = 0; at < 20; at++) await member.put(`key/${at % 7}`, `value ${at}`);
      await member.call('lease/grant', { ID: 7, TTL: 3600 });
      await member.call('kv/put', { key: btoa('leased'), value: btoa('held'), lease: 7 });
      await member.call('auth/user/add', { name: 'ann', password: 'secret' });
      await member.v2('PUT', '/dir/key?value=two');
      await member.call('kv/compaction', { revision: 10, physical: true });
      await member.put('last', `of ${release}`);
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
}
