import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { testDirectory } from '@quorate/base/testing';
import { CommitMemory } from './commit-memory.ts';
import { defaultMapSizeBytes, maxReusedCommitBytes } from './limits.ts';
import { WriterThread } from './writer-thread.ts';

function startWriter(t: TestContext): WriterThread {
  const directory = testDirectory();
  const thread = new WriterThread({ directory, mapSizeBytes: defaultMapSizeBytes }, assert.ifError, Error);
  t.after(() => thread.close().then(() => rmSync(directory, { recursive: true })));
  return thread;
}

function commitOf(bytes: Uint8Array<ArrayBuffer>, appends = new Float64Array(0)) {
  const none = new Float64Array(0);
  return { kind: 'commit', flush: false, bytes, appends, removals: none, changes: none } as const;
}

// A hash takes the same turns as a defragmentation, and waits for no other thread, so the order is fixed.
test('sliced work advances while requests arrive faster than they are handled', async (t) => {
  const thread = startWriter(t);
  const committed: number[] = [];
  const commit = async (revision: number): Promise<void> => {
    await thread.ask(commitOf(new Uint8Array(8), Float64Array.of(revision, 0, 0, 8)));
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
  const thread = startWriter(t);
  const returned = [];
  for (const size of [maxReusedCommitBytes - 1, maxReusedCommitBytes, maxReusedCommitBytes + 1]) {
    const bytes = new Uint8Array(new CommitMemory().take(size));
    const reply = await thread.ask(commitOf(bytes));
    returned.push(reply.memory?.byteLength);
  }
  assert.deepEqual(returned, [maxReusedCommitBytes, maxReusedCommitBytes, undefined]);
});
