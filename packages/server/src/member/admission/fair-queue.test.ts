import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@quorate/base';
import { FairQueue } from './fair-queue.ts';

interface Item {
  readonly size: number;
  readonly name: string;
  readonly cost: number;
}

function filled(
  ...callers: readonly (readonly [user: string, name: string, count: number, cost?: number])[]
) {
  const queue = new FairQueue<Item>();
  const add = (user: string, name: string, count: number, cost = 1): void => {
    const connection = {};
    for (let i = 0; i < count; i++) queue.push(user, connection, { size: cost, name, cost });
  };
  for (const caller of callers) add(...caller);
  const serve = (count: number): Record<string, number> => {
    const served: Record<string, number> = {};
    for (let i = 0; i < count; i++) {
      const { name, cost } = queue.shift() as Item;
      queue.charge(cost);
      served[name] = (served[name] ?? 0) + 1;
    }
    return served;
  };
  return { queue, add, serve };
}

test('users share equally however many connections they open, and so do the connections of a user', () => {
  const { serve } = filled(['many', 'a', 500], ['many', 'b', 500], ['many', 'c', 500], ['one', 'd', 500]);
  // Newcomers go first, so the first round is uneven.
  serve(12);
  assert.deepEqual(serve(600), { a: 100, b: 100, c: 100, d: 300 });
});

test('shares are equal in cost, not in requests', () => {
  for (const other of ['user', 'another user']) {
    const { serve } = filled(['user', 'large', 100, 50], [other, 'small', 1000]);
    serve(10);
    assert.deepEqual(serve(510), { large: 10, small: 500 });
  }
});

test('a new connection does not wait for a round of thousands, and a stream of new ones starves nobody', () => {
  const { add, serve } = filled();
  for (let i = 0; i < 2000; i++) add('user', 'flood', 5);
  serve(4000);
  add('user', 'quiet', 1);
  assert.equal(serve(2)['quiet'], 1);
  let backlogged = 0;
  for (let i = 0; i < 1000; i++) {
    add('user', 'new', 1);
    backlogged += serve(1)['flood'] ?? 0;
  }
  assert.ok(backlogged >= 300, `${backlogged}`);
});

test("eviction takes from the heaviest user's heaviest connection", () => {
  const { queue } = filled(['light', 'a', 7], ['heavy', 'b', 4], ['heavy', 'c', 6]);
  assert.deepEqual([queue.evict()?.name, queue.evict()?.name], ['c', 'c']);
});

test('every item leaves exactly once, and those of a connection are served in order, whoever their user is', () => {
  const random = seededRandom(7);
  const queue = new FairQueue<{ size: number; number: number; connection: number[] }>();
  const connections = Array.from({ length: 6 }, (): number[] => []);
  for (let number = 0; number < 30_000; number++) {
    const action = random.nextBelow(100);
    if (action < (number % 10_000 < 6000 ? 70 : 15)) {
      const connection = connections[random.nextBelow(connections.length)] as number[];
      connection.push(number);
      queue.push(`user ${random.nextBelow(3)}`, connection, {
        size: 1 + random.nextBelow(9),
        number,
        connection,
      });
    } else if (action < 95) {
      if (action % 4 === 0) queue.resume();
      const item = queue.shift(() => random.nextBelow(5) === 0);
      queue.charge(random.nextBelow(5));
      assert.equal(item?.number, item?.connection.shift());
    } else if (action < 99) {
      const item = queue.evict();
      assert.equal(item?.number, item?.connection.pop());
    } else {
      for (const { connection, number: gone } of queue.extract((item) => item.number % 97 === number % 97))
        connection.splice(connection.indexOf(gone), 1);
    }
    assert.equal(
      queue.length,
      connections.reduce((sum, { length }) => sum + length, 0),
    );
    for (const connection of connections) assert.equal(queue.firstOf(connection)?.number, connection[0]);
  }
  queue.resume();
  while (queue.shift() !== undefined);
  assert.equal(queue.size, 0);
});
