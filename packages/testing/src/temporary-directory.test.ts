import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { test } from 'node:test';
import { createDirectory, removeDirectory } from './temporary-directory.ts';

test("a temporary directory does not call the test's mocks", async (t) => {
  const mocks = [
    t.mock.method(process.getBuiltinModule('node:child_process'), 'spawn'),
    t.mock.method(process.getBuiltinModule('node:fs'), 'mkdtempSync'),
  ];
  syncBuiltinESMExports();
  t.after(() => {
    t.mock.restoreAll();
    syncBuiltinESMExports();
  });
  const path = createDirectory();
  await removeDirectory(path);
  assert.deepEqual([existsSync(path), ...mocks.map(({ mock }) => mock.callCount())], [false, 0, 0]);
});
