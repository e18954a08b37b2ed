import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { seededRandom, systemClock } from '@quorate/base';
import { testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { type Entry, EntryType } from '@quorate/proto';
import { WalRemains } from './remains.ts';
import { Wal } from './wal.ts';

function create(t: TestContext, segmentBytes: number): Wal {
  const root = testDirectory(t);
  return Wal.create(nodeDisk, join(root, 'wal'), Buffer.from('metadata'), {
    clock: systemClock,
    segmentBytes,
    unsafeNoSync: true,
  });
}

test('any range has the entries that were not overwritten, across terms and segments', (t) => {
  const [wal, random] = [create(t, 4096), seededRandom(1)];
  const log: Entry[] = [];
  for (let step = 0, term = 1; step < 400; step++) {
    if (random.nextBelow(10) === 0) {
      log.length = Math.max(0, log.length - random.nextBelow(8));
      term += random.nextBelow(2);
    }
    log.push({
      type: step % 7 === 0 ? EntryType.EntryConfChange : EntryType.EntryNormal,
      term,
      index: log.length + 1,
      data: Buffer.from(`${step}`),
    });
    wal.save({ term, vote: 0n, commit: 0 }, log.slice(-1));
    wal.sync();
  }
  wal.close();
  const remains = new WalRemains(nodeDisk, wal.directory);
  const texts = (entries: Iterable<Entry>) =>
    Array.from(entries, ({ index, data }) => `${index} ${Buffer.from(data)}`);
  for (const { index, term } of log) {
    const last = index + random.nextBelow(30);
    assert.deepEqual(texts(remains.entries(index, last)), texts(log.slice(index, last)));
    assert.deepEqual(remains.gaps(index, last), last > log.length ? [{ first: log.length + 1, last }] : []);
    assert.equal(remains.termAt(index), term);
  }
  assert.deepEqual(
    texts(remains.confChanges),
    texts(log.filter(({ type }) => type === EntryType.EntryConfChange)),
  );
});

test('the entries are not kept in memory', (t) => {
  const [wal, count, data] = [create(t, 2 ** 22), 50_000, Buffer.from('data')];
  for (let index = 1; index <= count; index++)
    wal.save(undefined, [{ type: EntryType.EntryNormal, term: 1, index, data }]);
  wal.close();
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc');
  collect();
  const before = process.memoryUsage().heapUsed;
  const remains = new WalRemains(nodeDisk, wal.directory);
  collect();
  assert.ok(process.memoryUsage().heapUsed - before < 40 * count);
  assert.equal(remains.lastIndex, count);
});
