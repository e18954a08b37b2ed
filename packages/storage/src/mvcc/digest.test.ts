import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@quorate/base';
import { recordDigest } from './record-digest.ts';
import { bytes, ManualClock, memoryBackend, noEnd, openTestStore } from './testing/fixtures.ts';

test('the digest follows the live keys, and is the same after a restart or a compaction', async () => {
  const clock = new ManualClock();
  const backend = memoryBackend(clock);
  const store = await openTestStore(clock, backend);
  const random = seededRandom(1);
  for (let round = 0; round < 200; round++) {
    const before = store.digest;
    const key = bytes(`key${random.nextUint32() % 20}`);
    const write = store.beginWrite();
    if (round % 3 === 2 && store.has(key)) write.deleteRange(key, noEnd, false);
    else write.put(key, Buffer.alloc(random.nextUint32() % 3000, round), 0n, false);
    write.end();
    const { digest } = store;
    assert.notEqual(digest, before);
    if (round % 50 === 25) await clock.until(store.compact(store.revision - 3));
    assert.equal(store.digest, digest);
  }
  await clock.until(backend.forceCommit());
  assert.equal((await openTestStore(clock, backend.crash())).digest, store.digest);
});

test("a record's digest depends on every bit, and not on where the record lies", () => {
  for (const length of [1, 8, 45, 300]) {
    const record = Buffer.alloc(length, 'abc');
    const digest = recordDigest(record, 0, length);
    assert.equal(recordDigest(Buffer.concat([bytes('xyz'), record, bytes('x')]), 3, 3 + length), digest);
    for (let bit = 0; bit < 8 * length; bit++) {
      const changed = Buffer.from(record);
      changed[bit >> 3] = record[bit >> 3]! ^ (1 << (bit & 7));
      assert.notEqual(recordDigest(changed, 0, length), digest);
    }
  }
});

test("a record's digest never changes, because members of different releases compare it", () => {
  const record = Buffer.alloc(3000, 'abcde');
  assert.deepEqual(
    [0, 7, 8, 45, 2047, 2048].map((length) => recordDigest(record, 3, 3 + length)),
    [0, 1631493757, -1566604185, 2017897016, 336141735, -2120925960],
  );
});
