import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { seededRandom, withProbes } from '@quorate/base';
import { testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { bucketNames } from '../backend/types.ts';
import { etcdSnapshotStatus, readEtcdSnapshot, writeEtcdSnapshot } from '../bbolt/index.ts';
import { bytes } from '../mvcc/testing/fixtures.ts';
import { smallStore } from '../mvcc/testing/small-store.ts';
import { hashStored, LiveKeys } from './index.ts';

test("a file's hash at each revision, and its number of keys, are those of the store that it came from", async (t) => {
  const path = join(testDirectory(t), 'snapshot');
  for (let seed = 0; seed < 40; seed++) {
    const random = seededRandom(seed);
    const { store, backend, clock, put } = await smallStore();
    const key = () => `key ${random.nextBelow(1 + (seed % 9))}`;
    for (let step = 0; step < seed; step++) {
      if (random.nextBelow(3) > 0) put(new Set([key(), key()]), random.nextBelow(3000));
      else {
        const write = store.beginWrite();
        write.deleteRange(bytes(random.nextBelow(2) ? key() : 'key'), bytes('kez'), false);
        write.end();
      }
    }
    // Every other compaction has only been scheduled when the file is written.
    const compaction = seed % 3 > 0 && store.compact(1 + random.nextBelow(store.revision));
    if (compaction && seed % 2 === 0) await clock.until(compaction);
    const saved = new Map(bucketNames.map((name) => [name, backend.range(name, bytes(''), undefined, 0)]));
    const plan = writeEtcdSnapshot(
      (name) => saved.get(name)?.map(({ key, value }) => [key, value] as const) ?? [],
    );
    writeFileSync(path, Buffer.concat([...plan.chunks()]));
    const file = readEtcdSnapshot(nodeDisk, path);
    const probes = { limits: { indexPortionRecords: 1 + seed }, marks: new Set<string>() };
    const hash = (asked: number) => withProbes(probes, () => hashStored(file.runs, asked));
    for (let asked = 0; asked <= store.revision + 1; asked++) {
      const expected = clock.until(store.hashByRevision(asked));
      assert.deepEqual(
        await Promise.try(hash, asked).catch((error) => error.kind),
        await expected.catch((error) => error.kind),
        `seed ${seed}, revision ${asked}`,
      );
    }
    const live = new LiveKeys();
    for (const _ of etcdSnapshotStatus(file, (run) => live.add(run)));
    assert.equal(live.count, store.keyCount);
    file.close();
    if (compaction) await clock.until(compaction);
    store.close();
  }
});
