import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { WatchEvent } from '@quorate/storage';
import { HeldEvents } from './held-events.ts';

function batchOf(count: number, bytes: number) {
  const encoded = new Uint8Array(bytes);
  return { watchers: [0], events: Array(count).fill({ encoded, encodedWithPrev: encoded }) as WatchEvent[] };
}

test('a shared batch counts once, until its last holder releases it', () => {
  const held = new HeldEvents(100_000);
  const state = (): boolean[] => [held.hasRoomForBacklog, held.isFull];
  const [shared, large, long] = [batchOf(10, 1000), batchOf(1, 200_000), batchOf(100, 0)];
  for (let count = 0; count < 20; count++) held.add(shared);
  assert.deepEqual(state(), [true, false]);
  for (const batch of [large, long]) {
    held.add(batch);
    held.add(batch);
    held.remove(batch);
    assert.deepEqual(state(), [false, batch === long]);
    held.remove(batch);
    assert.deepEqual(state(), [true, false]);
  }
});
