import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { after, test } from 'node:test';
import type { DiskCallback } from '@quorate/base';
import { needsUnix, testDirectory } from '@quorate/base/testing';
import { nodeDisk } from './disk-node.ts';

const directory = testDirectory({ after });
const missing = join(directory, 'missing');
const codeOf = (operation: (done: DiskCallback) => void) =>
  new Promise((resolve) => operation((error) => resolve(error?.code)));

test(
  'syncs reach the system, short transfers continue, and each descriptor is closed once',
  needsUnix('directory syncs'),
  async (t) => {
    const calls: string[] = [];
    for (const name of [
      'fdatasyncSync',
      'fdatasync',
      'fsyncSync',
      'fsync',
      'closeSync',
      'close',
      'readSync',
      'writeSync',
      'write',
    ] as const) {
      const real = fs[name];
      t.mock.method(fs, name, (...args: unknown[]) => {
        if (!/read|write/.test(name)) calls.push(name);
        else if (typeof args[3] === 'number') args[3] = Math.min(args[3], 2);
        return Reflect.apply(real, fs, args);
      });
    }
    syncBuiltinESMExports();
    t.after(() => {
      t.mock.restoreAll();
      syncBuiltinESMExports();
    });
    const file = nodeDisk.open(join(directory, 'file'), 'createNew');
    const [letters, read] = [Buffer.from('abcdefg'), Buffer.alloc(11, '.')];
    await codeOf((done) => file.writeAsync(letters, 1, 5, 5, done));
    file.write(letters, 1, 5, 0);
    assert.deepEqual([file.read(read, 1, 9, 0), `${read}`, file.size()], [9, '.bcdefbcde.', 10]);
    file.dataSync();
    await codeOf((done) => file.dataSyncAsync(done));
    file.close();
    file.close();
    nodeDisk.syncDirectory(directory);
    await codeOf((done) => nodeDisk.syncDirectoryAsync(directory, done));
    assert.deepEqual(calls, [
      'fdatasyncSync',
      'fdatasync',
      'closeSync',
      'fsyncSync',
      'closeSync',
      'fsync',
      'close',
    ]);
    assert.equal(await codeOf((done) => nodeDisk.syncDirectoryAsync(missing, done)), 'ENOENT');
    assert.equal(await codeOf((done) => nodeDisk.openAsync(missing, 'read', done)), 'ENOENT');
  },
);

test('on Windows the sync of a directory succeeds without opening it', async (t) => {
  const { platform } = globalThis.process;
  Object.defineProperty(process, 'platform', { value: 'win32' });
  t.after(() => Object.defineProperty(process, 'platform', { value: platform }));
  nodeDisk.syncDirectory(missing);
  assert.equal(await codeOf((done) => nodeDisk.syncDirectoryAsync(missing, done)), undefined);
});
