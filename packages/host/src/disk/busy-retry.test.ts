import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { test } from 'node:test';
import type { DiskCallback, DiskError } from '@quorate/base';
import { rename, rm, rmdir, unlink } from './busy-retry.ts';
import { nodeDisk } from './disk-node.ts';

const promised = (start: (done: DiskCallback) => void): Promise<void> =>
  new Promise((resolve, reject) => start((error) => (error ? reject(error) : resolve())));

const OPERATIONS: (() => Promise<void>)[] = [
  async () => nodeDisk.rename('a', 'b'),
  async () => nodeDisk.remove('a'),
  async () => nodeDisk.removeTree('a'),
  () => promised((done) => nodeDisk.renameAsync('a', 'b', done)),
  () => promised((done) => nodeDisk.removeAsync('a', done)),
  () => rename('a', 'b'),
  () => rm('a'),
  () => rmdir('a'),
  () => unlink('a'),
];

for (const [platform, code, refusals, attempts] of [
  ['win32', 'EPERM', 2, 3],
  ['win32', 'EBUSY', 2, 3],
  ['win32', 'EBUSY', 100, 9],
  ['win32', 'EIO', 2, 1],
  ['linux', 'EBUSY', 2, 1],
] as const) {
  test(`on ${platform}, a rename or deletion that meets ${code} ${refusals} times ends with attempt ${attempts}`, async (t) => {
    let calls = 0;
    const outcome = (): Error | null =>
      ++calls > refusals ? null : Object.assign(new Error(code), { code });
    const call = (): void => {
      const error = outcome();
      if (error !== null) throw error;
    };
    for (const name of ['rename', 'rm', 'rmdir', 'unlink'] as const) {
      t.mock.method(fs, `${name}Sync`, call);
      t.mock.method(fs, name, (...args: ((error: unknown) => void)[]) =>
        setImmediate(args.at(-1)!, outcome()),
      );
      t.mock.method(fs.promises, name, async () => call());
    }
    t.mock.method(Atomics, 'wait', () => 'timed-out');
    t.mock.method(globalThis, 'setTimeout', (action: () => void) => setImmediate(action));
    syncBuiltinESMExports();
    const real = process.platform;
    Object.defineProperty(process, 'platform', { value: platform });
    t.after(() => {
      Object.defineProperty(process, 'platform', { value: real });
      t.mock.restoreAll();
      syncBuiltinESMExports();
    });
    for (const operation of OPERATIONS) {
      calls = 0;
      const failure = await operation().catch((error: DiskError) => error.code);
      assert.deepEqual(
        [calls, failure],
        [attempts, attempts > refusals ? undefined : code],
        String(operation),
      );
    }
  });
}
