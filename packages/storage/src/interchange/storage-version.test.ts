import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { readEtcdSnapshot, writeEtcdSnapshot } from '../bbolt/index.ts';
import { loadStoreFile } from './load-file.ts';
import { storageVersionKey, withStorageVersion } from './storage-version.ts';
import { StoreBuilder } from './store-builder.ts';

const marked = (version: string) => [[storageVersionKey, Buffer.from(version)] as const];

test('the storage version of a file follows the cluster version from 3.6 on', () => {
  assert.deepEqual(withStorageVersion(marked('3.6.0'), Buffer.from('3.7.0')), marked('3.7.0'));
  assert.deepEqual(withStorageVersion(marked('3.6.0'), Buffer.from('3.5.0')), []);
});

test('a file with a newer or unreadable storage version is refused by name', async (t) => {
  const root = testDirectory();
  const builder = new StoreBuilder(join(root, 'store'));
  t.after(() => builder.abandon().then(() => rmSync(root, { recursive: true })));
  const load = (version: string): number => {
    const plan = writeEtcdSnapshot((bucket) => (bucket === 'meta' ? marked(version) : []));
    writeFileSync(join(root, 'db'), Buffer.concat([...plan.chunks()]));
    const file = readEtcdSnapshot(nodeDisk, join(root, 'db'));
    try {
      return [...loadStoreFile(file, builder)].length;
    } finally {
      file.close();
    }
  };
  for (const version of ['3.8.0', '3.10.0', '9.9.0', 'next']) {
    assert.throws(() => load(version), new RegExp(`storage version "${version}"`));
  }
  assert.equal(load('3.7.0'), 1);
});
