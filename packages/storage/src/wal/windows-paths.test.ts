import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { type Disk, DiskError, systemClock } from '@quorate/base';
import { testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { Wal } from './wal.ts';

/** A drive `C:` in `root` that takes either separator, and records the directories that are synced. */
function windowsDisk(root: string, synced: string[]): Disk {
  const onHost = (path: string): string => {
    if (!/^C:[\\/]/.test(path)) throw new DiskError('ENOENT', 'resolve', path);
    return join(root, path.slice(2).replaceAll('\\', '/'));
  };
  return Object.assign(Object.create(nodeDisk) as Disk, {
    open: (path, mode) => Object.assign(nodeDisk.open(onHost(path), mode), { path }),
    list: (path) => nodeDisk.list(onHost(path)),
    stat: (path) => nodeDisk.stat(onHost(path)),
    makeDirectory: (path) => nodeDisk.makeDirectory(onHost(path)),
    rename: (from, to) => nodeDisk.rename(onHost(from), onHost(to)),
    remove: (path) => nodeDisk.remove(onHost(path)),
    space: (path) => nodeDisk.space(onHost(path)),
    syncDirectory: (path) => void synced.push(path),
    lockDirectory: () => ({ release() {}, addSegment() {} }),
  } satisfies Partial<Disk>);
}

test('a WAL is created under a path with a drive and backslashes', (t) => {
  const root = testDirectory(t);
  const { platform } = process;
  Object.defineProperty(process, 'platform', { value: 'win32' });
  t.after(() => Object.defineProperty(process, 'platform', { value: platform }));
  const synced: string[] = [];
  const options = { clock: systemClock, segmentBytes: 4096 };
  Wal.create(windowsDisk(root, synced), 'C:\\data\\member/wal', Buffer.alloc(0), options).close();
  assert.deepEqual(synced.slice(1), ['C:\\', 'C:\\data', 'C:\\data\\member', 'C:\\data\\member/wal']);
  assert.match(readdirSync(join(root, 'data', 'member', 'wal')).join(), /\.wal$/);
});
