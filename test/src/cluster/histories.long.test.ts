// Restores, wiped disks, old disk images and copies: members with different data never serve as one cluster.
import assert from 'node:assert/strict';
import { cpSync, existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { eventually, TestCluster, type TestMember } from '../harness/cluster.ts';
import { recordOf } from '../harness/record.ts';
import { utl } from '../snapshot/tools.ts';

async function start(t: TestContext, size: number): Promise<TestCluster> {
  const cluster = await TestCluster.start({ kinds: Array(size).fill('ours') });
  t.after(() => cluster.dispose());
  return cluster;
}

const three = (cluster: TestCluster) => cluster.members as [TestMember, TestMember, TestMember];
const end = (members: readonly TestMember[], signal: NodeJS.Signals = 'SIGKILL') =>
  Promise.all(members.map((member) => member.end(signal)));

function copy(from: string, to: string): void {
  rmSync(to, { recursive: true, force: true });
  cpSync(from, to, { recursive: true });
}

async function run(cluster: TestCluster, ...members: TestMember[]): Promise<void> {
  for (const member of members) cluster.startMember(member, 'new');
  await cluster.healthy(members);
}

async function exits(member: TestMember, reason: RegExp): Promise<void> {
  await eventually(`${member.name} to exit`, 60_000, async () => !member.running || undefined);
  assert.match(member.log, reason, member.log.slice(-2000));
}

async function isKeptOut(cluster: TestCluster, member: TestMember, reason: RegExp): Promise<void> {
  member.log = '';
  cluster.startMember(member, 'new');
  await exits(member, reason);
  assert.doesNotMatch(member.log, /ready to serve client requests/);
}

test('a restored or refounded cluster keeps out the members of every earlier one', async (t) => {
  const cluster = await start(t, 3);
  const [a, b, c] = three(cluster);
  const file = `${a.dataDir}.db`;
  const initial = cluster.members.map(({ name, peerURL }) => `${name}=${peerURL}`).join(',');
  const restore = (...members: TestMember[]) =>
    Promise.all(
      members.map((member) => {
        cluster.wipe(member);
        const place = ['--name', member.name, '--data-dir', member.dataDir, '--initial-cluster', initial];
        return utl('snapshot', 'restore', file, ...place, '--initial-advertise-peer-urls', member.peerURL);
      }),
    );
  await a.put('saved', '1');
  await a.end('SIGTERM');
  await utl('export', '--data-dir', a.dataDir, file);
  await eventually('a write', 30_000, () => c.put('old', '1').then(() => true));
  await end([b, c]);
  const image = `${c.dataDir}.image`;
  copy(c.dataDir, image);

  await t.test('an old member stops, and stays stopped without its peers', async () => {
    await restore(a, b);
    await run(cluster, a, b);
    await isKeptOut(cluster, c, /restored or recovered without this member/);
    assert.ok(existsSync(join(c.dataDir, 'member', 'snap', 'db.lmdb')));
    await a.put('new', '1');
    await isKeptOut(cluster, c, /etcdutl record .* --clear refusal" instead/);
  });

  await t.test('so does one whose data is older than histories', async () => {
    copy(image, c.dataDir);
    rmSync(join(c.dataDir, 'member', 'record'));
    await isKeptOut(cluster, c, /a majority of the members .* has another history/);
  });

  await t.test('a member that is restored late joins', async () => {
    await restore(c);
    await run(cluster, c);
    assert.deepEqual([await c.get('saved'), await c.get('old'), await c.get('new')], ['1', undefined, '1']);
  });

  await t.test('a second restore of the file does not mix with the first', async () => {
    await end([a, b]);
    await restore(a, b);
    await run(cluster, a, b);
    await exits(c, /restored or recovered without this member|has another history/);
    assert.equal(await a.get('new'), undefined);
  });

  await t.test('two wiped founders do not mix with the third', async () => {
    await end([a, b]);
    for (const member of [a, b]) cluster.wipe(member);
    await cluster.foundWithout(c);
    copy(image, c.dataDir);
    await isKeptOut(cluster, c, /has another history/);
    await a.put('still', 'serving');
  });
});

test('a copy of a running member exits, and a majority of old disk images does not mix with the rest', async (t) => {
  const cluster = await start(t, 3);
  const [a, b, c] = three(cluster);
  await end([a, b], 'SIGTERM');
  for (const { dataDir } of [a, b]) copy(dataDir, `${dataDir}.image`);
  await run(cluster, a, b);

  const twin = await cluster.make('ours');
  copy(`${a.dataDir}.image`, twin.dataDir);
  twin.start([]);
  await exits(twin, /is already running at its peer URL/);
  assert.doesNotMatch(twin.log, /ready to serve client requests/);
  cluster.members.pop();
  await cluster.moveLeader(a);
  await cluster.moveLeader(c);
  for (let at = 0; at < 20; at++) await c.put(`lost/${at}`, '1');

  await end([a, b, c]);
  for (const { dataDir } of [a, b]) copy(`${dataDir}.image`, dataDir);
  await run(cluster, a, b);
  for (let at = 0; at < 40; at++) await a.put(`new/${at}`, '1');
  await isKeptOut(cluster, c, /has another history/);
  await a.put('still', 'serving');
});

test('a wiped founder stops when the cluster that grew from it still exists', async (t) => {
  const cluster = await start(t, 1);
  const [founder] = three(cluster);
  const other = await cluster.add('ours');
  const historyOf = (member: TestMember) => recordOf(member).history?.history.id;
  await eventually(
    'the ID to spread',
    30_000,
    async () => historyOf(other) === historyOf(founder) || undefined,
  );
  await founder.end('SIGKILL');
  cluster.wipe(founder);
  cluster.startMember(founder, 'new', [founder]);
  await exits(founder, /founded its cluster again, but the cluster still exists/);
  assert.ok(other.running);
});

test('recover rebuilds a cluster from its best survivor, and the old members stay out', async (t) => {
  const cluster = await start(t, 3);
  const [a, b, c] = three(cluster);
  await assert.rejects(utl('recover', '--data-dir', a.dataDir, '--yes'), /in use by another process/);
  await b.end('SIGKILL');
  await eventually('a write', 30_000, () => a.put('late', '1').then(() => true));
  await a.v2('PUT', '/late?value=2');
  await end([a, c]);
  const both = ['recover', '--data-dir', b.dataDir, '--data-dir', a.dataDir];
  await assert.rejects(utl(...both), /nothing was changed; pass --yes/);
  assert.ok((await utl(...both, '--yes')).includes(`Recovered ${a.dataDir} at revision 100000000`));
  assert.match(await utl(...both, '--yes'), /already a cluster of one; nothing was changed/);
  assert.match(await utl('verify', '--data-dir', join(a.dataDir, 'before-recover-1')), /^OK/);

  await run(cluster, a);
  assert.doesNotMatch(a.log, /stored peer URLs|stored cluster lacks/);
  await assert.rejects(a.call('kv/range', { key: btoa('late'), revision: 2 }), /compacted/);
  await isKeptOut(cluster, c, /restored or recovered without this member/);
  const added = await cluster.add('ours');
  assert.equal(await added.get('late'), '1');
  assert.match(await added.v2('GET', '/late'), /"value":"2"/);
  await cluster.equalHashes();
});

test('neither a recovery nor a restore of one member overrules a running quorum', async (t) => {
  const cluster = await start(t, 3);
  const [a, b, c] = three(cluster);
  const [file, recovered] = [`${a.dataDir}.db`, `${a.dataDir}.recovered`];
  const recover = () => utl('recover', '--data-dir', a.dataDir, '--yes');
  await a.end('SIGTERM');
  await utl('export', '--data-dir', a.dataDir, file);
  await eventually('a write', 30_000, () => b.put('newer', '1').then(() => true));
  await assert.rejects(recover(), /the quorum is not lost.*nothing was changed/);
  assert.ok(!existsSync(join(a.dataDir, 'before-recover-1')));

  await end([b, c]);
  await recover();
  await run(cluster, b, c);
  await isKeptOut(cluster, a, /was recovered, but a majority of its former cluster is running/);
  copy(a.dataDir, recovered);

  cluster.wipe(a);
  const place = ['--name', a.name, '--data-dir', a.dataDir, '--initial-advertise-peer-urls', a.peerURL];
  await utl('snapshot', 'restore', file, ...place, '--initial-cluster', `${a.name}=${a.peerURL}`);
  await isKeptOut(
    cluster,
    a,
    /was restored, but a majority of its former cluster is running.*stop them, move their data directories aside/,
  );
  assert.equal(await c.get('newer'), '1');

  await end([b, c]);
  copy(recovered, a.dataDir);
  await isKeptOut(cluster, a, /It will not start until you decide/);
  await utl('record', '--data-dir', a.dataDir, '--clear', 'refusal');
  await run(cluster, a);
  cluster.startMember(c, 'new');
  await exits(c, /restored or recovered without this member/);
  assert.equal(recordOf(a).formerPeers, undefined);
});

test('a member says when its flags contradict its data, and a forgotten --force-new-cluster evicts nobody', async (t) => {
  const cluster = await start(t, 1);
  const [first] = three(cluster);
  const restart = async (...flags: string[]): Promise<void> => {
    await first.end('SIGTERM');
    first.log = '';
    first.start(flags);
  };
  const elsewhere = 'http://127.0.0.1:1';
  await restart(
    '--force-new-cluster',
    `--initial-advertise-peer-urls=${elsewhere}`,
    `--initial-cluster=m1=${elsewhere}`,
  );
  await cluster.healthy();
  assert.match(first.log, /stored peer URLs of this member differ/);
  assert.match(first.log, /--initial-cluster names members that the stored cluster lacks/);

  const second = await cluster.add('ours');
  // Until a new member has learned the history, it is told only that it was removed.
  await eventually('the history', 60_000, async () => recordOf(second).history);
  await restart('--force-new-cluster');
  await exits(first, /--force-new-cluster has already acted.*remove the flag/);
  await restart();
  await cluster.healthy();
  assert.equal((await first.members()).length, 2);

  await restart('--force-new-cluster');
  await exits(second, /restored or recovered without this member/);
  await cluster.healthy();
  assert.equal((await first.members()).length, 1);
});
