// Offline commands that run as root leave files that the member's own user can open.
import assert from 'node:assert/strict';
import { chownSync, linkSync, lstatSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { scratch } from '../archive/tools.ts';
import { TestCluster } from '../harness/cluster.ts';
import { freePort } from '../harness/process.ts';
import { utl } from './tools.ts';

const USER = 4321;

test('files that root restores, defragments or recovers belong to the owner of the directory', {
  skip: process.geteuid?.() !== 0 && 'needs root',
}, async (t) => {
  const directory = scratch(t);
  const [file, home, secret] = [
    join(directory, 'backup.db'),
    join(directory, 'home'),
    join(directory, 'secret'),
  ];
  const cluster = await TestCluster.start({ kinds: ['ours'] });
  t.after(() => cluster.dispose());
  const { dataDir, peerURL } = cluster.members[0]!;
  await cluster.members[0]!.end('SIGTERM');
  await utl('export', '--data-dir', dataDir, file);
  mkdirSync(home);
  chownSync(home, USER, USER);
  const foreign = () =>
    readdirSync(home, { recursive: true, encoding: 'utf8' }).filter(
      (name) => lstatSync(join(home, name)).uid !== USER,
    );
  const place = [`--data-dir=${home}/new/data`, `--wal-dir=${home}/wal`];
  const members = `--initial-cluster=default=${peerURL},lost=http://127.0.0.1:${await freePort()}`;
  const restore = ['snapshot', 'restore', file, members, `--initial-advertise-peer-urls=${peerURL}`];
  for (const words of [restore, ['defrag'], ['recover', '--yes']]) {
    await utl(...words, ...place);
    assert.deepEqual(foreign(), [], words[0]);
  }

  writeFileSync(secret, '');
  symlinkSync(secret, join(home, 'new/data/member/soft'));
  linkSync(secret, join(home, 'new/data/member/hard'));
  writeFileSync(join(home, 'wal/notes'), '');
  await utl('defrag', ...place);
  assert.deepEqual(
    [secret, join(home, 'wal/notes')].map((path) => lstatSync(path).uid),
    [0, 0],
  );
});
