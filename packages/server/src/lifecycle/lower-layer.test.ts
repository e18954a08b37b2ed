// A data directory in the lower layer of an overlay, where no directory can be renamed.

import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { DiskError } from '@quorate/base';
import { testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { clearDefragmentation, storeFilePath } from '@quorate/storage';
import { silentLogger } from '../contracts/logger.ts';
import { dataPaths, hasData } from '../datadir/data-dir.ts';
import { recoverStore, switchStore } from '../peer/snapshot-files/install.ts';
import { makeStore } from '../peer/snapshot-files/testing/fixtures.ts';
import { setAside, setAsideDirectories } from './local-data.ts';

class Crash extends Error {}

/** Lays out the files, and runs `work` with a crash at each step in turn, and at last without one. */
async function withCrashes(
  t: TestContext,
  files: Record<string, string | Buffer>,
  work: (root: string) => unknown,
  check: (root: string, hasCrashed: boolean) => unknown,
): Promise<void> {
  let lower: string[] = [];
  let stepsLeft = 0;
  for (const name of ['rename', 'makeDirectory', 'removeTree', 'syncDirectory'] as const) {
    const original = nodeDisk[name];
    t.mock.method(nodeDisk, name, (path: string, to: string) => {
      if (stepsLeft-- <= 0) throw new Crash();
      if (name === 'rename' && lower.includes(join(path)) && statSync(path).isDirectory())
        throw new DiskError('EXDEV', name, path);
      if (name !== 'syncDirectory') original(path, to);
    });
  }
  for (let steps = 0, hasCrashed = true; hasCrashed; steps++) {
    const root = testDirectory(t);
    for (const [name, contents] of Object.entries(files)) {
      mkdirSync(dirname(join(root, name)), { recursive: true });
      writeFileSync(join(root, name), contents);
    }
    lower = readdirSync(root, { recursive: true }).map((name) => join(root, String(name)));
    stepsLeft = steps;
    try {
      await work(root);
      hasCrashed = false;
      assert.ok(steps > 2, 'the work was interrupted');
    } catch (error) {
      if (!(error instanceof Crash)) throw error;
    }
    stepsLeft = Number.POSITIVE_INFINITY;
    await check(root, hasCrashed);
  }
  t.mock.restoreAll();
}

test('a start finishes any replacement of a store in a lower layer, wherever it crashes', async (t) => {
  const storeAt = async (index: number): Promise<Buffer> => {
    const directory = join(testDirectory(t), 'store');
    await makeStore(directory, index, 3, 'any');
    return readFileSync(storeFilePath(directory));
  };
  const [old, fresh] = [await storeAt(5), await storeAt(9)];
  const start = (root: string): Promise<void> => {
    clearDefragmentation(join(root, 'db'));
    return recoverStore(join(root, 'db'), { index: 9, term: 1 }, silentLogger);
  };
  for (const files of [
    { 'db/data.mdb': old, 'db.ready/data.mdb': fresh },
    { 'db.replaced/data.mdb': old, 'db.ready/data.mdb': fresh },
    { 'db.replaced/data.mdb': fresh },
    // A defragmentation of 0.7, between its two renames.
    { 'db.old/data.mdb': old, 'db.defrag/data.mdb': fresh },
  ]) {
    await withCrashes(t, files, start, async (root) => {
      await start(root);
      assert.deepEqual(readdirSync(root), ['db']);
      assert.ok(readFileSync(storeFilePath(join(root, 'db'))).equals(fresh));
    });
  }
});

test('a resync in a lower layer keeps both stores, wherever it crashes', (t) =>
  withCrashes(
    t,
    { 'db/data.mdb': 'old', 'db.ready/data.mdb': 'new' },
    (root) => switchStore(join(root, 'db'), { keepOldAs: '.corrupt' }),
    (root, hasCrashed) => {
      const [store, ready, replaced, kept] = ['db', 'db.ready', 'db.replaced', 'db.corrupt']
        .map((name) => storeFilePath(join(root, name)))
        .map((path) => (existsSync(path) ? readFileSync(path, 'utf8') : undefined));
      if (!hasCrashed) assert.deepEqual(readdirSync(root), ['db', 'db.corrupt']);
      assert.deepEqual(ready ? [store, ready] : [kept ?? replaced, store], ['old', 'new']);
    },
  ));

test('data in a lower layer is set aside whole, wherever that crashes', (t) => {
  const segments = ['0', '1'].map((digit) => `wal/${digit.padStart(16, '0')}-${digit.padStart(16, '0')}.wal`);
  const names = [...segments, 'snap/db.lmdb/data.mdb', 'history'];
  return withCrashes(
    t,
    Object.fromEntries(names.map((name) => [`member/${name}`, name])),
    (root) => setAside(nodeDisk, dataPaths(root, undefined), 0),
    (root, hasCrashed) => {
      const paths = dataPaths(root, undefined);
      const remains = names.map((name) => existsSync(join(paths.memberDir, name)));
      assert.deepEqual(remains, [...remains].sort(), 'the files go in this order');
      if (hasCrashed && hasData(nodeDisk, paths)) setAside(nodeDisk, paths, 0);
      assert.ok(!hasData(nodeDisk, paths));
      const [kept = ''] = setAsideDirectories(nodeDisk, paths);
      for (const name of names) assert.equal(readFileSync(join(kept, name), 'utf8'), name);
    },
  );
});
