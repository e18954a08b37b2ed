// Go etcd, Quorate, Go etcd and Quorate again on the same data directories.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { eventually, TestCluster, type TestMember, Writer } from '../harness/cluster.ts';
import { isExhaustive } from '../harness/settings.ts';
import { goCtl } from '../snapshot/tools.ts';
import { hasV2, intermediate, needsGo, releases, startAs, switchBack, untilVersion } from './tools.ts';

for (const go of releases) {
  const minor = go.version.split('.', 2).join('.');

  test(`three members return to ${go.version} one by one, under writes`, needsGo, async (t) => {
    const cluster = new TestCluster(['--snapshot-count', '200']);
    t.after(() => cluster.dispose());
    for (let count = 0; count < 3; count++) await cluster.make('ours');
    const { members } = cluster;
    const first = members[0] as TestMember;
    await Promise.all(members.map((member) => startAs(cluster, member, go)));
    await untilVersion(first, minor);
    const identities = await first.members();
    const writer = new Writer('w/');
    writer.start(members);
    t.after(() => writer.stop());
    const moreWrites = (count = writer.acknowledged.size + 20) =>
      eventually('writes', 30_000, async () => writer.acknowledged.size >= count || undefined);
    const toQuorate = async (member: TestMember): Promise<void> => {
      await member.end('SIGTERM');
      await startAs(cluster, member, 'quorate', ['--cluster-version-limit', minor]);
      await moreWrites();
    };

    for (const member of members) await toQuorate(member);
    await cluster.moveLeader(first);
    for (const [at, member] of members.entries()) {
      await member.end(at === 1 ? 'SIGTERM' : 'SIGKILL');
      await switchBack(member, go.version);
      await startAs(cluster, member, go);
      await moreWrites();
    }
    await cluster.equalHashes();
    for (const member of members.slice(0, 2)) await toQuorate(member);
    await writer.stop();

    await cluster.equalHashes(members);
    for (const member of members) {
      await writer.assertStoredOn(member);
      assert.deepEqual(await member.members(), identities);
    }
  });

  test(
    `a crashed single member goes to ${go.version} with writes that only its WAL has`,
    needsGo,
    async (t) => {
      const cluster = new TestCluster([]);
      t.after(() => cluster.dispose());
      const member = await cluster.make('ours');
      const walDir = ['--wal-dir', `${member.dataDir}-wal`];
      const ctl = (...args: string[]) =>
        goCtl('--endpoints', member.clientURL, '--dial-timeout=30s', ...args);
      await startAs(cluster, member, 'quorate', [
        ...walDir,
        '--backend-batch-interval',
        '1h',
        '--bcrypt-cost',
        '4',
      ]);
      const { id } = await member.status();
      await member.v2('PUT', '/old?value=kept');
      if (!hasV2(go.version)) await member.v2('DELETE', '/old');
      await member.call('lease/grant', { ID: 7, TTL: 600 });
      await member.call('auth/user/add', { name: 'root', password: 'secret' });
      await member.call('auth/user/grant', { user: 'root', role: 'root' });
      await member.call('auth/enable', {});
      await ctl('--user=root:secret', 'put', '--lease=7', 'last', 'write');
      await member.end('SIGKILL');

      await assert.rejects(switchBack(member, go.version), /set --wal-dir/);
      await switchBack(member, go.version, ...walDir);
      for (const [round, software] of ([go, go, 'quorate'] as const).entries()) {
        await startAs(cluster, member, software, software === go ? walDir : [...walDir, '--enable-v2']);
        await assert.rejects(member.get('last'), /user name is empty/);
        assert.match(
          await ctl('--user=root:secret', 'get', 'last', '-w', 'json'),
          new RegExp(`"member_id":${id},"revision":${2 + round},.*"value":"${btoa('write')}","lease":7`),
        );
        if (hasV2(go.version)) assert.match(await member.v2('GET', '/old'), /"value":"kept"/);
        await ctl('--user=root:secret', 'put', 'more', 'writes');
        await member.end('SIGTERM');
      }
    },
  );
}

describe('after a downgrade', { skip: !isExhaustive && 'run `.ci/run go_releases mixed_releases`' }, () => {
  for (const go of intermediate) {
    test(`a cluster at 3.7 that has used v2 is downgraded and goes to ${go.version}`, needsGo, async (t) => {
      const cluster = await TestCluster.start({ kinds: ['ours', 'ours', 'ours'] });
      t.after(() => cluster.dispose());
      const { members } = cluster;
      const first = members[0] as TestMember;
      const lowerTo = async (version: string): Promise<void> => {
        await eventually('the downgrade to begin', 30_000, () =>
          first.call('maintenance/downgrade', { action: 'ENABLE', version }),
        );
        for (const member of members) await untilVersion(member, version);
      };
      await first.v2('PUT', '/old?value=v');
      await first.v2('DELETE', '/old');
      await lowerTo('3.6');
      if (hasV2(go.version)) {
        for (const member of members) {
          await member.end('SIGTERM');
          await startAs(cluster, member, 'quorate', ['--cluster-version-limit=3.6']);
        }
        await lowerTo('3.5');
      }
      for (const member of members) {
        await member.put(`by/${member.name}`, '');
        await member.end('SIGTERM');
        await switchBack(member, go.version);
        await startAs(cluster, member, go);
      }
      await cluster.equalHashes(members);
      assert.equal(await first.count('by/'), members.length);
    });
  }
});
