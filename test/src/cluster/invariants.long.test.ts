// "Empty is not new" and "one cluster", with default flags. See packages/server/src/lifecycle/DESIGN.md.
import assert from 'node:assert/strict';
import { cpSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { identityOf, run } from '../archive/tools.ts';
import { eventually, TestCluster, type TestMember } from '../harness/cluster.ts';
import { LAST_RELEASE, missing, released } from '../harness/tools.ts';

const SERVES = 'ready to serve client requests';

async function startThree(t: TestContext) {
  const cluster = await TestCluster.start({ kinds: ['ours', 'ours', 'ours'] });
  t.after(() => cluster.dispose());
  const members = [...cluster.members] as [TestMember, TestMember, TestMember];
  await eventually('a write', 30_000, () => members[0].put('key', 'kept').then(() => true));
  return { cluster, members };
}

async function stop(members: readonly TestMember[]): Promise<void> {
  await Promise.all(members.map((member) => member.end('SIGKILL')));
  for (const member of members) member.log = '';
}

/** Waits for the reason, and fails if the member serves instead. */
async function says(member: TestMember, reason: RegExp): Promise<void> {
  const hasDecided = async () => reason.test(member.log) || member.log.includes(SERVES) || undefined;
  await eventually(`${member.name} to say ${reason}`, 60_000, hasDecided);
  assert.ok(!member.log.includes(SERVES), `${member.name} serves`);
}

test('a majority without its volumes waits for the member that has the data, and serves once they are back', async (t) => {
  const { cluster, members } = await startThree(t);
  const [first, ...unmounted] = members;
  await stop(members);
  for (const member of unmounted) {
    renameSync(member.dataDir, `${member.dataDir}.volume`);
    cluster.startMember(member, 'new');
  }
  for (const member of unmounted) await says(member, new RegExp(`${first.peerURL} does not respond`));
  cluster.startMember(first, 'new');
  for (const member of unmounted) {
    await says(member, /its data is gone. Mount its volume/);
    assert.equal(await member.child.ended, 1);
  }
  for (const member of unmounted) {
    rmSync(member.dataDir, { recursive: true });
    renameSync(`${member.dataDir}.volume`, member.dataDir);
    cluster.startMember(member, 'new');
  }
  await cluster.healthy(members);
  assert.equal(await unmounted[0].get('key'), 'kept');
});

for (const kind of ['copy', 'clone of a whole volume'])
  test(`a ${kind} waits while its source is down, and serves once the cluster lists its address`, async (t) => {
    const { cluster, members } = await startThree(t);
    const [first, , source] = members;
    const { id } = await source.status();
    await eventually(
      'its home',
      30_000,
      async () => readFileSync(`${source.dataDir}/member/record`, 'utf8').includes('"home"') || undefined,
    );
    await source.end('SIGTERM');
    const copy = await cluster.make('ours');
    if (kind === 'copy') {
      cpSync(source.dataDir, copy.dataDir, { recursive: true });
      cluster.startMember(copy, 'new', [copy]);
    } else {
      // A renamed directory keeps its inode numbers, as a clone does.
      renameSync(source.dataDir, copy.dataDir);
      copy.start([`--name=${source.name}`]);
    }
    await says(copy, /If it has moved here.*etcdctl member update/);
    await eventually('the update', 30_000, () =>
      first.call('cluster/member/update', { ID: id, peerURLs: [copy.peerURL] }),
    );
    await cluster.healthy([copy]);
    assert.equal(await copy.get('key'), 'kept');
  });

test(`a copy of the data of ${LAST_RELEASE} waits under its source's name, until an operator vouches for it`, {
  skip: missing(released('bin/etcd')),
}, async (t) => {
  const ourProgram: TestMember['program'] = [process.execPath, released('bin/etcd')];
  const cluster = await TestCluster.start({ kinds: ['ours', 'ours', 'ours'], ourProgram });
  t.after(() => cluster.dispose());
  const source = cluster.members[2]!;
  await source.end('SIGTERM');
  const copy = await cluster.make('ours');
  cpSync(source.dataDir, copy.dataDir, { recursive: true });
  copy.start([`--name=${source.name}`]);
  await says(copy, /may be a copy|etcdctl member update/);
  await stop([copy]);
  await run('etcdutl', ['record', `--data-dir=${copy.dataDir}`, '--clear=home']);
  copy.start([`--name=${source.name}`]);
  await cluster.healthy([copy]);
});

test('members that were restored one by one do not start as separate clusters', async (t) => {
  const { cluster, members } = await startThree(t);
  const file = `${members[0].dataDir}.db`;
  await run('etcdctl', [`--endpoints=${members[0].clientURL}`, 'snapshot', 'save', file]);
  const restore = async (flagsOf: (member: TestMember) => string[]): Promise<void> => {
    await stop(members);
    for (const member of members) {
      cluster.wipe(member);
      await run('etcdutl', ['snapshot', 'restore', file, ...flagsOf(member)]);
    }
  };
  await restore(({ dataDir }) => [`--data-dir=${dataDir}`]);
  for (const member of members) cluster.startMember(member, 'new');
  for (const member of members) await says(member, /was restored as a cluster of one member/);

  await restore(identityOf);
  const [first, ...later] = members;
  cluster.startMember(first, 'new');
  await cluster.healthy([first]);
  for (const member of later) cluster.startMember(member, 'new');
  for (const member of later) await says(member, /restored as another cluster/);

  await restore(identityOf);
  for (const member of members) cluster.startMember(member, 'new');
  const hasDecided = async () =>
    members.every((one) => !one.running || one.log.includes(SERVES)) || undefined;
  await eventually('each member to serve or exit', 60_000, hasDecided);
  assert.ok(cluster.live().length <= 1);
});
