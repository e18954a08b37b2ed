// Runs in a process of its own: what goes wrong here ends it.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { systemClock } from '@quorate/base';
import { testDirectory } from '@quorate/base/testing';
import { LmdbBackend } from './lmdb-backend.ts';

const REVISIONS = 20_000;

function open(directory: string): LmdbBackend {
  const onError = (error: Error): never => {
    throw error;
  };
  return new LmdbBackend({ clock: systemClock, directory, onError });
}

/** Half of the revisions go in one commit, as a compaction removes them. */
async function compactAfterDefragment(directory: string, moment: string): Promise<void> {
  let backend = open(directory);
  const value = Buffer.alloc(300, 'v');
  for (let main = 0; main < REVISIONS; main++) {
    backend.appendRevision(main, 0, false, value, 0, value.length);
  }
  await backend.forceCommit();
  const defragmented = backend.defragment();
  if (moment !== 'meanwhile') await defragmented;
  if (moment === 'after a restart') {
    await backend.close();
    backend = open(directory);
  }
  for (let main = 0; main < REVISIONS / 2; main++) backend.deleteRevision(main, 0, false);
  await backend.forceCommit();
  await defragmented;
  const [first] = backend.readRevisions(0, 0, REVISIONS, 1, 1);
  assert.equal(first?.main, REVISIONS / 2);
  await backend.close();
}

const [, , directory, moment] = process.argv;
if (directory !== undefined && moment !== undefined) {
  await compactAfterDefragment(directory, moment);
} else {
  for (const when of ['meanwhile', 'afterwards', 'after a restart']) {
    test(`a commit may free many pages of a store that is defragmented: ${when}`, async (t) => {
      const root = testDirectory(t);
      const args = [fileURLToPath(import.meta.url), join(root, 'db.lmdb'), when];
      await promisify(execFile)(process.execPath, args);
    });
  }
}
