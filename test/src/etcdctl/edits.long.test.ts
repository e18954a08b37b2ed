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

    const etcdctl = async (exitCode: number, args: string[], input = '', nodeFlags: string[] = []) => {
      const flags = [`--endpoints=${client.endpoints[0]}`, '--command-timeout=30s'];
      const { code, stdout, stderr } = await runCommand(
        process.execPath,
        [...nodeFlags, command('etcdctl'), ...flags, ...args],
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

    test('a value that fits no transaction is named, and the other keys are written', async () => {
      const large = 'x'.repeat(1536 * 1024 - 40);
      await put('/l/a', '1');
      await put('/l/large', large);
      const good = await put('/l/z', '1');
      const file = (await etcdctl(0, ['export', '/l/', '-w', 'json'])).stdout;
      for (const args of [
        ['undo', '/l/', `--rev=${good}`],
        ['apply', '-'],
      ]) {
        await client.kv.deletePrefix('/l/');
        const overwrite = args[0] === 'undo' ? ['--overwrite'] : [];
        const { all } = await etcdctl(
          1,
          [...args, ...overwrite, '--yes', '--batches'],
          args[0] === 'undo' ? '' : file,
        );
        assert.match(all, /Error: \/l\/large .*--max-request-bytes.*2 of 3 changes confirmed\n$/);
        assert.deepEqual(await contents('/l/'), { a: '1', z: '1' });
      }
    });

    test('a transaction that the cluster finds too large is split, but only with consent', async () => {
      const keys = Object.fromEntries(Array.from({ length: 200 }, (_, at) => [`/t/${at}`, 'v']));
      const file = JSON.stringify({ prefix: '/t/', keys });
      const args = ['apply', '-', '--yes', '--max-txn-ops=200'];
      assert.match((await etcdctl(1, args, file)).all, /0 of 200 changes confirmed; pass --batches/);
      await etcdctl(0, [...args, '--batches'], file);
      assert.equal(Object.keys(await contents('/t/')).length, 200);
    });

    if (kind === 'ours')
      test('a prefix may be larger than the heap, and a change that is too is refused', async () => {
        for (let batch = 0; batch < 6; batch++)
          await Promise.all(
            Array.from({ length: 100 }, (_, at) => put(`/h/${batch}/${at}`, 'x'.repeat(100_000))),
          );
        const good = await put('/h/color', 'blue');
        await client.kv.delete('/h/color');
        const small = (code: number, args: string[], input = '') =>
          etcdctl(code, args, input, ['--max-old-space-size=48']);
        await small(0, ['undo', '/h/', `--rev=${good}`, '--yes']);
        const file = JSON.stringify({ prefix: '/h/', keys: { '/h/color': 'blue' } });
        assert.equal((await small(0, ['apply', '-'], file)).all, 'No changes.\n');
        assert.match((await small(1, ['export', '/h/'])).all, /narrower prefix/);
        assert.match((await small(1, ['apply', '-', '--prune'], file)).all, /narrower prefix/);
        await client.kv.deletePrefix('/h/');
        assert.match(
          (await small(1, ['undo', '/h/', `--rev=${good}`, '--overwrite'])).all,
          /narrower prefix/,
        );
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
