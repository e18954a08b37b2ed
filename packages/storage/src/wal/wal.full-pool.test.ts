// An embedded member shares libuv's thread pool with its application.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { FakeClock, fillThreadPool, needsUnix, testDirectory, until } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { Entry } from '@quorate/proto';
import { listSegments } from './names.ts';
import { Wal } from './wal.ts';

const SEGMENT_BYTES = 4096;
const CUTS = 3;

test(
  'the logs of several members continue in new segments, and their disk is measured, while the thread pool is full',
  needsUnix('a named pipe'),
  async (t) => {
    const directory = testDirectory();
    const options = { clock: new FakeClock(), segmentBytes: SEGMENT_BYTES };
    const wals = ['a', 'b', 'c'].map((name) =>
      Wal.create(nodeDisk, join(directory, name), Buffer.from('metadata'), options),
    );
    // Only the sync thread finishes a write within the call, and it takes a moment to start.
    const file = nodeDisk.open(join(directory, 'probe'), 'replace');
    const write = { bytes: Buffer.alloc(1), position: 0, sync: false };
    while (
      await new Promise((resolve) => file.writeWithin(write, 1000, () => resolve(true)) && resolve(false))
    );
    file.close();

    const freePool = fillThreadPool(directory);
    t.after(async () => {
      for (const wal of wals) wal.close();
      rmSync(directory, { recursive: true });
      await freePool();
    });

    for (let index = 1; index <= CUTS; index++) {
      const outcomes: unknown[] = [];
      for (const wal of wals) {
        nodeDisk.spaceAsync(directory, (space) => outcomes.push(space !== undefined));
        wal.save(undefined, [Entry.create({ index, term: 1, data: Buffer.alloc(SEGMENT_BYTES, index) })]);
        wal.syncAsync((error) => outcomes.push(error ?? true));
      }
      await until(() => outcomes.length === 2 * wals.length);
      assert.deepEqual(new Set(outcomes), new Set([true]));
    }
    for (const wal of wals) {
      assert.equal(listSegments(nodeDisk, wal.directory).length, CUTS + 1);
      assert.equal(Wal.read(nodeDisk, wal.directory, { index: 0, term: 0 }).entries.length, CUTS);
    }
  },
);
