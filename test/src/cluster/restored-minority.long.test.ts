// The advice for going back to a backup, after one member of three was restored as a cluster of one.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TestMember } from '../harness/cluster.ts';
import { utl } from '../snapshot/tools.ts';
import { logs, setUp } from './healing-cluster.ts';

test('restoring every member with the full list ends the split that a restored cluster of one began', async (t) => {
  const { cluster, directory, start, wipe } = await setUp(t, ['ours', 'ours', 'ours']);
  const { members } = cluster;
  const [a, b, c] = members as [TestMember, TestMember, TestMember];
  const file = `${directory.path}/backup.db`;
  const restore = async (member: TestMember, list: readonly TestMember[]): Promise<void> => {
    await wipe(member);
    await utl(
      ...['snapshot', 'restore', file, `--name=${member.name}`, `--data-dir=${member.dataDir}`],
      `--initial-advertise-peer-urls=${member.peerURL}`,
      `--initial-cluster=${list.map(({ name, peerURL }) => `${name}=${peerURL}`)}`,
    );
  };
  for (const member of members) start(member);
  await cluster.healthy();
  await a.put('key', 'saved');
  await a.end('SIGTERM');
  await utl('export', '--data-dir', a.dataDir, file);
  await cluster.healthy([b, c]);
  await b.put('key', 'newer');
  await Promise.all([b.end('SIGKILL'), c.end('SIGKILL')]);
  await restore(a, [a]);
  start(a);
  await a.healthy();
  start(b);
  await logs(b, 'stop every member, that one too, and restore each from the same file with the full');

  for (const member of members) await restore(member, members);
  for (const member of members) start(member);
  await cluster.healthy();
  await c.put('later', 'shared');
  for (const member of members)
    assert.deepEqual([await member.get('key'), await member.get('later')], ['saved', 'shared']);
});
