import assert from 'node:assert/strict';
import { mkdirSync, realpathSync, renameSync, rmdirSync } from 'node:fs';
import { test } from 'node:test';
import { needsUnix, testDirectory } from '@quorate/base/testing';
import { pinningDirectory } from './pinned-path.ts';

test('paths are pinned to the real working directory', needsUnix('renaming a directory in use'), (t) => {
  const original = process.cwd();
  t.after(() => process.chdir(original));
  const root = realpathSync(testDirectory(t));
  const [app, moved] = [`${root}/app`, `${root}/moved`];
  mkdirSync(app);
  process.chdir(app);
  assert.equal(pinningDirectory(), process.cwd());

  renameSync(app, moved);
  mkdirSync(app);
  assert.equal(pinningDirectory(), moved);

  const { mock } = t.mock.method(process, 'cwd', () => root);
  assert.equal(pinningDirectory(), moved);
  mock.restore();

  rmdirSync(moved);
  assert.equal(pinningDirectory(), undefined);
});
