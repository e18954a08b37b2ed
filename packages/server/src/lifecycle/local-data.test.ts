import assert from 'node:assert/strict';
import { mkdirSync, truncateSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import type { Disk } from '@quorate/base';
import { testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { storeFilePath } from '@quorate/storage';
import { dataPaths } from '../datadir/data-dir.ts';
import { checkRoomBeside } from './local-data.ts';

test('data is set aside only if a new copy fits beside it, and the error names what takes the room', (t) => {
  const paths = dataPaths(testDirectory(t), undefined);
  for (const path of [paths.backendDir, `${paths.memberDir}.set-aside-1`])
    mkdirSync(path, { recursive: true });
  writeFileSync(storeFilePath(paths.backendDir), '');
  truncateSync(storeFilePath(paths.backendDir), 100e6);
  const withFree = (freeBytes: number): Disk =>
    Object.assign(Object.create(nodeDisk), { space: () => ({ freeBytes }) });
  checkRoomBeside(withFree(120e6), paths);
  assert.throws(
    () => checkRoomBeside(withFree(90e6), paths),
    /no room .*member or .*member\.set-aside-1 to another/,
  );
});
