import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { CommitMemory } from './commit-memory.ts';
import { defaultMapSizeBytes, maxReusedCommitBytes } from './limits.ts';
import { WriterThread } from './writer-thread.ts';

// A hash takes the same turns as a defragmentation, and waits for no other thread, so the order is fixed.
test('sliced work advances while requests arrive faster than they are handled', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-worker-'));
  const thread = new WriterThread({ directory, mapSizeBytes: defaultMapSizeBytes }, assert.ifError, Error);
  t.after(() => thread.close().then(() => rmSync(directory, { recursive: true })));
  const none = new Float64Array(0);
  const committed: number[] = [];
  const commit = async (revision: number): Promise<void> => {
    const appends = Float64Array.of(revision, 0, 0, 8);
    await thread.ask({
      kind: 'commit',
      flush: false,
      bytes: new Uint8Array(8),
      appends,
      removals: none,
      changes: none,
    });
    committed.push(revision);
  };
  const revisions = Array.from({ length: 30 }, (_, at) => at + 3);
  const [, commitsBeforeHash] = await Promise.all([
    commit(2),
    thread.ask({ kind: 'hashAll' }).then(() => committed.length),
    ...revisions.map(commit),
  ]);
  assert.deepEqual(committed, [2, ...revisions]);
  assert.ok(commitsBeforeHash < revisions.length, `the hash waited for ${commitsBeforeHash} commits`);
});

test('the writer returns the buffer of a commit unless it is too large to reuse', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-worker-'));
  const thread = new WriterThread({ directory, mapSizeBytes: defaultMapSizeBytes }, assert.ifError, Error);
  t.after(() => thread.close().then(() => rmSync(directory, { recursive: true })));
  const none = new Float64Array(0);
  const returned = [];
  for (const size of [maxReusedCommitBytes - 1, maxReusedCommitBytes, maxReusedCommitBytes + 1]) {
    const bytes = new Uint8Array(new CommitMemory().take(size));
    const reply = await thread.ask({
      kind: 'commit',
      flush: false,
      bytes,
      appends: none,
      removals: none,
      changes: none,
    });
    returned.push(reply.memory?.byteLength);
  }
  assert.deepEqual(returned, [maxReusedCommitBytes, maxReusedCommitBytes, undefined]);
});
