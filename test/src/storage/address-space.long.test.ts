// A member under `ulimit -v` has room for its threads beside a growing store.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually, programOf, TestCluster } from '../harness/cluster.ts';

const LIMIT_KIB = 3.75 * 2 ** 20;
const TIMEOUT_MS = 120_000;

test('a store grows, is defragmented and is saved within a small address space', {
  skip: process.platform !== 'linux',
}, async (t) => {
  const cluster = new TestCluster([]);
  t.after(() => cluster.dispose());
  const member = await cluster.make('ours');
  // glibc reserves 64 MiB for each of up to eight arenas per core.
  const limited = `ulimit -c 0; ulimit -v ${LIMIT_KIB}; MALLOC_ARENA_MAX=4 exec "$@"`;
  member.program = ['sh', '-c', limited, '-', ...programOf('ours')];
  cluster.startMember(
    member,
    'new',
    [member],
    ['--backup-dir', `${member.dataDir}-backups`, '--backup-interval=2s', '--backup-keep=1'],
  );
  await cluster.healthy([member]);
  const value = 'x'.repeat(1_000_000);
  for (let at = 0; at < 100; at++) await member.put(`key${at}`, value);
  await member.call('maintenance/defragment', {}, TIMEOUT_MS);
  assert.equal(await member.get('key99'), value);
  const from = member.log.length;
  await eventually(
    'a backup',
    TIMEOUT_MS,
    async () => member.log.includes('saved backup', from) || undefined,
  );
});
