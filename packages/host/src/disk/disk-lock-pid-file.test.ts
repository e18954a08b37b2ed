import assert from 'node:assert/strict';
import childProcess from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { test } from 'node:test';
import { testDirectory } from '@quorate/base/testing';
import { lockPidFile } from './disk-lock-pid-file.ts';

test('a process that may be Quorate keeps its lock, as does this one until it releases it', (t) => {
  const directory = testDirectory(t);
  const lock = () => lockPidFile(directory);
  let code = 'EPERM';
  let listing = { status: 1, stdout: '' };
  t.mock.method(process, 'kill', () => assert.fail(Object.assign(new Error(code), { code })));
  const { mock } = t.mock.method(childProcess, 'spawnSync', () => listing);
  syncBuiltinESMExports();
  t.after(() => {
    mock.restore();
    syncBuiltinESMExports();
  });
  writeFileSync(join(directory, '.lock'), `${process.ppid}\n`);
  assert.throws(lock, { code: 'ELOCKED' });
  listing = { status: 0, stdout: '"node.exe"' };
  assert.throws(lock, { code: 'ELOCKED' });
  listing = { status: 0, stdout: '"notepad.exe"' };
  lock()();
  writeFileSync(join(directory, '.lock'), `${process.ppid}\n`);
  listing = { status: 1, stdout: '' };
  code = 'ESRCH';
  lock()();
  code = 'EPERM';
  for (const stale of [0, process.pid]) {
    writeFileSync(join(directory, '.lock'), `${stale}\n`);
    const release = lock();
    assert.throws(lock, { code: 'ELOCKED' });
    release();
  }
});
