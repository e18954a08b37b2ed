import assert from 'node:assert/strict';
import childProcess, { spawn } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { test } from 'node:test';
import { testDirectory } from '@quorate/base/testing';
import { lockPidFile } from './disk-lock-pid-file.ts';

test('a pid file blocks a start only if its process may be Quorate', {
  skip: process.platform === 'win32' && 'needs sleep',
}, (t) => {
  const directory = testDirectory(t);
  const path = join(directory, '.lock');
  const unrelated = spawn('sleep', ['600']);
  t.after(() => unrelated.kill());
  const lockOver = (content: string, hasKernelLock = true): void => {
    writeFileSync(path, content);
    lockPidFile(directory, { hasKernelLock }).release();
  };
  const held = lockPidFile(directory, { hasKernelLock: true });
  // The test runner is a Node.js process too.
  const reused = readFileSync(path, 'latin1').replace(`${process.pid}`, `${process.ppid}`);
  held.release();

  assert.throws(() => lockOver(`${process.ppid}\n`), { code: 'ELOCKED' }, 'an older release');
  assert.throws(() => lockOver(reused, false), { code: 'ELOCKED' }, 'no kernel lock can tell');
  for (const stale of [reused, `${unrelated.pid}\n`, '']) lockOver(stale);
  assert.deepEqual(readdirSync(directory), []);
});

test('a process whose name cannot be found out keeps its lock, as does this one until it releases it', (t) => {
  const directory = testDirectory(t);
  const lock = () => lockPidFile(directory, { hasKernelLock: false });
  let code = 'EPERM';
  t.mock.method(process, 'kill', () => assert.fail(Object.assign(new Error(code), { code })));
  const { mock } = t.mock.method(childProcess, 'spawnSync', () => ({ status: 1, stdout: '' }));
  syncBuiltinESMExports();
  t.after(() => {
    mock.restore();
    syncBuiltinESMExports();
  });
  writeFileSync(join(directory, '.lock'), `${process.ppid}\n`);
  assert.throws(lock, { code: 'ELOCKED' });
  code = 'ESRCH';
  lock().release();
  code = 'EPERM';
  for (const stale of [0, process.pid]) {
    writeFileSync(join(directory, '.lock'), `${stale}\n`);
    const held = lock();
    assert.throws(lock, { code: 'ELOCKED' });
    held.release();
  }
});
