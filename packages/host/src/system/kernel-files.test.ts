import assert from 'node:assert/strict';
import { statfsSync } from 'node:fs';
import { test } from 'node:test';
import { ext4WithheldBlocks, usableSpace } from '../disk/disk-space.ts';
import { cgroupLimitBytes } from './memory-limit.ts';

const reader = (files: Record<string, string>) => (path: string) => files[path] ?? '';

test('the lowest memory limit of a cgroup and its ancestors counts', () => {
  const v2 = { '/proc/self/cgroup': '0::/a/b\n', '/sys/fs/cgroup/a/b/memory.max': 'max\n' };
  assert.equal(cgroupLimitBytes(reader(v2)), Infinity);
  for (const file of ['a/memory.max', 'memory.max', 'a/b/memory.high'])
    assert.equal(cgroupLimitBytes(reader({ ...v2, [`/sys/fs/cgroup/${file}`]: '500\n' })), 500);
  const v1 = {
    '/proc/self/cgroup': '4:memory:/docker/a\n0::/\n',
    '/sys/fs/cgroup/memory/memory.stat': 'rss 1\nhierarchical_memory_limit 700\n',
    '/sys/fs/cgroup/memory/memory.soft_limit_in_bytes': '100\n',
  };
  assert.equal(cgroupLimitBytes(reader(v1)), 700);
  assert.equal(cgroupLimitBytes(reader({})), undefined);
});

test("ext4's reserved blocks count only for a process that may use them", () => {
  const withheld = ({ uid = 5, gid = 0, resgid = 0, capabilities = '0', map = '0 0 4294967295' }) =>
    ext4WithheldBlocks(
      'sda',
      reader({
        '/proc/self/status': `Uid:\t9\t9\t9\t${uid}\nGid:\t9\t9\t9\t${gid}\nGroups:\t\nCapEff:\t${capabilities}\n`,
        '/proc/self/uid_map': map,
        '/proc/fs/ext4/sda/options': `rw\nresuid=0\nresgid=${resgid}\n`,
        '/sys/fs/ext4/sda/reserved_clusters': '4096\n',
      }),
    );
  assert.deepEqual(
    [{ uid: 0 }, { gid: 7, resgid: 7 }, { capabilities: '1000000' }].map(withheld),
    [4096, 4096, 4096],
  );
  assert.deepEqual([{}, { uid: 0, map: '0 1000 1' }].map(withheld), [Infinity, Infinity]);
});

test('blocks are counted in fragments, whatever the transfer size', {
  skip: process.platform !== 'linux' && 'needs Linux',
}, () => {
  const real = statfsSync('/proc');
  const { freeBytes, freeInodes } = usableSpace('/proc', { ...real, bsize: 2 ** 20, bavail: 10, files: 1 });
  assert.deepEqual([freeBytes, freeInodes], [10 * real.bsize, undefined]);
});
