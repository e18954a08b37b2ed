import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { archiveHoldsData, MemoryStore, openObjectStore } from '@quorate/server/internal';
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
