import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TURN_BUDGET_MS } from '@quorate/base';
import { EntryType, newEntry } from '@quorate/raft';
import { ENTRY_OVERHEAD_BYTES, STORE_POLL_MS } from '../limits.ts';
import { TestClock } from '../testing/test-clock.ts';
import { type ApplyHooks, ApplyLoop } from './apply-loop.ts';

test('slow entries do not add up to a long slice, even after fast ones', async () => {
  for (const entryMs of [0.1, 1, 3, 10, 100]) {
    const clock = new TestClock();
    const slicesMs: number[] = [];
    const hooks = {
      apply: ({ index }: { index: number }) => void clock.skip(index < 40 ? 0 : entryMs),
      failed: assert.ifError,
      isStoreBehind: () => false,
      progressed: (_entries: number, durationMs: number) => slicesMs.push(durationMs),
    };
    const loop = new ApplyLoop(clock, hooks, 0, 0);
    const entry = newEntry(EntryType.EntryNormal, new Uint8Array());
    loop.push(Array.from({ length: 200 }, (_, at) => ({ ...entry, index: at + 1 })));
    while (!loop.isIdle) await clock.turns(1);
    assert.equal(loop.appliedIndex, 200);
    assert.ok(Math.max(...slicesMs) <= TURN_BUDGET_MS + entryMs, `${entryMs} ms: ${slicesMs}`);
  }
});

test('apply pauses while the backend lags, except for membership changes', async () => {
  const clock = new TestClock();
  let isBehind = true;
  const hooks = {
    apply: () => undefined,
    failed: assert.ifError,
    isStoreBehind: () => isBehind,
    progressed: () => {},
  };
  const loop = new ApplyLoop(clock, hooks, 0, 0);
  const entry = newEntry(EntryType.EntryNormal, new Uint8Array());
  loop.push([{ ...entry, index: 1 }]);
  loop.drain();
  assert.equal(loop.appliedIndex, 1);
  loop.push([{ ...entry, index: 2 }]);
  loop.push([{ ...entry, index: 3, data: new Uint8Array(1000) }]);
  await clock.advance(1000);
  assert.equal(loop.appliedIndex, 1);
  assert.equal(loop.waitingBytes, 1000 + 2 * ENTRY_OVERHEAD_BYTES);
  isBehind = false;
  await clock.advance(STORE_POLL_MS);
  assert.equal(loop.appliedIndex, 3);
  assert.equal(loop.waitingBytes, 0);
});

function loopWith(hooks: Partial<ApplyHooks>) {
  const clock = new TestClock();
  const slices: number[] = [];
  const loop = new ApplyLoop(
    clock,
    {
      apply: () => undefined,
      failed: assert.ifError,
      isStoreBehind: () => false,
      progressed: (entries) => slices.push(entries),
      ...hooks,
    },
    0,
    0,
  );
  const push = (...indexes: number[]): void =>
    loop.push(
      indexes.map((index) => ({ type: EntryType.EntryNormal, term: 7, index, data: new Uint8Array() })),
    );
  return { clock, loop, slices, push };
}

test('apply polls for an entry that is being prepared, unless it is drained', async () => {
  let prepared = 1;
  const { clock, loop, slices, push } = loopWith({ prepare: ({ index }) => index <= prepared });
  push(1, 2, 3);
  push(4);
  await clock.advance(STORE_POLL_MS);
  assert.deepEqual([slices, clock.pendingTimers], [[1], 1]);
  prepared = 3;
  await clock.advance(STORE_POLL_MS);
  assert.deepEqual(slices, [1, 2]);
  loop.drain();
  assert.deepEqual([loop.appliedIndex, loop.appliedTerm], [4, 7]);
});

test('entries that are pushed or repeated during apply take effect once, in order', () => {
  const applied: number[] = [];
  const { loop, push } = loopWith({
    apply: ({ index }): undefined => {
      if (index === 1) push(2, 3);
      loop.drain();
    },
    applied: ({ index }) => applied.push(index),
  });
  push(1, 2);
  assert.deepEqual(applied, [1, 2, 3]);
});

test('stopping abandons an entry between two of its steps', async () => {
  for (const from of ['outside', 'a step']) {
    let abandoned = 0;
    const { clock, loop, push } = loopWith({
      *apply() {
        try {
          if (from === 'a step') loop.stop();
          for (;;) yield clock.skip(TURN_BUDGET_MS);
        } finally {
          abandoned++;
        }
      },
    });
    push(1);
    assert.equal(loop.isMidEntry, true);
    if (from === 'outside') loop.stop();
    push(2);
    await clock.turns(2);
    assert.deepEqual([abandoned, loop.appliedIndex, loop.isIdle], [1, 0, true]);
  }
});
