import assert from 'node:assert/strict';
import { mkdirSync, truncateSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import type { Disk } from '@quorate/base';
import { FatalError } from '@quorate/base';
import { testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { StoreDamageError, storeFilePath, WalError } from '@quorate/storage';
import { dataPaths } from '../datadir/data-dir.ts';
import { CORRUPT_SUFFIX } from '../peer/snapshot-files/install.ts';
import { WrongHistoryError, type WrongHistoryReason } from '../state/membership/wrong-history.ts';
import { asUnusable, checkRoomBeside, resyncShortage } from './local-data.ts';
import { testProcess } from './testing/fixtures.ts';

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

test('only damage and a newer history make data unusable; a failing disk, a fork or a refusal never does', () => {
  const troubles = {
    'lost-data': 'damaged log',
    sibling: 'sibling',
    superseded: 'superseded',
    outvoted: 'superseded',
    forked: undefined,
    refused: undefined,
    refounded: undefined,
    duplicate: undefined,
  };
  for (const [reason, trouble] of Object.entries(troubles))
    assert.equal(asUnusable(new WrongHistoryError(reason as WrongHistoryReason, ''))?.trouble, trouble);
  for (const code of ['DISK', 'POISONED', 'EXISTS', 'CORRUPT'] as const) {
    const cause = new WalError(code, '');
    for (const error of [cause, new FatalError('', { cause })])
      assert.equal(asUnusable(error)?.trouble, code === 'CORRUPT' ? 'damaged log' : undefined);
    assert.equal(asUnusable(new Error('', { cause })), undefined);
  }
  assert.equal(asUnusable(new StoreDamageError('path', 'detail'))?.trouble, 'damaged store');
});

test('recent entries need room only on the same disk, and a resync names what earlier ones have left', (t) => {
  for (const hasSeparateWal of [false, true]) {
    const { disk, paths } = testProcess(t, { hasSeparateWal });
    for (const [directory, bytes] of [
      [paths.backendDir, 100],
      [paths.walDir, 30],
    ] as const) {
      mkdirSync(directory, { recursive: true });
      writeFileSync(storeFilePath(directory), Buffer.alloc(bytes));
    }
    let freeBytes = 8 * 2 ** 20 + (hasSeparateWal ? 100 : 130);
    disk.space = () => ({ freeBytes, totalBytes: 0 });
    checkRoomBeside(disk, paths);
    assert.equal(resyncShortage(disk, paths, paths.backendDir), undefined);
    freeBytes--;
    assert.throws(() => checkRoomBeside(disk, paths), /no room/);
    freeBytes = 0;
    assert.match(String(resyncShortage(disk, paths, paths.backendDir)), /the disk, and restart/);
    mkdirSync(paths.backendDir + CORRUPT_SUFFIX);
    assert.ok(
      resyncShortage(disk, paths, paths.backendDir)?.includes(
        `or move ${paths.backendDir}${CORRUPT_SUFFIX} to`,
      ),
    );
  }
});
