// Catch-up and compaction on a store that is not cached. The tests end each fetch.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Event } from '@quorate/proto';
import { ColdReads } from '../backend/cold-reads.ts';
import { SimulatedPages } from '../backend/index.ts';
import { coldAfterFaults, coldForMs } from '../backend/limits.ts';
import { bytes, fromKey, ManualClock, memoryBackend, openTestStore, text } from './testing/fixtures.ts';

const KEYS = 2400;

/** Writes each key twice, and watches the second round. */
async function setUp(keysPerTxn: number) {
  const clock = new ManualClock();
  const backend = memoryBackend(clock);
  const fetches: (() => void)[] = [];
  const pages = new SimulatedPages(backend, clock, (finish) => fetches.push(finish));
  const store = await openTestStore(clock, backend);
  for (let at = 0; at < 2 * KEYS;) {
    const write = store.beginWrite();
    for (const end = at + keysPerTxn; at < end; at++)
      write.put(bytes(`k${at % KEYS}`), bytes(`${at}`), 0n, false);
    write.end();
  }
  pages.evict(store.revision);
  const seen: string[] = [];
  const query = {
    key: fromKey,
    rangeEnd: fromKey,
    startRevision: 2 + KEYS / keysPerTxn,
    noPut: false,
    noDelete: false,
    prevKv: true,
  };
  const watcher = store.watchHub.watch(query, {
    events: (_, events) =>
      seen.push(
        ...events.map(({ encodedWithPrev }) =>
          text(Event.decode(encodedWithPrev).prevKv?.value ?? bytes('none')),
        ),
      ) > 0,
    compacted: () => seen.push('compacted'),
  });
  const endFetches = async (count = Number.POSITIVE_INFINITY): Promise<void> => {
    await clock.advance(50);
    for (let ended = 0; ended < count && fetches.length > 0; ended++) {
      fetches.shift()?.();
      await clock.advance(50);
    }
  };
  return { store, pages, seen, endFetches, query, watcher };
}

for (const keysPerTxn of [1, KEYS / 2]) {
  test(`a watcher's events and previous values are fetched by another thread: txns of ${keysPerTxn}`, async () => {
    const { pages, seen, endFetches } = await setUp(keysPerTxn);
    await endFetches();
    assert.deepEqual(
      seen,
      Array.from({ length: KEYS }, (_, at) => `${at}`),
    );
    assert.equal(pages.faults, coldAfterFaults);
  });

  test(`a watcher that is cancelled during a fetch leaves catch-up, and the next one is served: txns of ${keysPerTxn}`, async () => {
    for (const before of [0, 1]) {
      const { store, seen, endFetches, query, watcher } = await setUp(keysPerTxn);
      await endFetches(before);
      store.watchHub.cancel(watcher);
      let received = 0;
      store.watchHub.watch(query, {
        events: (_, events) => {
          assert.equal(store.watchHub.stats.unsynced, 1);
          received += events.length;
          return true;
        },
        compacted: () => assert.fail('compacted'),
      });
      await endFetches();
      assert.deepEqual([seen, received, store.watchHub.stats.unsynced], [[], KEYS, 0]);
    }
  });

  test(`a compaction during a fetch cancels the watcher, and fetches before it removes: txns of ${keysPerTxn}`, async () => {
    for (const before of [0, 1]) {
      const { store, seen, endFetches } = await setUp(keysPerTxn);
      await endFetches(before);
      void store.compact(store.revision);
      await endFetches(0);
      assert.equal(store.counters.compactedRevisions, 0);
      await endFetches();
      assert.deepEqual([seen, store.counters.compactedRevisions], [['compacted'], KEYS]);
    }
  });
}

test('only slow reads with page faults make a store cold, and only for a while', () => {
  const clock = new ManualClock();
  let faults = 0;
  const reads = new ColdReads({ clock, faults: () => faults, firstPendingRevision: () => 5, fetch() {} });
  const isColdAfter = (durationMs: number, newFaults: number): boolean => {
    for (let read = 0; read < coldAfterFaults; read++) {
      reads.begin();
      clock.skip(durationMs);
      faults += newFaults;
      reads.end();
    }
    return reads.isCold;
  };
  assert.deepEqual([isColdAfter(0, 1), isColdAfter(50, 0), isColdAfter(1, 1)], [false, false, true]);
  assert.equal(reads.fetchOf({ revisions: [5, 0, 6, 1] }), undefined);
  clock.skip(coldForMs);
  assert.equal(reads.isCold, false);
});
