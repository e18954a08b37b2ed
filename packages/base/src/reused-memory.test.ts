import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { seededRandom } from './random.ts';
import { BufferPool, Scratch } from './reused-memory.ts';

test('a pool overwrites and reuses its own buffers, and drops others', () => {
  const pool = new BufferPool(16);
  const buffer = pool.take().fill(1);
  pool.give(buffer);
  pool.give(Buffer.alloc(17));
  assert.ok(!buffer.includes(1), 'tests run with QUORATE_OVERWRITE_RELEASED');
  assert.equal(pool.take(), buffer);
  assert.notEqual(pool.take(), buffer);
});

test('a full collection empties an idle pool', async () => {
  setFlagsFromString('--expose-gc');
  const pool = new BufferPool(16);
  const given = new WeakRef(pool.take());
  pool.give(given.deref() as Buffer);
  await nextTurn();
  runInNewContext('gc')();
  assert.equal(given.deref(), undefined);
  assert.equal(pool.take().length, 16);
});

test('scratch memory is valid until it is released, and for ever once it is kept', () => {
  const random = seededRandom(1);
  const owners = [0, 1].map(() => ({ scratch: new Scratch(), taken: [] as (() => void)[] }));
  const kept: (() => void)[] = [];
  for (let step = 0; step < 2000; step++) {
    const { scratch, taken } = owners[random.nextUint32() % 2]!;
    const action = random.nextUint32() % 10;
    if (action === 0) {
      scratch.keep();
      kept.push(...taken.splice(0));
    } else if (action < 3) {
      for (const check of taken.splice(0)) check();
      scratch.release();
    } else {
      const length = random.nextUint32() % (action === 3 ? 80_000 : 20_000);
      const bytes = scratch.take(length).fill(`${step} `);
      taken.push(() => assert.ok(bytes.equals(Buffer.alloc(length, `${step} `)), `step ${step}`));
    }
  }
  for (const check of kept) check();
});
