import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Heap } from './heap.ts';
import { seededRandom } from './random.ts';

test('a heap behaves as a sorted list while items are added, moved and removed', () => {
  const random = seededRandom(1);
  const items = Array.from({ length: 60 }, () => ({ key: 0, heapIndex: -1 }));
  const held = new Set<(typeof items)[number]>();
  const heap = new Heap<(typeof items)[number]>((a, b) => a.key < b.key);
  for (let step = 0; step < 2000; step++) {
    const item = items[random.nextBelow(items.length)]!;
    if (random.nextBelow(3) === 0) {
      heap.remove(item);
      held.delete(item);
    } else {
      item.key = random.nextBelow(100);
      if (held.has(item)) heap.update(item);
      else heap.push(item);
      held.add(item);
    }
    const keys = Array.from(held, ({ key }) => key).sort((a, b) => a - b);
    assert.deepEqual(
      Array.from(heap.ascending(), ({ key }) => key),
      keys,
    );
    assert.deepEqual([heap.size, heap.peek()?.key], [keys.length, keys[0]]);
  }
});
