// The writer without its thread, so that requests come exactly when they are to.
import assert from 'node:assert/strict';
import { cpSync, existsSync, renameSync, statSync } from 'node:fs';
import { constants } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { systemClock, withProbes } from '@quorate/base';
import { needsUnix, testDirectory } from '@quorate/base/testing';
import { defaultMapSizeBytes, hashSliceBytes } from './limits.ts';
import { LmdbBackend } from './lmdb-backend.ts';
import { LmdbEnvironment } from './lmdb-environment.ts';
import type { WriterReply } from './lmdb-protocol.ts';
import { LmdbWriter } from './lmdb-writer.ts';
import { encodeRevisionKey, mainOf } from './revision-key.ts';
import { closedText } from './types.ts';
import type { UnnumberedRequest } from './writer-thread.ts';

interface Subject {
  readonly directory: string;
  /** The hash of everything. */
  readonly hash: number;
  ask(request: UnnumberedRequest): Promise<WriterReply>;
}

/** A writer on a store that takes several slices to hash. */
async function createWriter(t: TestContext): Promise<Subject> {
  const root = testDirectory(t);
  const directory = join(root, 'db.lmdb');
  const onError = (error: Error): never => {
    throw error;
  };
  const backend = new LmdbBackend({ clock: systemClock, onError, directory });
  const value = Buffer.alloc(256, 'value');
  for (let main = 2; main < (2.5 * hashSliceBytes) / value.length; main++) {
    backend.appendRevision(main, 0, false, value, 0, value.length);
  }
  const hash = await backend.hashAll();
  await backend.close();
  const waiting = new Map<number, (reply: WriterReply) => void>();
  const writer = new LmdbWriter({ directory, mapSizeBytes: defaultMapSizeBytes }, (reply) =>
    waiting.get(reply.id)?.(reply),
  );
  let id = 0;
  const ask = (request: UnnumberedRequest): Promise<WriterReply> =>
    new Promise((resolve) => {
      id++;
      waiting.set(id, resolve);
      writer.handle({ ...request, id });
    });
  return { directory, hash, ask };
}

function hashOf(reply: WriterReply): number {
  assert.ok(reply.kind === 'done', JSON.stringify(reply));
  return reply.hash;
}

test('a hash goes on where it began when a defragmentation exchanges the files', async (t) => {
  const { directory, hash, ask } = await createWriter(t);
  const copy = `${directory}.defrag`;
  await ask({ kind: 'defragment', directory: copy });
  const before = [ask({ kind: 'hashAll' }), ask({ kind: 'hashAll' })];
  await ask({ kind: 'finishDefragment' });
  renameSync(directory, `${directory}.old`);
  renameSync(copy, directory);
  const amid = ask({ kind: 'hashAll' });
  await ask({ kind: 'adopt' });
  for (const reply of await Promise.all([...before, amid, ask({ kind: 'hashAll' })])) {
    assert.equal(hashOf(reply), hash);
  }
  assert.equal((await ask({ kind: 'close' })).kind, 'done');
});

test('removals in several transactions go lowest first, and continue after a full disk', async (t) => {
  const directory = join(testDirectory(t), 'db.lmdb');
  const environment = new LmdbEnvironment(directory, defaultMapSizeBytes);
  environment.write(0, () => {
    for (const main of [2, 3, 4, 5, 6])
      environment.append('key', encodeRevisionKey(main, 0, false), Buffer.alloc(100_000));
  });
  await environment.close();
  const { write } = LmdbEnvironment.prototype;
  /** The revisions that a crash would leave after each transaction. */
  const states: string[] = [];
  let attempts = 0;
  t.mock.method(
    LmdbEnvironment.prototype,
    'write',
    function (this: LmdbEnvironment, bytes: number, action: () => void) {
      if (++attempts === 3)
        throw Object.assign(new Error('the disk is full'), { code: constants.errno.ENOSPC });
      write.call(this, bytes, action);
      states.push(
        [...this.entries('key', { start: Buffer.alloc(1) })].map(({ key }) => mainOf(key)).join(''),
      );
    },
  );
  const replies: string[] = [];
  const committed = Promise.withResolvers<void>();
  const closed = Promise.withResolvers<void>();
  const writer = new LmdbWriter({ directory, mapSizeBytes: defaultMapSizeBytes }, ({ id, kind }) => {
    if (id === 2) replies.push(kind);
    if (id === 2 && kind !== 'outOfSpace') committed.resolve();
    if (id === 3) closed.resolve();
  });
  const none = new Float64Array();
  const removals = Float64Array.of(4, 0, 2, 0, 5, 0, 3, 0);
  writer.handle({ kind: 'waitForSpace', id: 1, waits: true });
  withProbes({ limits: { maxRemovedBytesPerTransaction: 1 }, marks: new Set() }, () =>
    writer.handle({
      kind: 'commit',
      id: 2,
      flush: true,
      bytes: new Uint8Array(),
      appends: none,
      removals,
      changes: none,
    }),
  );
  assert.deepEqual(states, ['3456', '456']);
  // This ends the wait at the next poll.
  writer.handle({ kind: 'waitForSpace', id: 1, waits: false });
  await committed.promise;
  writer.handle({ kind: 'close', id: 3 });
  await closed.promise;
  assert.deepEqual([replies, states.at(-1)], [['outOfSpace', 'done'], '6']);
});

test('a hash does not hold up the close', async (t) => {
  const { ask } = await createWriter(t);
  const hash = ask({ kind: 'hashAll' });
  assert.equal((await ask({ kind: 'close' })).kind, 'done');
  const reply = await hash;
  assert.ok(reply.kind === 'failed');
  assert.equal(reply.message, closedText);
});

test(
  'a writer that starts late neither creates nor adopts another store',
  needsUnix('renaming open files'),
  async (t) => {
    const directory = join(testDirectory(t), 'db.lmdb');
    await new LmdbBackend({ clock: systemClock, onError: assert.ifError, directory }).close();
    const ownerInode = statSync(join(directory, 'data.mdb'), { bigint: true }).ino;
    const start = () =>
      new LmdbWriter({ directory, mapSizeBytes: defaultMapSizeBytes, ownerInode }, () => {});
    renameSync(directory, `${directory}.moved`);
    assert.throws(start, /deleted or replaced/);
    assert.equal(existsSync(directory), false);
    cpSync(`${directory}.moved`, directory, { recursive: true });
    assert.throws(start, /deleted or replaced/);
  },
);

test(
  'a writer that starts while its file is absent waits for it',
  needsUnix('renaming open files'),
  async (t) => {
    const directory = join(testDirectory(t), 'db.lmdb');
    const backend = new LmdbBackend({ clock: systemClock, onError: assert.ifError, directory });
    renameSync(directory, `${directory}.moved`);
    backend.put('meta', Buffer.from('key'), Buffer.from('value'));
    const committed = backend.forceCommit();
    assert.equal(await backend.isFileLost(), true);
    assert.equal(existsSync(directory), false);
    renameSync(`${directory}.moved`, directory);
    await committed;
    assert.equal(await backend.isFileLost(), false);
    await backend.close();
  },
);

test(
  'a store whose directory is absent is not created again when it is remapped',
  needsUnix('renaming open files'),
  async (t) => {
    const directory = join(testDirectory(t), 'db.lmdb');
    const errors: Error[] = [];
    const backend = new LmdbBackend({
      clock: systemClock,
      onError: (error) => errors.push(error),
      directory,
    });
    await backend.forceCommit();
    renameSync(directory, `${directory}.moved`);
    await assert.rejects(backend.releaseMemory(), { code: 'ENOENT' });
    await assert.rejects(backend.close());
    assert.deepEqual([existsSync(directory), errors.length], [false, 1]);
  },
);

test('neither does the writer create it', needsUnix('renaming open files'), async (t) => {
  const { directory, ask } = await createWriter(t);
  await ask({ kind: 'release' });
  renameSync(directory, `${directory}.moved`);
  assert.deepEqual([(await ask({ kind: 'reopen' })).kind, existsSync(directory)], ['failed', false]);
});
