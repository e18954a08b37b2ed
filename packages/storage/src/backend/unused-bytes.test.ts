// What a copy of a store takes along besides its records.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { systemClock } from '@quorate/base';
import { testDirectory } from '@quorate/base/testing';
import { KeyValue } from '@quorate/proto';
import { StoreView } from '../interchange/store-view.ts';
import { LmdbBackend } from './lmdb-backend.ts';
import { storeFilePath } from './store-directory.ts';

const open = (directory: string) =>
  new LmdbBackend({ directory, clock: systemClock, onError: assert.ifError });
const leftovers = (bytes: Buffer): string[] => ['REMOVED', 'MEMORY'].filter((text) => bytes.includes(text));

/** A store with removed records, and with memory in its unused bytes, as Quorate 0.6 left it. */
async function dirtyStore(t: TestContext): Promise<{ directory: string; hash: number }> {
  const directory = join(testDirectory(t), 'db.lmdb');
  const backend = open(directory);
  for (let main = 2; main < 300; main++) {
    const value = Buffer.alloc(
      [31, 700, 3000, 20_001][main % 4] as number,
      main % 29 === 0 ? 'REMOVED' : 'kept',
    );
    const record = KeyValue.encode(KeyValue.create({ key: Buffer.from('key'), value, modRevision: main }));
    backend.appendRevision(main, 0, false, record, 0, record.length);
  }
  await backend.forceCommit();
  for (let main = 29; main < 300; main += 29) backend.deleteRevision(main, 0, false);
  const hash = await backend.hashAll();
  await backend.close();
  const text = readFileSync(storeFilePath(directory), 'latin1');
  const dirty = text.replace(/\0{200}/g, `${'\0'.repeat(97)}MEMORY${'\0'.repeat(97)}`);
  writeFileSync(storeFilePath(directory), dirty, 'latin1');
  assert.equal(leftovers(readFileSync(storeFilePath(directory))).length, 2);
  return { directory, hash };
}

for (const mergesPages of [false, true]) {
  test(`a defragmentation by ${mergesPages ? 'records' : 'pages'} keeps nothing but the records`, async (t) => {
    const { directory, hash } = await dirtyStore(t);
    const backend = open(directory);
    await backend.defragment({ mergesPages });
    const after = await backend.hashAll();
    await backend.close();
    assert.deepEqual([after, leftovers(readFileSync(storeFilePath(directory)))], [hash, []]);
  });
}

test('the pages for a peer hold nothing but the records', async (t) => {
  const view = new StoreView((await dirtyStore(t)).directory);
  view.pin();
  const packer = view.pages();
  const pieces: Buffer[] = [];
  for (let piece = packer.next(); piece !== undefined; piece = packer.next()) pieces.push(piece);
  await view.close();
  assert.deepEqual(leftovers(Buffer.concat(pieces)), []);
});
