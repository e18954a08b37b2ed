// The writer's long work, done in this thread: how much of it lies between two looks at its messages.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { testDirectory } from '@quorate/base/testing';
import {
  defaultMapSizeBytes,
  defragmentSliceBytes,
  hashSliceBytes,
  maxPacedHashCommitBytes,
  pacedHashSliceBytes,
} from './limits.ts';
import { LmdbEnvironment } from './lmdb-environment.ts';
import type { CommitRequest, WriterReply, WriterRequest } from './lmdb-protocol.ts';
import { LmdbWriter } from './lmdb-writer.ts';
import { PieceJoiner } from './value-pieces.ts';

const MIB = 2 ** 20;

/** The values that the calls of `PieceJoiner.add` have completed. */
const valuesIn = ({ calls }: { calls: { result: unknown }[] }): number =>
  calls.filter(({ result }) => result).length;

function commitOf(id: number, mains: readonly number[], size: number): CommitRequest {
  const bytes = Buffer.alloc(mains.length * size, id);
  const appends = Float64Array.from(mains.flatMap((main, at) => [main, 0, at * size, size]));
  const none = new Float64Array(0);
  return { kind: 'commit', id, flush: false, bytes, appends, removals: none, changes: none };
}

function startWriter(directory: string): (request: WriterRequest) => Promise<number> {
  const waiting = new Map<number, (reply: WriterReply) => void>();
  const writer = new LmdbWriter({ directory, mapSizeBytes: defaultMapSizeBytes }, (reply) =>
    waiting.get(reply.id)?.(reply),
  );
  return async (request) => {
    const reply = await new Promise<WriterReply>((resolve) => {
      waiting.set(request.id, resolve);
      writer.handle(request);
    });
    assert.ok(reply.kind === 'done', JSON.stringify(reply));
    return reply.hash;
  };
}

for (const [event, request] of [
  ['too much has been committed meanwhile', commitOf(3, [8], maxPacedHashCommitBytes)],
  ['it is expedited', { kind: 'expediteHashes', id: 3 }],
] as const)
  test(`a hash in the background has short slices, until ${event}`, async (t) => {
    const ask = startWriter(testDirectory(t));
    const pieces = t.mock.method(PieceJoiner.prototype, 'add').mock;
    t.mock.method(performance, 'now', () => 0);
    try {
      await ask(commitOf(1, [2, 3, 4, 5, 6, 7], pacedHashSliceBytes));
      const query = { revision: 7, compactRevision: 0, skip: new Float64Array(0) };
      const hash = ask({ kind: 'hashRevisions', id: 2, query: { ...query, inBackground: true } });
      const nextSlice = async (): Promise<number> => {
        pieces.resetCalls();
        while (pieces.callCount() === 0) await nextTurn();
        return valuesIn(pieces);
      };
      assert.deepEqual([await nextSlice(), await nextSlice()], [1, 1]);
      await ask(request);
      assert.equal(await nextSlice(), hashSliceBytes / pacedHashSliceBytes);
      assert.equal(await hash, await ask({ kind: 'hashRevisions', id: 4, query }));
    } finally {
      await ask({ kind: 'close', id: 5 });
    }
  });

test('large records are hashed and carried over a few at a time', async (t) => {
  const directory = testDirectory();
  const ask = startWriter(directory);
  const reads = t.mock.method(LmdbEnvironment.prototype, 'read').mock;
  const pieces = t.mock.method(PieceJoiner.prototype, 'add').mock;
  const hashInSlices = async (request: WriterRequest): Promise<number> => {
    let isDone = false;
    const hash = ask(request).finally(() => {
      isDone = true;
    });
    const records: number[] = [];
    while (!isDone) {
      await nextTurn();
      if (pieces.callCount() > 0) records.push(valuesIn(pieces));
      pieces.resetCalls();
    }
    assert.deepEqual(records, [1, 1, 1, 1]);
    return hash;
  };
  const mostRead = (): number =>
    Math.max(
      ...reads.calls.map(({ result = [] }) => result.reduce((sum, { value }) => sum + value.length, 0)),
    );
  try {
    await ask(commitOf(1, [2, 3, 4, 5], hashSliceBytes));
    const query = { revision: 9, compactRevision: 0, skip: new Float64Array(0) };
    const hash = await hashInSlices({ kind: 'hashRevisions', id: 2, query });
    await hashInSlices({ kind: 'hashAll', id: 3 });

    // What comes while the copy is made is carried over afterwards.
    const copied = ask({ kind: 'defragment', id: 4, directory: join(directory, 'copy') });
    await ask(commitOf(5, [6, 7, 8, 9, 10, 11, 12, 13, 14, 15], MIB));
    await copied;
    const hashAll = await ask({ kind: 'hashAll', id: 6 });
    await ask({ kind: 'finishDefragment', id: 7 });
    assert.ok(mostRead() <= defragmentSliceBytes, `${mostRead()}`);
    await ask({ kind: 'adopt', id: 8 });
    assert.equal(await ask({ kind: 'hashAll', id: 9 }), hashAll);
    assert.equal(await ask({ kind: 'hashRevisions', id: 10, query: { ...query, revision: 5 } }), hash);
  } finally {
    await ask({ kind: 'close', id: 11 });
    rmSync(directory, { recursive: true, force: true });
  }
});
