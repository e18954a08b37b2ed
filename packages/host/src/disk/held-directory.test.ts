import assert from 'node:assert/strict';
import { existsSync, mkdirSync, realpathSync, renameSync, rmdirSync } from 'node:fs';
import { test } from 'node:test';
import { testDirectory } from '@quorate/base/testing';
import { holdDirectory, namedPath, withNamedPaths } from './held-directory.ts';
import { pinPath } from './pinned-path.ts';

const skip = process.platform !== 'linux' && 'needs /proc';

test('a held path follows a rename, and is shown by the present name of its directory', { skip }, (t) => {
  const root = realpathSync(testDirectory(t));
  mkdirSync(`${root}/app`);
  const held = holdDirectory(`${root}/app`);
  assert.ok(held);
  t.after(held.release);
  const data = pinPath(held.path, 'data');
  assert.equal(pinPath(held.path, '../data'), `${root}/data`);

  renameSync(`${root}/app`, `${root}/old app`);
  mkdirSync(data);
  assert.ok(existsSync(`${root}/old app/data`));
  assert.equal(
    withNamedPaths(`mv ${data} '${data} 2'`),
    `mv '${root}/old app'/data '${root}/old app/data 2'`,
  );

  rmdirSync(data);
  rmdirSync(`${root}/old app`);
  assert.equal(namedPath(data), `${root}/old app/data`);
});
