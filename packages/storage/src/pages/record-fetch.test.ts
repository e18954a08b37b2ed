import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { systemClock } from '@quorate/base';
import { fillThreadPool, needsUnix, testDirectory, until } from '@quorate/base/testing';
import { isInPageCache } from '@quorate/host';
import { FetchThread } from '../backend/fetch-thread.ts';
import { type FetchRequest, LmdbBackend, storeFilePath } from '../backend/index.ts';
import { databaseName } from '../backend/store-format.ts';

const isLong = (main: number): boolean => main % 500 === 0;

async function setUp(t: TestContext) {
  const directory = join(testDirectory(t), 'db.lmdb');
  const backend = new LmdbBackend({ clock: systemClock, directory, onError: assert.ifError });
  for (let main = 1; main <= 2000; main++) {
    for (const sub of [0, 1]) {
      const value = Buffer.from(`<${main}.${sub}>`.padStart(isLong(main) ? 200_000 : 1000));
      backend.appendRevision(main, sub, main % 7 === 0, value, 0, value.length);
    }
  }
  await backend.close();
  const thread = new FetchThread();
  t.after(() => thread.close());
  const path = storeFilePath(directory);
  const from = { generation: 0, database: databaseName('key', 2), readsAround: false };
  const fetch = (request: FetchRequest, file = path): Promise<boolean> =>
    new Promise((done) => thread.fetch({ ...from, path: file }, request, done));
  await fetch({ revisions: [] });
  await until(() => thread.isLoaded);
  return { thread, path, fetch };
}

test('a fetch brings the pages of its records into the page cache', {
  skip: process.platform !== 'linux' && 'it needs Linux',
}, async (t) => {
  const { path, fetch } = await setUp(t);
  const bytes = readFileSync(path);
  const file = openSync(path, 'r');
  t.after(() => closeSync(file));
  const isCached = (revision: string) => isInPageCache(file, bytes.indexOf(`<${revision}>`));
  spawnSync('dd', [`if=${path}`, 'iflag=nocache', 'count=0']);
  // A probe starts a read, which a fast disk may finish at once.
  const isEvicted = (): boolean =>
    Array.from({ length: 20 }, (_, at) => isCached(`${1700 + 10 * at}.0`)).includes(false);
  if (!isEvicted()) return t.skip('this file system cannot evict pages, or report them');

  const singles = ['1.0', '210.0', '301.1', '402.0', '500.1', '1500.0', '2000.1'];
  const request = { revisions: singles.flatMap((revision) => revision.split('.').map(Number)) };
  await Promise.all([
    fetch(request),
    fetch({ revisions: [900, 1], run: { maxRecords: 600, maxBytes: 2 ** 30 } }),
  ]);
  const wanted = [...singles, '900.1', '1000.0', '1100.0', '1200.0'];
  assert.deepEqual(
    wanted.filter((revision) => !isCached(revision)),
    [],
  );
  assert.equal(await fetch(request), false, 'nothing is missing any more');
});

test('a fetch ends even if its record or file is missing, the file is no store, or the thread is closed', async (t) => {
  const { thread, path, fetch } = await setUp(t);
  const request = { revisions: [5000, 0] };
  for (const file of [path, `${path}.gone`, join(path, '..', 'lock.mdb')])
    assert.equal(await fetch(request, file), false);
  const [during, , after] = await Promise.all([fetch(request), thread.close(), fetch(request)]);
  assert.deepEqual([during, after], [false, false]);
});

test(
  'neither a fetch nor a close waits for a thread that cannot load',
  needsUnix('a named pipe'),
  async (t) => {
    t.after(fillThreadPool(testDirectory(t)));
    const thread = new FetchThread();
    const from = { path: '', generation: 0, database: databaseName('key', 2), readsAround: false };
    const online = once(process, 'worker').then(([worker]) => once(worker, 'online'));
    const events: string[] = [];
    thread.fetch(from, { revisions: [1, 0] }, () => events.push('fetched'));
    await until(() => events.includes('fetched'));
    await online;
    void thread.close().then(() => events.push('closed'));
    await until(() => events.includes('closed'));
  },
);
