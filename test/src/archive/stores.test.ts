import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, utimesSync, writeFileSync } from 'node:fs';
import files from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { archiveHoldsData, MemoryStore, openObjectStore } from '@quorate/server/internal';
import { inspectBeforeFounding } from '../../../packages/server/dist/maintenance/archive/holds-data.js';
import { checkStore } from './store-suite.ts';
import { scratch } from './tools.ts';

test('the memory store complies', () => checkStore(new MemoryStore(), 50));

test('the directory store complies', async (t) => {
  const url = pathToFileURL(join(scratch(t), 'not yet', 'there')).href;
  await checkStore(openObjectStore(url), 50);
  assert.equal(await archiveHoldsData(url), false);
});

test('an archive that cannot be listed does not pass for an empty one', async (t) => {
  const file = join(scratch(t), 'file');
  writeFileSync(file, '');
  await assert.rejects(archiveHoldsData(pathToFileURL(file).href), { code: 'UNAVAILABLE' });
});

test('a directory holds data once it has a whole base, and only old temporary files are removed from it', async (t) => {
  const root = join(scratch(t), 'archive');
  const url = pathToFileURL(root).href;
  const stem = `000001-00000000-7-a/base-${'1'.padStart(16, '0')}-r1-2030-01-01T000000.000Z-1-00000000`;
  assert.equal(await inspectBeforeFounding(url, t.signal), false);
  const uploads = join(root, '.uploads');
  mkdirSync(uploads);
  writeFileSync(join(root, 'notes'), '');
  for (const name of ['old', 'recent']) writeFileSync(join(uploads, name), '');
  utimesSync(join(uploads, 'old'), 0, 0);
  for (const kind of ['part', 'manifest']) {
    await openObjectStore(url).put(`${stem}.${kind}-000001`, Buffer.alloc(1));
    assert.equal(await inspectBeforeFounding(url, t.signal), kind === 'manifest');
  }
  await assert.rejects(openObjectStore(url).put(`${stem}.part-000001/below`, Buffer.alloc(1)), {
    code: 'UNAVAILABLE',
  });
  await assert.rejects(
    openObjectStore(url).put('a/huge', { length: 2 ** 53 } as Uint8Array),
    /would be left free/,
  );
  assert.deepEqual(readdirSync(uploads), ['recent']);
});

test('an empty directory that cannot be written may be a mount point, and does not permit a new cluster', async (t) => {
  // File modes do not restrict root.
  const access = t.mock.method(files, 'access', () => Promise.reject({ code: 'EROFS' }));
  syncBuiltinESMExports();
  t.after(() => {
    access.mock.restore();
    syncBuiltinESMExports();
  });
  await assert.rejects(
    inspectBeforeFounding(pathToFileURL(scratch(t)).href, t.signal),
    /EROFS.*Mount its volume/,
  );
});
