// Up to 3.5.6, the binding formatted the details of a failed page write into a buffer that was too small for them. On a
// full disk that corrupted the heap, and the process aborted instead of reporting the error.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { createRequire } from 'node:module';
import { test } from 'node:test';
import { testDirectory } from '@quorate/base/testing';

const ATTEMPTS = 40;

// The limit on the size of files makes writes fail as a full disk does, and needs no privileges.
const SCRIPT = `
  const db = require(process.argv[1]).open({ path: process.argv[2], encoding: 'binary', noSync: true });
  const value = Buffer.alloc(1_000_000);
  const write = (first) => db.transactionSync(() => { for (let at = 0; at < 12; at++) db.putSync(first + at, value); });
  if (process.argv[3] === 'fill') write(0);
  else for (let attempt = 0; attempt < ${ATTEMPTS}; attempt++) {
    try { write(100); } catch (error) { console.log(error.message); }
  }`;

test('a failed page write is an error, however often it happens', {
  skip: process.platform === 'win32' && 'needs ulimit',
}, (t) => {
  const directory = testDirectory(t);
  const node = [process.execPath, '-e', SCRIPT, createRequire(import.meta.url).resolve('lmdb'), directory];
  const run = (limit: string, step: string) =>
    spawnSync('sh', ['-c', `ulimit -c 0; ${limit} exec "$@"`, 'sh', ...node, step], { encoding: 'utf8' });
  assert.equal(run('', 'fill').status, 0);
  const { status, stdout, stderr } = run('ulimit -f 1;', 'fail');
  assert.equal(status, 0, stderr.slice(-200));
  assert.equal(stdout.match(/File too large/g)?.length, ATTEMPTS, stdout);
});
