import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@quorate/base';
import type { WatchSink } from './types.ts';
import { WatcherSet, type Watching } from './watcher-set.ts';

test('a set finds exactly its watchers, and keeps no empty group', () => {
  const random = seededRandom(1);
  const set = new WatcherSet<Watching>(random);
  const sinks = [{}, {}] as WatchSink[];
  const all = [null, 'b', undefined].flatMap((watchedEnd) =>
    [0, 1, 2, 3].map(
      (at): Watching => ({
        watchedKey: 'a',
        watchedEnd,
        prevKv: at % 2 === 0,
        sink: sinks[Math.sign(at)]!,
        groupIndex: 0,
      }),
    ),
  );
  const held = new Set<Watching>();
  for (let step = 0; step < 500; step++) {
    const watcher = all[random.nextBelow(all.length)]!;
    if (held.delete(watcher)) set.remove(watcher);
    else {
      held.add(watcher);
      set.add(watcher);
    }
    const missing = new Set(held);
    set.visit('a', (group) => {
      const watchers = [...group.lists()].flat();
      assert.ok(watchers.length > 0 && watchers.every((one) => missing.delete(one)));
      assert.equal(group.wantPrevious, watchers.filter(({ prevKv }) => prevKv).length);
    });
    assert.deepEqual([missing.size, set.size], [0, held.size]);
  }
});
