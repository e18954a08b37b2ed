// Interrupts the conversion of the last release's store. conversion.long.test.ts starts it in private namespaces.
import assert from 'node:assert/strict';
import { rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { until } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { initialCluster, TestMember } from '../harness/member.ts';
import { command, released } from '../harness/tools.ts';
import { run } from '../robustness/commands.ts';
import { utl } from '../snapshot/tools.ts';
import { WAIT_MS } from './activities.ts';
import { atSpeed, Disk } from './disk.ts';

const MIB = 2 ** 20;
const VALUES = 24;
const large = (at: number): string => `${at} `.repeat(MIB).slice(0, MIB - 1000 * at);

const directory = process.argv[2] as string;
await run('mount', ['-t', 'tmpfs', 'images', directory]);
const disk = await Disk.create(directory, 'm1');
const { dataDir } = disk.volume;
const member = await TestMember.create('m1', 'ours', dataDir);
const original = join(directory, 'original');

function start(program: [string, ...string[]] = [process.execPath, command('etcd')]): void {
  member.log = '';
  member.program = program;
  member.start(initialCluster([member]));
}

async function putOriginalBack(): Promise<void> {
  rmSync(dataDir, { recursive: true });
  await run('cp', ['-a', original, dataDir]);
  await run('sync', ['-f', dataDir]);
}

const copiedBytes = (): number =>
  statSync(join(dataDir, 'member/snap/db.lmdb.building/data.mdb'), { throwIfNoEntry: false })?.size ?? 0;
const isConverted = (): boolean => member.log.includes('finished rewriting the store');

try {
  start([process.execPath, released('bin/etcd')]);
  await member.healthy(WAIT_MS);
  for (let at = 0; at < VALUES; at++) await member.put(`key/${at}`, large(at), WAIT_MS);
  const { revision } = await member.status();
  const hash = await member.hashKv(revision);
  await member.end('SIGTERM');
  await run('cp', ['-a', dataDir, original]);

  const expectConverted = async (added?: string): Promise<void> => {
    start();
    await member.healthy(WAIT_MS);
    assert.equal(await member.hashKv(revision), hash);
    assert.ok((await member.get('added')) === added, 'a later write is kept');
    await member.end('SIGTERM');
    assert.match(await utl('verify', `--data-dir=${dataDir}`), /^OK: store format 3,/);
  };

  for (const moment of ['begun', 'half done', 'done', 'in use'] as const) {
    await putOriginalBack();
    start(atSpeed('slow syncs', [process.execPath, command('etcd')]));
    const bytes = { begun: 1, 'half done': (VALUES * MIB) / 2 }[moment as string] ?? Number.POSITIVE_INFINITY;
    await until(() => copiedBytes() >= bytes || isConverted(), WAIT_MS);
    const added = moment === 'in use' ? large(VALUES) : undefined;
    if (added !== undefined) await member.healthy(WAIT_MS).then(() => member.put('added', added, WAIT_MS));
    await member.child.kill();
    console.log(`cut when the conversion was ${moment}: ${copiedBytes()} bytes of an unfinished copy`);
    await disk.losePageCache();
    await expectConverted(added);
  }

  await putOriginalBack();
  const filler = join(dirname(dataDir), 'filler');
  await run('fallocate', ['-l', String(nodeDisk.space(dataDir).freeBytes - (VALUES * MIB) / 2), filler]);
  start();
  await member.child.prints('failed to rewrite the store', WAIT_MS);
  rmSync(filler);
  await member.healthy(WAIT_MS);
  assert.equal(await member.hashKv(revision), hash);
  await member.put('added', large(VALUES), WAIT_MS);
  await member.end('SIGTERM');
  assert.match(await utl('verify', `--data-dir=${dataDir}`), /^OK: store format 2,/);
  await expectConverted(large(VALUES));
  console.log('converted at the first start with room');
} finally {
  await member.dispose();
  await disk.volume.dispose();
}
