import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@quorate/base';
import { KeyValue } from '@quorate/proto';
import { bytes } from './testing/fixtures.ts';
import { smallStore } from './testing/small-store.ts';
import type { Watcher, WatchSink } from './types.ts';

const KEYS = 'abcdefgh';
const ALL_EVENTS = { startRevision: 0, noPut: false, noDelete: false, prevKv: false };

for (const begin of ['beginWrite', 'beginSlicedWrite'] as const) {
  test(`${begin}: watchers whose events do not fit leave the synced ones`, async () => {
    const { store } = await smallStore({ maxGatheredBytes: 500 });
    const sink = { events: () => true, compacted() {} };
    for (const key of KEYS)
      store.watchHub.watch({ ...ALL_EVENTS, key: bytes(key), rangeEnd: bytes('z') }, sink);
    const write = store[begin]!();
    write.put(bytes('x'), bytes(''), 0n, false);
    write.end();
    assert.equal(store.watchHub.stats.synced, 2);
  });
}

test('every event arrives once and in order, whatever does not fit or is declined', async () => {
  for (let seed = 1; seed <= 20; seed++) {
    const random = seededRandom(seed);
    const { store, clock, failures } = await smallStore({ maxGatheredBytes: 100 * seed });
    const hub = store.watchHub;
    const paused: Watcher[] = [];
    const resume = (): void => {
      for (const watcher of paused.splice(0)) hub.resume(watcher);
    };
    let isSlow = true;
    const sink: WatchSink = {
      borrowsEvents: true,
      declines: (watchers) => isSlow && random.nextBelow(4) === 0 && paused.push(...watchers) > 0,
      events(watchers, events) {
        const changes = events.map(
          ({ kv, modRevision }) => `${Buffer.from(KeyValue.decode(kv).key)}${modRevision}`,
        );
        for (const { data } of watchers) (data as string[]).push(...changes);
        if (random.nextBelow(4) === 0) resume();
        return true;
      },
      compacted: () => assert.fail('nothing is compacted'),
    };
    const watchers = [...`${KEYS}aac`].map((key, at) => {
      const watcher = hub.watch(
        { ...ALL_EVENTS, key: bytes(key), rangeEnd: bytes('z') },
        at % 2 ? { ...sink } : sink,
      );
      watcher.data = [];
      return { key, watcher };
    });
    const written: string[] = [];
    for (let revision = 2; revision < 60; revision++) {
      const write = random.nextBelow(4) === 0 ? store.beginSlicedWrite!() : store.beginWrite();
      for (const key of KEYS.slice(random.nextBelow(KEYS.length)).slice(0, 3)) {
        write.put(bytes(key), bytes(''), 0n, false);
        written.push(`${key}${revision}`);
      }
      write.end();
      if (random.nextBelow(2) === 0) await clock.advance(0);
    }
    isSlow = false;
    resume();
    await clock.advance(1000);
    for (const { key, watcher } of watchers)
      assert.deepEqual(
        watcher.data,
        written.filter((change) => change >= key),
        `seed ${seed}`,
      );
    assert.deepEqual([failures, hub.stats.synced], [[], watchers.length]);
  }
});
