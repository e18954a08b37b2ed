// Fails each file operation of a defragmentation, a snapshot download and a backup in turn. The member must serve on.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { constants } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { until } from '@quorate/base/testing';
import { programOf, TestCluster, type TestMember } from '../harness/cluster.ts';
import { temporaryDirectory } from '../harness/process.ts';
import { whyNot } from '../power-loss/recording.ts';

const source = fileURLToPath(new URL('../../faults/failing-files.c', import.meta.url));

const defragment = (member: TestMember) => member.call('maintenance/defragment', {}, 60_000);

async function download({ clientURL }: TestMember): Promise<void> {
  const response = await fetch(`${clientURL}/v3/maintenance/snapshot`, { method: 'POST', body: '{}' });
  assert.ok(!(await response.text()).includes('"error"') && response.ok);
}

async function nextBackup(member: TestMember): Promise<void> {
  const from = member.log.length;
  await until(() => /saved backup|backup failed/.test(member.log.slice(from)) || !member.running, 60_000);
  assert.match(member.log.slice(from), /saved backup/);
}

for (const [name, work, filter, code] of [
  ['a defragmentation', defragment, '/db.lmdb', 'EIO'],
  ['a defragmentation', defragment, '/db.lmdb.defrag', 'ENOSPC'],
  ['a snapshot download', download, '/db.lmdb', 'EIO'],
  ['a snapshot download', download, '/db.lmdb', 'ENOMEM'],
  ['a backup', nextBackup, '/backups', 'EIO'],
] as const) {
  test(`${code} at any step of ${name} costs only that request`, { skip: whyNot() }, async (t) => {
    const [cluster, directory] = [new TestCluster([]), temporaryDirectory()];
    t.after(() => cluster.dispose().then(directory.dispose));
    const [library, control] = [join(directory.path, 'failing.so'), join(directory.path, 'control')];
    execFileSync('cc', ['-O1', '-Wall', '-Werror', '-shared', '-fPIC', '-o', library, source, '-ldl']);
    writeFileSync(control, Buffer.alloc(512));
    const failAt = (countdown: number): void => {
      const bytes = Buffer.alloc(512);
      bytes.writeInt32LE(countdown);
      bytes.writeInt32LE(constants.errno[code], 4);
      bytes.write(filter, 8);
      writeFileSync(control, bytes, { flag: 'r+' });
    };
    const member = await cluster.make('ours');
    const variables = [`LD_PRELOAD=${library}`, `FAILING_FILES_CONTROL=${control}`, 'UV_USE_IO_URING=0'];
    member.program = ['env', ...variables, ...programOf('ours')];
    const backups = [`--backup-dir=${directory.path}/backups`, '--backup-interval=1s', '--backup-keep=1'];
    cluster.startMember(member, 'new', [member], work === nextBackup ? backups : []);
    await cluster.healthy();
    // The writer thread has started once this has succeeded.
    await defragment(member);

    let [steps, failures, unshared] = [0, 0, 0];
    for (let failed = 'nothing'; failed !== '';) {
      failAt(++steps);
      const error = await work(member).then(() => undefined, String);
      failed = readFileSync(control).toString('utf8', 64).replace(/\0.*/s, '');
      failAt(0);
      if (error !== undefined) failures++;
      if (failed === '') assert.equal(error, undefined);
      if (error?.includes('cannot share')) unshared++;
      await assert.doesNotReject(member.put(`key/${steps}`, ''), `${failed}: ${member.log.slice(-1000)}`);
    }
    t.diagnostic(`${steps - 1} operations failed, and ${failures} of them failed their request`);
    assert.ok(steps > 5);
    assert.deepEqual(readdirSync(join(member.dataDir, 'member', 'snap')), ['db.lmdb']);
    const maps = readFileSync(`/proc/${member.pid}/maps`, 'utf8');
    // lmdb never closes an environment that it has failed to register for sharing.
    assert.equal(
      maps.split('data.mdb (deleted)').length - 1,
      unshared,
      'abandoned copies that hold disk space',
    );
    await member.end('SIGKILL');
    cluster.startMember(member, 'new');
    await cluster.healthy();
    assert.equal(await member.count('key/'), steps);
  });
}
