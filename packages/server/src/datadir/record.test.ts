// packages/simulator/src/sim-disk-record.test.ts covers the migration, power cuts and every order of the operations.
import assert from 'node:assert/strict';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { DiskError } from '@quorate/base';
import { testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { recordPath } from '@quorate/storage';
import { AnchoredDisk } from './anchored-disk.ts';
import { dataPaths, makeDataDirs } from './data-dir.ts';
import {
  migrateRecord,
  readRecord,
  recordSettled,
  updateRecord,
  updateRecordInBackground,
} from './record.ts';

test('a rename in another thread never undoes a synchronous change, also through another wrapper of the disk', async (t) => {
  const paths = dataPaths(testDirectory(t), undefined);
  makeDataDirs(nodeDisk, paths);
  migrateRecord(nodeDisk, paths);
  const anchored = new AnchoredDisk(paths);
  const { renameAsync } = nodeDisk;
  for (let round = 0; round < 20; round++) {
    const overtake = (): void => updateRecord(nodeDisk, paths, { catchUp: round });
    const racing: typeof renameAsync = (...args) => {
      if (round % 2 === 0) overtake();
      renameAsync.apply(nodeDisk, args);
      if (round % 2 === 1) overtake();
    };
    t.mock.method(nodeDisk, 'renameAsync', racing, { times: 1 });
    await updateRecordInBackground(anchored, paths, { goDisputes: [BigInt(round)] });
    assert.deepEqual(readRecord(nodeDisk, paths), { catchUp: round, goDisputes: [BigInt(round)] });
  }
});

test('a migration that a full disk has postponed is made by the next change that fits', async (t) => {
  const place = { memberDir: testDirectory(t) };
  writeFileSync(`${place.memberDir}/catch-up`, '12\n');
  const { open } = nodeDisk;
  const { mock } = t.mock.method(nodeDisk, 'open', (...[path, mode]: Parameters<typeof open>) => {
    if (mode !== 'read') throw new DiskError('ENOSPC', 'open', path);
    return open.call(nodeDisk, path, mode);
  });
  migrateRecord(nodeDisk, place);
  await assert.rejects(updateRecordInBackground(nodeDisk, place, { goDisputes: [1n] }), { code: 'ENOSPC' });
  mock.restore();
  await updateRecordInBackground(nodeDisk, place, { goDisputes: [2n] });
  assert.deepEqual(readRecord(nodeDisk, place), { catchUp: 12, goDisputes: [2n] });
  assert.equal(existsSync(`${place.memberDir}/catch-up`), false);
});

test('a background write does not take a missing record for an empty one', async (t) => {
  const place = { memberDir: testDirectory(t) };
  migrateRecord(nodeDisk, place);
  const written = updateRecordInBackground(nodeDisk, place, { catchUp: 1 });
  rmSync(recordPath(place.memberDir));
  await assert.rejects(written, { code: 'ENOENT' });
  await recordSettled(nodeDisk, place);
  assert.equal(existsSync(recordPath(place.memberDir)), false);
});
