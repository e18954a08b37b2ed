import assert from 'node:assert/strict';
import { mkdirSync, rmdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { testDirectory } from '@quorate/base/testing';
import { holdDirectory } from '@quorate/host';
import { LmdbEnvironment } from './lmdb-environment.ts';

const skip = process.platform !== 'linux' && 'needs /proc';

test('opening a store in a held directory that was deleted fails, and does not hang', { skip }, (t) => {
  const directory = join(testDirectory(t), 'app');
  mkdirSync(directory);
  const held = holdDirectory(directory);
  assert.ok(held);
  t.after(held.release);
  rmdirSync(directory);
  assert.throws(() => new LmdbEnvironment(`${held.path}/data/db.lmdb`, 2 ** 20), { code: 'ENOENT' });
});
