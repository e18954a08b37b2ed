import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { systemClock } from '@quorate/base';
import { testDirectory } from '@quorate/base/testing';
import { LmdbBackend } from './lmdb-backend.ts';

test('a data file whose beginning is damaged is refused with words', async (t) => {
  const directory = testDirectory(t);
  const open = (): LmdbBackend => new LmdbBackend({ clock: systemClock, directory, onError: () => {} });
  await open().close();
  const path = join(directory, 'data.mdb');
  const sound = readFileSync(path);
  const zeros = Buffer.from(sound).fill(0, 0, 4096);
  for (const content of [zeros, sound.subarray(0, 4096), Buffer.from('text')]) {
    writeFileSync(path, content);
    assert.throws(open, /data\.mdb is damaged/);
  }
  writeFileSync(path, sound);
  await open().close();
});
