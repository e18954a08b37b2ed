// Drives the writer without its thread, so that a seed always takes the same path through lmdb's allocator.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { seededRandom } from '@quorate/base';
import { testDirectory } from '@quorate/base/testing';
import { pageCensus } from '../testing/page-census.ts';
import { defaultMapSizeBytes } from './limits.ts';
import { LmdbEnvironment } from './lmdb-environment.ts';
import type { LmdbTransaction } from './lmdb-module.ts';
import { LmdbWriter } from './lmdb-writer.ts';
import { storeFilePath } from './store-directory.ts';

/** With this seed and format 2, a commit uses up a free list that an earlier one has loaded. lmdb then lists one page only in memory. */
const SEED = 218;

for (const format of [2, 3] as const) {
  test(`every commit lists all its free pages in the file, in format ${format}`, async (t) => {
    const directory = join(testDirectory(t), 'db.lmdb');
    await new LmdbEnvironment(directory, defaultMapSizeBytes, { format }).close();
    let closed = (): void => {};
    const writer = new LmdbWriter({ directory, mapSizeBytes: defaultMapSizeBytes }, (reply) => {
      assert.equal(reply.kind, 'done');
      closed();
    });
    const reader = new LmdbEnvironment(directory, defaultMapSizeBytes);
    const random = seededRandom(SEED);
    const bytes = Buffer.alloc(200_000, 1);
    let live: number[] = [];
    let next = 1;
    let pin: LmdbTransaction | undefined;
    const commit = (sizes: readonly number[], removed: readonly number[] = []): void => {
      live.push(...sizes.map((_, at) => next + at));
      const appends = Float64Array.from(sizes.flatMap((size) => [next++, 0, 0, size]));
      const removals = Float64Array.from(removed.flatMap((main) => [main, 0]));
      writer.handle({
        kind: 'commit',
        id: 1,
        flush: false,
        bytes,
        appends,
        removals,
        changes: new Float64Array(),
      });
      // The writer's own read transaction would otherwise last until the next turn.
      (writer as unknown as { environment: LmdbEnvironment }).environment.refresh();
      assert.deepEqual(pageCensus(storeFilePath(directory)), { lost: 0, listedAgain: 0 });
    };
    const togglePin = (): void => {
      pin?.done();
      pin = pin === undefined ? reader.root.useReadTransaction() : undefined;
      reader.refresh();
    };
    try {
      reader.refresh();
      commit(Array(600 + random.nextBelow(2000)).fill(2500));
      for (let step = 0; step < 90; step++) {
        const kind = random.nextBelow(20);
        if (kind < 3) togglePin();
        else if (kind < 6) commit([]);
        else if (kind < 7) {
          const removed = new Set(live.filter(() => random.nextBelow(3) === 0));
          live = live.filter((main) => !removed.has(main));
          commit([], [...removed]);
        } else if (kind < 8) commit(Array(random.nextBelow(600)).fill(2500));
        else commit([random.nextBelow(2) ? 100 : 4096 * random.nextBelow(random.nextBelow(2) ? 6 : 40)]);
      }
    } finally {
      pin?.done();
      await reader.close();
      await new Promise<void>((resolve) => {
        closed = resolve;
        writer.handle({ kind: 'close', id: 2 });
      });
    }
  });
}
