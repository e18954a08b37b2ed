import assert from 'node:assert/strict';
import { existsSync, mkdirSync, realpathSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { DiskError } from '@quorate/base';
import { testDirectory } from '@quorate/base/testing';
import { holdDirectory, nodeDisk } from '@quorate/host';
import { dataPaths, hasSeparateWal, makeDataDirs } from './data-dir.ts';

for (const part of ['dataDir', 'memberDir', 'snapDir'] as const) {
  test(`a link whose target is missing is refused with advice: ${part}`, () => {
    const paths = dataPaths(join(testDirectory(), 'data'), undefined);
    const target = join(testDirectory(), 'unmounted');
    mkdirSync(dirname(paths[part]), { recursive: true });
    symlinkSync(target, paths[part], 'junction');
    assert.throws(() => makeDataDirs(nodeDisk, paths), /symbolic link, check that the disk .* is mounted/);
    assert.equal(existsSync(target), false);
  });
}

test('a read-only path is refused with a question about its volume', (t) => {
  const paths = dataPaths(join(testDirectory(t), 'data'), undefined);
  const makeDirectory = (path: string): never => {
    throw new DiskError('EROFS', 'mkdir', path);
  };
  const disk = Object.create(nodeDisk, { makeDirectory: { value: makeDirectory } });
  assert.throws(() => makeDataDirs(disk, paths), /check that the volume is mounted/);
});

test('the usual WAL directory is not separate when only one path leads through a descriptor', (t) => {
  const directory = realpathSync(testDirectory(t));
  const held = holdDirectory(directory);
  if (held !== undefined) t.after(held.release);
  const isSeparate = (walDir: string) =>
    hasSeparateWal(dataPaths(`${held?.path ?? directory}/data`, `${directory}/${walDir}`));
  assert.deepEqual([isSeparate('data/member/wal'), isSeparate('wal')], [false, true]);
});
