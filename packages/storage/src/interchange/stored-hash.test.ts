import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { seededRandom } from '@quorate/base';
import { testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { encodeRevisionKey } from '../backend/revision-key.ts';
import { type BucketName, bucketNames } from '../backend/types.ts';
import { etcdSnapshotStatus, readEtcdSnapshot, writeEtcdSnapshot } from '../bbolt/index.ts';
import { encodeKeyValue } from '../mvcc/key-value.ts';
import { bytes } from '../mvcc/testing/fixtures.ts';
import { smallStore } from '../mvcc/testing/small-store.ts';
import { hashStored, StoredKeys } from './index.ts';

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
    for (let asked = 0; asked <= store.revision + 1; asked++) {
      const expected = clock.until(store.hashByRevision(asked));
      assert.deepEqual(
        await Promise.try(hashStored, file.runs, asked).catch((error) => error.kind),
        await expected.catch((error) => error.kind),
        `seed ${seed}, revision ${asked}`,
      );
    }
    const live = new StoredKeys();
    for (const _ of etcdSnapshotStatus(file, (run) => live.add(run)));
    assert.equal(live.countLive(), store.keyCount);
    file.close();
    if (compaction) await clock.until(compaction);
    store.close();
  }
});

const runOf = ([key, value]: [Uint8Array, Uint8Array]) => ({
  count: 1,
  sizes: Uint32Array.of(key.length, value.length),
  bytes: Buffer.concat([key, value]),
});

/** Hashes a store that has these records. */
function hashOf(buckets: Partial<Record<BucketName, [Uint8Array, Uint8Array][]>>): number {
  return hashStored((name) => buckets[name]?.map(runOf) ?? [], 0).hash;
}

test('a damaged compaction mark is reported as damage', () => {
  for (const name of ['finishedCompactRev', 'scheduledCompactRev'])
    for (const mark of [Buffer.alloc(17), encodeRevisionKey(2, 0, false).subarray(1)])
      assert.throws(() => hashOf({ meta: [[bytes(name), mark]] }), { name: 'BboltError', code: 'CORRUPT' });
});

test('a key that is created twice is one key, as it is in a member', () => {
  const created = (main: number): [Uint8Array, Uint8Array] => [
    encodeRevisionKey(main, 0, false),
    encodeKeyValue(bytes('key'), main, main, 1, bytes('value'), 0n),
  ];
  const meta: [Uint8Array, Uint8Array][] = [[bytes('finishedCompactRev'), encodeRevisionKey(2, 0, false)]];
  assert.equal(hashOf({ meta, key: [created(2), created(3)] }), hashOf({ meta, key: [created(3)] }));
});

test('the record that a revision bump leaves is not a key', () => {
  const keys = new StoredKeys();
  keys.add(runOf([encodeRevisionKey(1000, 0, false), new Uint8Array()]));
  assert.equal(keys.countLive(), 0);
});
