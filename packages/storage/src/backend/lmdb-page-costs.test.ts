// What readers and compactions may cost in pages of a real store.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { systemClock, withProbes } from '@quorate/base';
import { combinations, testDirectory } from '@quorate/base/testing';
import { pageBytes } from '../testing/page-size.ts';
import { LmdbBackend } from './lmdb-backend.ts';
import { storeFilePath } from './store-directory.ts';

function openStore(t: TestContext) {
  const directory = join(testDirectory(t), 'db.lmdb');
  const options = { clock: systemClock, directory, onError: assert.ifError, commitIntervalMs: 3_600_000 };
  const limits = { hashSliceBytes: 1, pacedHashSliceBytes: 1 };
  const backend = withProbes({ limits, marks: new Set() }, () => new LmdbBackend(options));
  t.after(() => backend.close());
  let next = 2;
  const append = (pages: number): number => {
    const value = Buffer.from(`<${next}>`.padEnd(pages * pageBytes));
    backend.appendRevision(next, 0, false, value, 0, value.length);
    return next++;
  };
  return { backend, append, path: storeFilePath(directory) };
}

const ALL_REVISIONS = { revision: 2 ** 40, compactRevision: 0, skip: new Float64Array() };

const PASSES: Record<string, (backend: LmdbBackend) => Promise<unknown>> = {
  'a hash of the revisions': (backend) => backend.hashRevisions(ALL_REVISIONS),
  'a hash in the background': (backend) => backend.hashRevisions({ ...ALL_REVISIONS, inBackground: true }),
  'a hash of all buckets': (backend) => backend.hashAll(),
  'a measurement of the slack': (backend) => backend.slackBytes(),
};

for (const [name, pass] of Object.entries(PASSES)) {
  test(`the pages that ${name} keeps are not stranded`, async (t) => {
    const { backend, append } = openStore(t);
    for (let at = 0; at < 100; at++) append(9);
    // All requests are queued while the writer is busy, so that the pass cannot finish between them.
    const work = [backend.forceCommit(), pass(backend)];
    for (let round = 0; round < 30; round++) {
      const main = append(15);
      work.push(backend.forceCommit());
      backend.deleteRevision(main, 0, false);
    }
    await Promise.all(work);
    assert.ok(backend.strandedBytes < 20 * pageBytes, `${backend.strandedBytes}`);
  });
}

for (const { pages, every } of combinations({ pages: [0.6, 3], every: [2, 5] })) {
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
