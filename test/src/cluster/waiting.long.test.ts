// A member that cannot go on says for whom and for what it waits, and does not take a missing directory for an empty one.

import assert from 'node:assert/strict';
import { existsSync, mkdirSync, renameSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { scratch } from '../archive/tools.ts';
import { runCommand } from '../conformance/run-command.ts';
import type { TestMember } from '../harness/cluster.ts';
import { isolated, noIsolation } from '../harness/isolation.ts';
import { command } from '../harness/process.ts';
import { logs, READY, setUp } from './healing-cluster.ts';

test('a survivor names the voters that it lacks, and an unmounted WAL directory replaces nobody', async (t) => {
  const { cluster, directory, start } = await setUp(t, ['ours', 'ours']);
  const [a, b] = cluster.members as [TestMember, TestMember];
  const wal = join(directory.path, 'wal');
  start(a);
  start(b, `--wal-dir=${wal}`);
  await cluster.healthy();
  await a.put('key', 'value');
  for (const member of [b, a]) await member.end('SIGTERM');
  renameSync(wal, `${wal}.unmounted`);
  symlinkSync(join(directory.path, 'volume'), wal);
  start(a);
  start(b, `--wal-dir=${wal}`);
  await logs(b, `the WAL directory ${wal} is missing`);
  await b.ended();
  assert.ok(!existsSync(wal));
  const reason = `waiting for a quorum of 2 of the 2 voters; m2 (${b.peerURL}) is not connected`;
  await logs(a, reason);
  assert.equal(await (await fetch(`${a.peerURL}/readyz?verbose`)).text(), `lifecycle: waiting: ${reason}\n`);
});

test('an empty member founds a cluster only once the volume of its archive is there', async (t) => {
  const { cluster, directory, start } = await setUp(t, ['ours']);
  const [member] = cluster.members as [TestMember];
  const [link, volume] = [join(directory.path, 'mnt'), join(directory.path, 'volume')];
  symlinkSync(volume, link);
  start(member, `--archive-url=file://${link}/prod`);
  await logs(member, 'Mount its volume');
  assert.doesNotMatch(member.log, /founding a new cluster/);
  mkdirSync(volume);
  await logs(member, READY);
});

test('doctor does not call a waiting member down, although no member can list it', {
  skip: noIsolation,
}, async (t) => {
  const script = `cd "$3"
    "$0" "$1" --initial-cluster=default=http://localhost:2380,lost=http://127.0.0.2:2380 2>log &
    until grep -qs 'does not serve clients yet' log; do kill -0 $! || exit; sleep 0.2; done
    "$0" "$2" --endpoints=http://127.0.0.1:2379 doctor`;
  const { stdout } = await runCommand(
    ...isolated('sh', ['-c', script, process.execPath, command('etcd'), command('etcdctl'), scratch(t)]),
  );
  assert.match(
    stdout.replace(/\s+/g, ' '),
    /is running, but waiting .* http:\/\/127\.0\.0\.2:2380 does not respond/,
  );
  assert.doesNotMatch(stdout, /is down/);
});
