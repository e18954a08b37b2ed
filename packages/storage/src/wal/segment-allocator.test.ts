import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { type Disk, DiskError } from '@quorate/base';
import { needsUnix, testDirectory, threadlessDisk } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { SegmentAllocator } from './segment-allocator.ts';

/** Opens files at once, through `open`. */
function promptDisk(): Disk {
  return Object.assign(
    Object.create(nodeDisk),
    threadlessDisk((callback) => callback()),
  );
}

test(
  'a segment still being prepared when its log is closed does not take that of the next log along',
  needsUnix('removing open files'),
  (t) => {
    const directory = testDirectory(t);
    // Writes are reported when the test says so.
    const reports: (() => void)[] = [];
    const disk = promptDisk();
    disk.open = (path, mode) => {
      const file = nodeDisk.open(path, mode);
      file.writeAsync = (_from, _start, _length, _position, done) => reports.push(() => done(undefined));
      file.dataSyncAsync = (done) => reports.push(() => done(undefined));
      return file;
    };
    const warnings: string[] = [];
    const open = (): SegmentAllocator =>
      new SegmentAllocator(disk, directory, 64_000, (message) => warnings.push(message));

    const before = open();
    before.prepare();
    before.close();
    assert.ok(!existsSync(join(directory, '0.tmp')));
    const next = open();
    next.prepare();
    for (const report of reports) report();
    const segment = next.take();
    assert.equal(next.missed, 0);
    assert.ok(existsSync(segment.path));
    segment.close();
    assert.deepEqual(warnings, []);
  },
);

test('a segment is only prepared where it leaves room, and not again and again where there is none', (t) => {
  const directory = testDirectory(t);
  let freeBytes = 100_000;
  let opened = 0;
  const disk = promptDisk();
  disk.space = () => ({ freeBytes, totalBytes: 1_000_000 });
  disk.open = (path, mode) => {
    opened++;
    const file = nodeDisk.open(path, mode);
    file.writeAsync = (_from, _start, _length, _position, done) =>
      done(new DiskError('ENOSPC', 'write', path));
    return file;
  };
  const allocator = new SegmentAllocator(disk, directory, 64_000, () => {});
  allocator.prepare();
  assert.equal(opened, 0);
  allocator.take().close();
  freeBytes = 1_000_000;
  for (let save = 0; save < 3; save++) allocator.prepare();
  assert.equal(opened, 2);
  allocator.close();
});

test('no segment is filled with zeros while saves are large', (t) => {
  const directory = testDirectory();
  const allocator = new SegmentAllocator(promptDisk(), directory, 64_000, () => {});
  t.after(() => allocator.close());
  const filesAfterSaves = (bytes: number) => {
    for (let save = 0; save < 50; save++) allocator.noteSave(bytes);
    allocator.prepare();
    return nodeDisk.list(directory).length;
  };
  assert.equal(filesAfterSaves(512 * 1024), 0);
  assert.equal(filesAfterSaves(300), 1);
});
