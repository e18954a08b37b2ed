import assert from 'node:assert/strict';
import { test } from 'node:test';
import { WatchResponse } from '@quorate/proto';
import { repeatedField } from './large-revision.ts';
import {
  bytes,
  fromKey,
  ManualClock,
  memoryBackend,
  noEnd,
  openTestStore,
  query,
  text,
} from './testing/fixtures.ts';
import type { MvccStore, SlicedWriteTxn, WatchQuery } from './types.ts';

const KEYS = 1500;
const prefix = bytes('k');
const keyOf = (at: number): Uint8Array => bytes(`k${1e4 + at}`);

async function filledStore() {
  const clock = new ManualClock();
  const backend = memoryBackend(clock);
  const store = await openTestStore(clock, backend, { recordCacheBytes: 1 });
  const write = store.beginWrite();
  for (let at = 0; at < KEYS; at++) write.put(keyOf(at), bytes(`v${at}`), 0n, false);
  write.end();
  return { clock, backend, store };
}

/** Puts a key and deletes half of the others. */
function begin(store: MvccStore): SlicedWriteTxn {
  const write = store.beginSlicedWrite() as SlicedWriteTxn;
  write.put(bytes('a'), bytes('new'), 0n, false);
  write.deleteFirst(prefix, fromKey, KEYS / 2, { wantPrev: false });
  return write;
}

function finish(write: SlicedWriteTxn): void {
  assert.equal(write.deleteFirst(prefix, fromKey, KEYS, { wantPrev: false }).nextKey, undefined);
  write.end();
}

/** @returns the deliveries, each as `type key previous-value` lines */
function watch(store: MvccStore, acceptsRuns: boolean, more: Partial<WatchQuery> = {}): string[][] {
  const deliveries: string[][] = [];
  store.watchHub.watch(
    {
      key: bytes('a'),
      rangeEnd: fromKey,
      startRevision: 0,
      noPut: false,
      noDelete: false,
      prevKv: true,
      ...more,
    },
    {
      acceptsRuns,
      compacted: () => deliveries.push(['compacted']),
      events(_watchers, events) {
        assert.equal(
          events.some(({ runLength }) => runLength !== undefined),
          acceptsRuns,
        );
        const fields = events.map(({ runLength, encodedWithPrev }) =>
          runLength === undefined ? repeatedField(0x5a, [encodedWithPrev]) : encodedWithPrev,
        );
        const response = WatchResponse.decode(Buffer.concat(fields));
        deliveries.push(
          response.events.map(
            ({ type, kv, prevKv }) => `${type} ${text(kv?.key ?? noEnd)} ${text(prevKv?.value ?? noEnd)}`,
          ),
        );
        return true;
      },
    },
  );
  return deliveries;
}

const deletions = Array.from({ length: KEYS }, (_, at) => `1 ${text(keyOf(at))} v${at}`);

test('every kind of read sees the previous revision until a sliced txn ends', async () => {
  const { clock, store } = await filledStore();
  const read = async (): Promise<unknown[]> => [
    store.revision,
    store.keyCount,
    [keyOf(0), bytes('a')].map((key) => [store.get(key), store.has(key)]),
    store.count(bytes('a'), fromKey),
    [{}, { countOnly: true }, { keysOnly: true, limit: 3 }, { revision: 2 }, { sortOrder: 2 }].map((more) =>
      store.range(query(bytes('a'), fromKey, more)),
    ),
    store.openScan(prefix, fromKey, 0, 0, false).next(KEYS, 1e9),
    await clock.until(store.hashByRevision(0)),
  ];
  const before = await read();
  const write = begin(store);
  assert.deepEqual(await read(), before);
  finish(write);
  assert.deepEqual([store.revision, store.keyCount, store.has(keyOf(0))], [3, 1, false]);
});

test('a commit during a sliced txn holds nothing of it', async () => {
  const { clock, backend, store } = await filledStore();
  begin(store);
  await backend.forceCommit();
  store.close();
  const reopened = await openTestStore(clock, backend.crash());
  assert.deepEqual([reopened.revision, reopened.keyCount], [2, KEYS]);
});

test('a sliced txn reads its own write after the record cache has dropped it', async () => {
  const write = begin((await filledStore()).store);
  write.put(bytes('b'), Buffer.alloc(2 ** 21), 0n, false);
  assert.match(text(write.get(bytes('a')) ?? noEnd), /new$/);
});

for (const acceptsRuns of [true, false]) {
  test(`watchers from before, during and after a sliced txn get it whole (runs: ${acceptsRuns})`, async () => {
    const { clock, store } = await filledStore();
    const watchers = [watch(store, acceptsRuns)];
    const filtered = watch(store, acceptsRuns, { noPut: true });
    const write = begin(store);
    watchers.push(watch(store, acceptsRuns));
    await clock.advance(0);
    assert.equal(watchers.flat().length, 0);
    assert.equal(store.watchHub.progress([]), 2);
    finish(write);
    watchers.push(watch(store, acceptsRuns, { startRevision: 3 }));
    await clock.advance(0);
    for (const deliveries of watchers) assert.deepEqual(deliveries, [['0 a ', ...deletions]]);
    assert.deepEqual(filtered, [deletions]);
    assert.equal(store.watchHub.stats.synced, 4);
  });
}

test('a compaction that overtakes the catch-up of a large revision cancels the watcher', async (t) => {
  const { clock, store } = await filledStore();
  finish(begin(store));
  await clock.advance(200);
  let nowMs = 0;
  t.mock.method(clock, 'nowMs', () => (nowMs += 10));
  const deliveries = watch(store, true, { startRevision: 2 });
  clock.step(200);
  assert.deepEqual(deliveries, []);
  await clock.until(store.compact(3));
  assert.deepEqual(deliveries, [['compacted']]);
});

test('a write that is not yet delivered when a sliced txn ends reaches every watcher first, and once', async () => {
  const { clock, store } = await filledStore();
  const early = watch(store, false);
  const write = store.beginWrite();
  write.put(bytes('b'), bytes('new'), 0n, false);
  write.end();
  const sliced = begin(store);
  const late = watch(store, false);
  finish(sliced);
  await clock.advance(0);
  assert.deepEqual(
    [early.flat(), late.flat()],
    [
      ['0 b ', '0 a ', ...deletions],
      ['0 a ', ...deletions],
    ],
  );
});
