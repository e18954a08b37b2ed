// Data directories as operators lay them out, and the tools that work on them.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readdirSync, statSync, truncateSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { programOf, TestCluster } from '../harness/cluster.ts';
import { freePort, startMember } from '../harness/process.ts';
import { needs } from '../harness/tools.ts';
import { utl } from '../snapshot/tools.ts';
import { overwrite, storeFile } from './store-file.ts';

test('one member, from its first start to a restore from its damaged store file', async (t) => {
  const cluster = new TestCluster([]);
  t.after(() => cluster.dispose());
  const member = await cluster.make('ours');
  const { dataDir } = member;
  const mount = (name: string): string => {
    mkdirSync(join(`${dataDir}-${name}`, 'lost+found'), { recursive: true });
    return `${dataDir}-${name}`;
  };
  const wal = ['--wal-dir', mount('wal')];
  const start = async (...flags: string[]): Promise<void> => {
    cluster.startMember(member, 'new', [member], flags);
    await cluster.healthy([member]);
  };
  if (process.platform === 'linux')
    member.program = ['sh', '-c', `ulimit -v ${32 * 2 ** 20}; exec "$@"`, '-', ...programOf('ours')];
  await start(...wal);
  for (let count = 0; count < 4; count++) await member.put('account', 'x'.repeat(1_000_000));
  await member.put('account', 'balance=1000');
  await member.put('other', 'intact');
  await member.call('kv/compaction', { revision: 7, physical: true });

  await t.test('HashKV at the compacted revision is the hash from before the compaction', async () => {
    assert.match(await member.hashKv(7), /@-1$/);
    assert.match(await member.hashKv(0), /@7$/);
  });

  await t.test('a live directory is private, can be copied, and admits no second process', async (t) => {
    for (const name of readdirSync(dataDir, { recursive: true, encoding: 'utf8' })) {
      assert.equal(statSync(join(dataDir, name)).mode & 0o077, 0, name);
    }
    cpSync(`${dataDir}-wal`, `${dataDir}-copy`, { recursive: true });
    const second = { dataDir, clientPort: await freePort(), peerPort: await freePort() };
    const refused = (options: object, reason: RegExp) =>
      assert.rejects(
        startMember({ ...second, ...options }).then((started) => started.end('SIGKILL')),
        reason,
      );
    await refused({}, /the data directory is in use/);
    await assert.rejects(utl('defrag', '--data-dir', dataDir, '--wal-dir', `${dataDir}-copy`), /in use/);
    for (const kind of ['go', 'newer-go'] as const)
      await t.test(`nor ${kind}`, needs(...programOf(kind)), () =>
        refused({ kind, args: wal }, /file already locked/),
      );
  });

  await t.test('a start defragments above the threshold', async () => {
    await member.end('SIGTERM');
    assert.ok(statSync(storeFile(dataDir)).size > 4e6);
    await start(...wal, '--bootstrap-defrag-threshold-megabytes=2');
    assert.ok(statSync(storeFile(dataDir)).size < 1e6);
    assert.equal(await member.get('account'), 'balance=1000');
    await member.end('SIGTERM');
  });

  await t.test('the tools name damage; a restore salvages the rest and keeps the mount points', async () => {
    const file = storeFile(dataDir);
    await utl('export', '--data-dir', dataDir, ...wal, `${dataDir}.db`);
    assert.equal(await utl('hashkv', file), await utl('hashkv', `${dataDir}.db`));
    for (const path of [file, `${file}.missing`]) {
      await assert.rejects(utl('snapshot', 'status', path), { stderr: /^Error: .*\n$/ });
    }
    overwrite(file, 'balance=1000', 'balance=9000');
    await assert.rejects(
      utl('verify', '--data-dir', dataDir, ...wal),
      /revision 6\.0\n.*data\.mdb is damaged/,
    );
    const place = ['--data-dir', mount('new'), '--wal-dir', mount('new-wal')];
    const restore = ['snapshot', 'restore', file, '--skip-hash-check', ...place];
    await assert.rejects(utl(...restore), /checksum mismatch/);
    assert.ok(existsSync(`${dataDir}-new-wal/lost+found`));
    await utl(...restore, '--skip-damaged-revisions');
    await start(...place);
    assert.deepEqual([await member.get('account'), await member.get('other')], [undefined, 'intact']);
    truncateSync(file, 8192);
    await assert.rejects(
      utl('export', '--data-dir', dataDir, ...wal, `${dataDir}.db`),
      /data\.mdb is damaged.*truncated/,
    );
  });
});

const canMount = spawnSync('unshare', ['-rm', 'true']).status === 0;

test('a store directory that is a mount point refuses defragmentation, and the member keeps serving', {
  skip: !canMount && 'needs a mount namespace',
}, async (t) => {
  const cluster = new TestCluster([]);
  t.after(() => cluster.dispose());
  const member = await cluster.make('ours');
  const mount = 'mkdir -p "$0" && mount -t tmpfs none "$0" && exec "$@"';
  member.program = [
    'unshare',
    '-rm',
    'sh',
    '-c',
    mount,
    dirname(storeFile(member.dataDir)),
    ...programOf('ours'),
  ];
  cluster.startMember(member, 'new', [member]);
  await cluster.healthy([member]);
  await assert.rejects(member.call('maintenance/defragment', {}), /is a mount point/);
  await member.put('account', 'kept');
  assert.match(member.log, /the store directory is a mount point/);
});
