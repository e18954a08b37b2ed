import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@quorate/base';
import { longKey, unhashedUses } from '@quorate/base/testing';
import { KeyValue } from '@quorate/proto';
import { bytes, noEnd } from './testing/fixtures.ts';
import { smallStore } from './testing/small-store.ts';
import type { Watcher, WatchSink } from './types.ts';

const ALL = {
  key: bytes('a'),
  rangeEnd: bytes('z'),
  startRevision: 0,
  noPut: false,
  noDelete: false,
  prevKv: false,
};

/** Watchers with a sink each, whose calls take `callMs`. Revision 2 is written before them. */
async function watchedBy(count: number, callMs: number, startRevision = 0, maxGatheredBytes = 2 ** 20) {
  const { store, clock, put } = await smallStore({ maxGatheredBytes });
  const deferred: (() => void)[] = [];
  clock.defer = (fn) => void deferred.push(fn);
  put('a');
  let calls = 0;
  const events = (): boolean => {
    clock.skip(callMs);
    return ++calls > 0;
  };
  const watchers = Array.from({ length: count }, () =>
    store.watchHub.watch({ ...ALL, startRevision }, { events, compacted() {} }),
  );
  /** @returns how many sinks were called */
  const turn = (): number => {
    calls = 0;
    for (const fn of deferred.splice(0)) fn();
    return calls;
  };
  return { hub: store.watchHub, put, watchers, turn };
}

for (const [kind, startRevision] of [
  ['live', 0],
  ['past', 2],
] as const) {
  test(`a turn delivers ${kind} events for a limited time, and to a limited number of sinks`, async () => {
    for (const [count, callMs, expected] of [
      [25, 1, [10, 10, 5]],
      [1500, 0, [1024, 476, 0]],
    ] as const) {
      const { put, turn } = await watchedBy(count, callMs, startRevision);
      put('a');
      assert.deepEqual([turn(), turn(), turn()], expected);
    }
  });
}

test('under constant writes, watchers become synced and get progress although deliveries take many turns', async () => {
  const { hub, put, turn, watchers } = await watchedBy(100, 1, 2);
  for (let revision = 3; revision <= 100; revision++) {
    put('a');
    turn();
  }
  assert.equal(hub.stats.synced, 100);
  for (const watcher of watchers) assert.equal(hub.progress([watcher]), 100);
  assert.equal(hub.stats.eventsSent, 100 * 99);
});

test('the values that are written during a long delivery count toward the memory budget', async () => {
  const { hub, put, turn } = await watchedBy(100, 1, 0, 10_000);
  put('a');
  turn();
  put('abc', 6000);
  assert.equal(hub.stats.unsynced, 100);
  while (hub.stats.unsynced > 0) turn();
  assert.equal(hub.stats.eventsSent, 400);
});

test('whatever happens between the turns of a delivery, revisions arrive whole, once, in order and before progress', async () => {
  for (let seed = 1; seed <= 60; seed++) {
    const random = seededRandom(seed);
    const oneIn = (count: number): boolean => random.nextBelow(count) === 0;
    const { store, clock, failures } = await smallStore({ maxGatheredBytes: 200 * seed });
    const hub = store.watchHub;
    const written: { key: string; revision: number; isPut: boolean }[] = [];
    const watches = new Map<Watcher, { query: typeof ALL; seen: string[] }>();
    const paused: Watcher[] = [];
    let isSlow = true;
    const checkThrough = (watcher: Watcher, through: number): void => {
      const { query, seen } = watches.get(watcher) ?? assert.fail('it was cancelled');
      const due = written
        .filter(({ revision }) => revision >= query.startRevision && revision <= through)
        .filter(
          ({ key, isPut }) =>
            Buffer.compare(bytes(key), query.key) >= 0 && !(isPut ? query.noPut : query.noDelete),
        );
      assert.equal(seen.join(), due.map(({ key, revision }) => key + revision).join(), `seed ${seed}`);
    };
    const anyWatcher = (): Watcher => [...watches.keys()][random.nextBelow(watches.size)] as Watcher;
    const progress = (watcher = anyWatcher()): void =>
      checkThrough(watcher, hub.progress([watcher]) ?? watcher.nextRevision - 1);
    const resume = (): void => {
      for (const watcher of paused.splice(0)) hub.resume(watcher);
    };
    const pauses = (watchers: readonly Watcher[]): boolean =>
      isSlow && oneIn(12) && paused.push(...watchers) > 0;
    const sink: WatchSink = {
      borrowsEvents: true,
      declines: pauses,
      events(watchers, events, through) {
        clock.skip(random.nextBelow(12));
        const changes = events.map(
          ({ kv, modRevision }) => `${Buffer.from(KeyValue.decode(kv).key)}${modRevision}`,
        );
        for (const watcher of watchers) {
          watches.get(watcher)?.seen.push(...changes);
          checkThrough(watcher, through);
        }
        if (oneIn(10)) resume();
        if (oneIn(10)) progress();
        return !pauses(watchers);
      },
      compacted: () => assert.fail('nothing is compacted'),
    };
    const sinks = [sink, { ...sink }, { ...sink }];
    const watch = (): void => {
      const startRevision = Math.max(1, store.revision + 2 - random.nextBelow(5));
      const query = {
        ...ALL,
        key: bytes(oneIn(2) ? 'a' : 'c'),
        startRevision,
        noPut: oneIn(4),
        noDelete: oneIn(4),
      };
      watches.set(hub.watch(query, sinks[random.nextBelow(3)] as WatchSink), { query, seen: [] });
    };
    const interleave = (): void => {
      while (watches.size < 12) watch();
      while (!oneIn(3)) clock.step(clock.nowMs());
      if (oneIn(3)) resume();
      if (oneIn(3)) progress();
      const watcher = anyWatcher();
      if (oneIn(4) && watches.delete(watcher)) hub.cancel(watcher);
    };
    for (let revision = 2; revision < 40; revision++) {
      const isSliced = oneIn(4);
      const write = isSliced ? store.beginSlicedWrite!() : store.beginWrite();
      for (const key of 'abcd'.slice(random.nextBelow(4)).slice(0, 2)) {
        const isPut = written.findLast((change) => change.key === key)?.isPut !== true;
        if (isPut) write.put(bytes(key), bytes(''), 0n, false);
        else write.deleteRange(bytes(key), noEnd, false);
        written.push({ key, revision, isPut });
        if (isSliced) interleave();
      }
      write.end();
      interleave();
    }
    isSlow = false;
    resume();
    await clock.advance(100_000);
    assert.deepEqual([failures, hub.stats.synced], [[], watches.size]);
    for (const watcher of watches.keys()) checkThrough(watcher, store.revision);
  }
});

test('watches on long keys are found by their contents', async () => {
  const { hub, put, turn } = await watchedBy(0, 0);
  const places = await unhashedUses(() => {
    for (const key of [1, 2].map(longKey))
      hub.watch({ ...ALL, key: bytes(key), rangeEnd: noEnd }, { events: () => true, compacted() {} });
    put([2, 3].map(longKey));
    turn();
  });
  assert.deepEqual([places, hub.stats.eventsSent], [[], 1]);
});
