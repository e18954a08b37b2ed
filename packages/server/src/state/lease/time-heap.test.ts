import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@quorate/base';
import { TimeHeap } from './time-heap.ts';

test('a heap behaves as a sorted list', () => {
  const random = seededRandom(1);
  const heap = new TimeHeap<number>();
  let list: number[] = [];
  for (let step = 0; step < 2000; step++) {
    const timeMs = random.nextBelow(100);
    if (timeMs === 0) {
      heap.retain((item) => item % 2 === 0);
      list = list.filter((item) => item % 2 === 0);
    } else if (random.nextBelow(5) < 2) assert.equal(heap.pop(), list.shift());
    else {
      heap.push(timeMs, timeMs);
      list = [...list, timeMs].sort((a, b) => a - b);
    }
    assert.deepEqual([heap.length, heap.soonestMs], [list.length, Math.min(...list)]);
  }
});
