// Restore and undo on an archive with a past: a lost head, an empty successor and two restores.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { EtcdClient } from '@quorate/client';
import { eventually, TestCluster, type TestMember } from '../harness/cluster.ts';
import { initialCluster } from '../harness/member.ts';
import { archived, identityOf, metric, run, scratch } from './tools.ts';

test('undo and restore name the choices instead of guessing', async (t) => {
  const directory = scratch(t);
  const root = join(directory, 'archive');
  const url = `file://${root}`;
  const cluster = await TestCluster.start({ kinds: ['ours'], args: ['--archive-url', url] });
  t.after(() => cluster.dispose());
  const member = cluster.members[0]!;
  const client = new EtcdClient({ endpoints: [member.clientURL] });
  t.after(() => client.close());
  const undo = (args: readonly string[], exitCode = 0): Promise<string> =>
    run(
      'etcdctl',
      [`--endpoints=${member.clientURL}`, '--command-timeout=30s', 'undo', `--archive-url=${url}`, ...args],
      exitCode,
    );
  const values = (): Promise<unknown> =>
    Promise.all(['a', 'b', 'good'].map((key) => member.get(`/app/${key}`)));
  const restart = async (prepare: () => unknown): Promise<void> => {
    await member.end('SIGTERM');
    await prepare();
    cluster.startMember(member, 'new');
    await cluster.healthy();
    await archived(url, member);
  };
  const wipe = (): void => rmSync(member.dataDir, { recursive: true });
  const restore = (args: readonly string[], exitCode = 0): Promise<string> =>
    run('etcdutl', ['archive', 'restore', url, ...args], exitCode);

  await archived(url, member);
  for (const key of ['a', 'b', 'good']) await member.put(`/app/${key}`, 'old');
  await archived(url, member);
  const time = `--time=${new Date().toISOString()}`;
  await member.v2('PUT', '/later?value=1');
  await member.put('/app/good', 'new');

  // The member loses its head, so the mistake lies in the second span and the time in the first.
  await archived(url, member);
  await restart(() => rmSync(join(root, 'heads'), { recursive: true }));
  await client.kv.deleteRange({ key: '/app/a', rangeEnd: '/app/c' });
  await member.call('kv/compaction', { revision: 6, physical: true });
  await archived(url, member);
  assert.equal(await metric(member, 'other_clusters'), 0);
  await eventually(
    'a check',
    60_000,
    async () => (await metric(member, 'restore_point_age_seconds')) === 0 || undefined,
  );

  await t.test('undo lists the changes of every span', async () => {
    assert.match(
      await undo(['/app/']),
      /in revisions 2 to 6\.\n {2}--rev 5 .*deleted 2 keys.*\n {2}--rev 4 .*good/,
    );
  });

  await t.test('undo by time does not take a good write for the mistake, and its commands work', async () => {
    const printed = await undo(['/app/', time, '--yes'], 1);
    assert.match(printed, /cannot tell which change was the mistake/);
    assert.deepEqual(await values(), [undefined, undefined, 'new']);
    const command = /deleted 2 keys.*\n {2}\$ (.*)/.exec(printed)?.[1];
    await promisify(execFile)('bash', ['-c', `${command} --yes`]);
    assert.deepEqual(await values(), ['old', 'old', 'new']);
  });

  await t.test('undo names only the revisions that it reverts', async () => {
    assert.match(await undo(['/app/', '--rev=4', '--match=/a$', '--dry-run']), /^Undoing revision 6\./);
  });

  await t.test('--match narrows what goes back to the time', async () => {
    await member.put('/app/a', 'new');
    await undo(['/app/', time, '--match=/a$', '--overwrite', '--yes']);
    assert.deepEqual(await values(), ['old', 'old', 'new']);
  });

  await t.test('a time after the end of the archive is not presented as reached', async () => {
    const soon = `--time=${new Date(Date.now() + 50_000).toISOString()}`;
    const printed = await restore([soon, `--output=${directory}/soon.db`]);
    assert.match(printed, /the archive has not reached/);
    assert.doesNotMatch(printed, /the state at/);
  });

  await t.test('an empty successor is not restored in place of the lost cluster', async () => {
    await restart(async () => {
      wipe();
      cluster.startMember(member, 'new');
      assert.equal(await member.child.ended, 1);
      assert.match(member.log, /the archive holds data/);
      // It founds an empty cluster only while it does not see the archive.
      member.start(initialCluster([member], 'new'));
      await cluster.healthy();
      await member.end('SIGTERM');
    });
    await eventually('a third span', 60_000, async () => {
      return (
        (await run('etcdutl', ['archive', 'list', url, '-w', 'json'])).includes('"span":"3-') || undefined
      );
    });
    const printed = await restore([`--output=${directory}/empty.db`], 1);
    assert.match(printed, /started empty.*\n {2}--span 2-\w+ {2}revisions 5 to 9.*\n {2}--span 3-/);
    assert.equal(existsSync(`${directory}/empty.db`), false);
    await restart(async () => {
      wipe();
      await restore(['--span=2', ...identityOf(member)]);
    });
    assert.deepEqual(await values(), ['old', 'old', 'new']);
    assert.match(await restore([`--output=${directory}/newest.db`]), /Restoring revision 1000000009 /);
  });

  await t.test('a member that is restored after its peers does not get another bump unasked', async () => {
    const peers = 'a=http://127.0.0.1:1,b=http://127.0.0.1:2';
    const identity = [
      '--name=a',
      '--initial-advertise-peer-urls=http://127.0.0.1:1',
      `--initial-cluster=${peers}`,
    ];
    const printed = await restore(['--revision=4', `--data-dir=${directory}/late`, ...identity], 1);
    assert.match(printed, /--bump-revision 2000000000 on every host.*by default 1000000000/);
    assert.equal(existsSync(`${directory}/late`), false);
  });

  await t.test('a second restore, to an earlier revision, raises the revision again', async () => {
    await restart(async () => {
      wipe();
      assert.match(await restore(['--revision=4', ...identityOf(member)]), /v2 keys, leases and users/);
    });
    assert.equal((await member.status()).revision, 2e9 + 4);
    assert.match(await member.v2('GET', '/later'), /Key not found/);
    assert.equal(readdirSync(join(root, 'heads')).length, 4);
  });
});

test('a member that is restored after a quorum has started is led to the same state', async (t) => {
  const url = `file://${scratch(t)}/archive`;
  const lost = await TestCluster.start({ kinds: ['ours'], args: ['--archive-url', url] });
  t.after(() => lost.dispose());
  await archived(url, lost.members[0]!);
  await lost.members[0]!.end('SIGTERM');
  const three = new TestCluster(['--archive-url', url]);
  t.after(() => three.dispose());
  const [first, second, late] = [
    await three.make('ours'),
    await three.make('ours'),
    await three.make('ours'),
  ];
  const peers = [first, second, late].map(({ name, peerURL }) => `${name}=${peerURL}`);
  const restoreMember = (one: TestMember, args: readonly string[], exitCode = 0): Promise<string> =>
    run(
      'etcdutl',
      ['archive', 'restore', url, ...identityOf(one), `--initial-cluster=${peers}`, ...args],
      exitCode,
    );
  const printed = await restoreMember(first, []);
  await restoreMember(second, []);
  for (const one of [first, second]) three.startMember(one, 'new');
  await eventually('a quorum', 60_000, () => first.put('/app/a', 'later').then(() => true));
  await archived(url, first);

  assert.match(await restoreMember(late, [], 1), /this member has never started.*--span 1-/s);
  assert.equal(existsSync(join(late.dataDir, 'member')), false);
  const flags = /^Restore every other member with (.*)$/m.exec(printed)?.[1]?.split(' ') ?? [];
  assert.match(await restoreMember(late, flags), /unless the other members already run/);
  three.startMember(late, 'new');
  await three.healthy();
  assert.equal(await late.get('/app/a'), 'later');
});
