// What compactions may cost in pages of a real store.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { systemClock } from '@quorate/base';
import { combinations, testDirectory } from '@quorate/base/testing';
import { pageBytes } from '../testing/page-size.ts';
import { LmdbBackend } from './lmdb-backend.ts';
import { storeFilePath } from './store-directory.ts';

function openStore(t: TestContext) {
  const directory = join(testDirectory(t), 'db.lmdb');
  const options = { clock: systemClock, directory, onError: assert.ifError, commitIntervalMs: 3_600_000 };
  const backend = new LmdbBackend(options);
  t.after(() => backend.close());
  let next = 2;
  const append = (pages: number): number => {
    const value = Buffer.from(`<${next}>`.padStart(pages * pageBytes));
    backend.appendRevision(next, 0, false, value, 0, value.length);
    return next++;
  };
  return { backend, append, path: storeFilePath(directory) };
}

for (const { pages, every } of combinations({ pages: [0.8, 3], every: [2, 5] })) {
  test(`a compaction that merges leaves does not rewrite values of ${pages} pages, if they are one survivor in ${every}`, async (t) => {
    const { backend, append, path } = openStore(t);
    const long: number[] = [];
    const removed: number[] = [];
    for (let at = 0; at < 60; at++) {
      if (at % every === 0) long.push(append(pages));
      else append(0.27);
      removed.push(append(0.27), append(0.27));
    }
    await backend.forceCommit();
    for (const main of removed) backend.deleteRevision(main, 0, false);
    await backend.forceCommit();
    const file = readFileSync(path, 'latin1');
    // A value that was moved is also still in its old pages.
    const moved = long.filter((main) => file.split(`<${main}>`).length !== 2);
    assert.deepEqual(moved, []);
  });
}
