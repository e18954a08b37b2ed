// etcdctl export, apply and undo, on Quorate and on Go etcd.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { commitTxns, planApply, readPrefix, splitIntoTxns } from '@quorate/admin';
import { EtcdClient } from '@quorate/client';
import { GrpcKeySpace } from '@quorate/ctl';
import { runCommand } from '../conformance/run-command.ts';
import { programOf, TestCluster } from '../harness/cluster.ts';
import { command } from '../harness/process.ts';
import { missing } from '../harness/tools.ts';

for (const kind of ['ours', 'go', 'newer-go'] as const) {
  describe(kind, { skip: missing(...programOf(kind)) }, () => {
    let cluster: TestCluster;
    let client: EtcdClient;
    before(async () => {
      cluster = await TestCluster.start({ kinds: [kind] });
      client = new EtcdClient({ endpoints: [cluster.members[0]!.clientURL] });
    });
    after(() => {
      client?.close();
      return cluster?.dispose();
    });

    const etcdctl = async (exitCode: number, args: string[], input = '') => {
      const flags = [`--endpoints=${client.endpoints[0]}`, '--command-timeout=30s'];
      const { code, stdout, stderr } = await runCommand(
        process.execPath,
        [command('etcdctl'), ...flags, ...args],
        { input },
      );
      assert.equal(code, exitCode, stdout + stderr);
      return { stdout, all: stdout + stderr };
    };
    const put = async (key: string, value: string, lease = 0n) =>
      (await client.kv.put(key, value, { lease })).header!.revision;
    const revision = async () => (await client.kv.range({ key: 'x' })).header!.revision;
    const contents = async (prefix: string) =>
      Object.fromEntries(
        (await client.kv.getPrefix(prefix)).map(({ key, value }) => [
          Buffer.from(key).toString().slice(prefix.length),
          Buffer.from(value).toString(),
        ]),
      );

    test('apply writes only the difference, and only with consent', async () => {
      await put('/a/same', '010');
      await put('/a/old', 'x');
      const exportedAt = await put('/a/edit', 'one');
      await put('/a/lock', 'held', (await client.lease.grant(600)).ID);
      const start = await put('/a/edit', 'two');
      const { stdout } = await etcdctl(0, ['export', '/a/', `--rev=${exportedAt}`]);
      assert.equal(stdout, 'prefix: /a/\nkeys:\n  /a/edit: one\n  /a/old: x\n  /a/same: "010"\n');
      const json = await etcdctl(0, ['export', '/a/', '-w', 'json']);
      assert.equal(JSON.parse(json.stdout).keys['/a/edit'], 'two');
      assert.match(json.all, /left out 1 leased key/);

      const file = stdout.replace('/a/old: x', '/a/new: "\\e[2J"');
      const diff = '~ /a/edit\n    - two\n    + one\n+ /a/new\n    + \\x1b[2J\n- /a/old\n    - x\n';
      const dryRun = await etcdctl(0, ['apply', '-', '--prune', '--dry-run'], file);
      assert.equal(dryRun.all, `${diff}1 to create, 1 to update, 1 to delete.\n`);
      assert.match((await etcdctl(1, ['apply', '-'], file)).all, /pass --yes/);
      assert.match(
        (await etcdctl(3, ['apply', '-', '--prune', '-y'], 'prefix: /a/\nkeys:\n')).all,
        /is empty/,
      );
      assert.equal(await revision(), start);
      await etcdctl(0, ['apply', '-', '--prune', '--yes'], file);
      assert.deepEqual(await contents('/a/'), { edit: 'one', lock: 'held', new: '\x1b[2J', same: '010' });
      assert.equal((await client.kv.get('/a/same'))!.version, 1);
      assert.equal(await revision(), start + 1);
    });

    test('batches need consent, stop at a changed key, and resume', async () => {
      const values = new Map(Array.from({ length: 600 }, (_, at) => [`/b/${1000 + at}`, 'v']));
      const file = JSON.stringify({ prefix: '/b/', keys: Object.fromEntries(values) });
      assert.match((await etcdctl(1, ['apply', '-', '--yes'], file)).all, /needs 5 transactions/);
      const space = new GrpcKeySpace(client, {});
      const edits = planApply({ prefix: '/b/', values }, await readPrefix(space, '/b/'), { prune: false });
      await put('/b/1200', 'concurrent');
      await assert.rejects(commitTxns(space, splitIntoTxns(edits)), { written: 128 });
      assert.equal((await contents('/b/'))['1200'], 'concurrent');
      assert.match(
        (await etcdctl(0, ['apply', '-', '-y', '--batches'], file)).all,
        /471 to create, 1 to update/,
      );
      assert.equal((await etcdctl(0, ['apply', '-'], file)).all, 'No changes.\n');
    });

    test('undo keeps later writes, leased keys and other prefixes', async () => {
      for (const name of ['c/gone', 'c/again', 'c/twice', 'd']) await put(`/u/${name}`, 'old');
      const good = await put('/u/c/lock', 'held', (await client.lease.grant(600)).ID);
      await client.kv.deletePrefix('/u/');
      await put('/u/c/again', 'new');
      await put('/u/c/later', 'new');
      await put('/u/c/twice', 'new');
      await client.kv.delete('/u/c/twice');
      await put('/elsewhere', '');
      assert.match((await etcdctl(0, ['undo', '/u/c/'])).all, new RegExp(`--rev ${good} .* deleted 3 keys`));
      const { all } = await etcdctl(0, ['undo', '/u/c/', `--rev=${good}`, '--yes']);
      assert.match(all, /1 leased key.*! \/u\/c\/again .*! \/u\/c\/later .*! \/u\/c\/twice \(deleted\)/s);
      assert.deepEqual(await contents('/u/'), { 'c/again': 'new', 'c/gone': 'old', 'c/later': 'new' });
      await etcdctl(0, ['undo', '/u/c/', `--rev=${good}`, '--yes', '--overwrite']);
      assert.deepEqual(await contents('/u/'), { 'c/again': 'old', 'c/gone': 'old', 'c/twice': 'old' });
    });

    test('undo takes deletes in a row as one mistake in whichever folders they are', async () => {
      const keys = ['/web/row', '/db/row', '/row'];
      for (const key of keys) await put(key, 'old');
      const good = await revision();
      for (const key of keys) await client.kv.delete(key);
      const undo = ['undo', '/', '--match=row$'];
      assert.match((await etcdctl(0, undo)).all, new RegExp(`--rev ${good} .* deleted 3 keys`));
      await etcdctl(0, [...undo, `--rev=${good}`, '--yes']);
      assert.deepEqual(await Promise.all(keys.map((key) => client.get(key))), ['old', 'old', 'old']);
    });

    test('undo takes deletes in a row as one mistake, and --until as its end', async () => {
      for (const name of 'abc') await put(`/s/${name}`, 'old');
      const good = await revision();
      for (const name of 'ab') await client.kv.delete(`/s/${name}`);
      const until = await put('/s/c', 'bad');
      await etcdctl(0, ['undo', '/s/', `--rev=${good}`, '--yes']);
      assert.deepEqual(await contents('/s/'), { a: 'old', b: 'old', c: 'bad' });
      await etcdctl(0, ['undo', '/s/', `--rev=${good}`, `--until=${until}`, '--yes']);
      assert.deepEqual(await contents('/s/'), { a: 'old', b: 'old', c: 'old' });

      await client.kv.compact({ revision: until });
      assert.match((await etcdctl(1, ['undo', '/s/', `--rev=${good}`])).all, /has been compacted/);
      assert.match((await etcdctl(0, ['undo', '/s/'])).all, new RegExp(`in revisions ${until + 1} to`));
      assert.match((await etcdctl(0, ['undo', '/none/'])).all, /not searched.* --archive-url/);
    });
  });
}
