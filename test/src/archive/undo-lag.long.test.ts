// `undo` with an archive that lags behind the cluster, or differs from it.
import assert from 'node:assert/strict';
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { sleep, TestCluster } from '../harness/cluster.ts';
import { archived, run, scratch } from './tools.ts';

test('undo does not report success about a time that the archive cannot see', async (t) => {
  const directory = scratch(t);
  const [current, stale] = [join(directory, 'current'), join(directory, 'stale')];
  const cluster = await TestCluster.start({ kinds: ['ours'], args: [`--archive-url=file://${current}`] });
  t.after(() => cluster.dispose());
  const member = cluster.members[0]!;
  await member.put('/other/key', 'value');
  await archived(`file://${current}`, member);
  await member.end('SIGTERM');
  cpSync(current, stale, { recursive: true });
  cluster.startMember(member, 'new');
  await cluster.healthy();

  await member.put('/app/key', 'value');
  // Times have a resolution of a millisecond, and the archive stamps an entry after the response.
  await member.status().then(() => sleep(5));
  const time = `--time=${new Date().toISOString()}`;
  await sleep(5);
  await member.call('kv/deleterange', { key: btoa('/app/key') });
  const undo = (archive: string, prefix: string, exitCode: number): Promise<string> =>
    run(
      'etcdctl',
      [
        `--endpoints=${member.clientURL}`,
        '--command-timeout=30s',
        'undo',
        `--archive-url=file://${archive}`,
        prefix,
        time,
        '--yes',
      ],
      exitCode,
    );

  assert.match(await undo(stale, '/other/', 0), /No changes/);
  assert.match(await undo(stale, '/app/', 1), /deleted .*cannot tell which changes came after that time/s);
  await archived(`file://${current}`, member);
  await undo(current, '/app/', 0);
  assert.equal(await member.get('/app/key'), 'value');

  // The member restarts on an archive that lacks these writes, and uploads them with the time of the restart.
  await member.end('SIGTERM');
  rmSync(current, { recursive: true });
  cpSync(stale, current, { recursive: true });
  cluster.startMember(member, 'new');
  await cluster.healthy();
  await member.put('/other/key', 'mistake');
  await archived(`file://${current}`, member);
  assert.match(await undo(current, '/app/', 1), /after a restart.*which changes came after that time/s);
  await undo(current, '/other/', 0);
  assert.equal(await member.get('/other/key'), 'value');
  const restore = ['archive', 'restore', `file://${current}`, time, `--output=${join(directory, 'db')}`];
  assert.match(await run('etcdutl', restore), /Warning: .*after a restart/);
});

test('undo fails if the archive and the cluster have other keys at one revision', async (t) => {
  const url = `file://${scratch(t)}`;
  const cluster = new TestCluster([]);
  t.after(() => cluster.dispose());
  const member = await cluster.make('ours');
  cluster.startMember(member, 'new', [member], [`--archive-url=${url}`]);
  await cluster.healthy();
  const undo = (exitCode: number, ...flags: string[]): Promise<string> =>
    run(
      'etcdctl',
      [`--endpoints=${member.clientURL}`, 'undo', `--archive-url=${url}`, 'key', '--rev=2', ...flags],
      exitCode,
    );
  for (const value of ['good', 'bad']) {
    await member.put('key', value);
    await archived(url, member);
  }
  assert.match(await undo(0, '--dry-run'), /good/);

  await member.end('SIGTERM');
  cluster.wipe(member);
  cluster.startMember(member, 'new');
  await cluster.healthy();
  for (const value of ['other', 'bad']) await member.put('key', value);
  assert.match(await undo(1, '--dry-run'), /at revision 2, the archive has other keys than the cluster/);
});
