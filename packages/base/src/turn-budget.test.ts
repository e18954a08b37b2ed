import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MAX_SLICE_STEPS, SHORT_SLICE_MS, schedulerOf, TURN_BUDGET_MS, TurnBudget } from './turn-budget.ts';

const STEP_MS = 1 / 16;

class EventLoop {
  now = 0;
  idle = 0;
  deferred: (() => void)[] = [];
  spent: number[] = [];
  nowMs = () => this.now;
  idleMs = () => this.idle;
  defer = (fn: () => void) => void this.deferred.push(fn);

  /** Starts loops that never run out of work. */
  constructor(...kinds: ConstructorParameters<typeof TurnBudget>[1][]) {
    for (const kind of kinds) this.start(kind, STEP_MS);
  }

  start(kind: ConstructorParameters<typeof TurnBudget>[1], stepMs: number) {
    const at = this.spent.push(0) - 1;
    const next = () => {
      this.now += stepMs;
      this.spent[at]! += stepMs;
      return { value: undefined };
    };
    new TurnBudget(this, kind).run({ next });
  }

  /** @returns the time of each loop in the last turn */
  turns(count: number, poll: () => unknown = () => {}) {
    for (let turn = 0; turn < count; turn++) {
      this.spent.fill(0);
      poll();
      for (const fn of this.deferred.splice(0)) fn();
    }
    return [...this.spent];
  }
}

test('loops with a backlog share one budget, and apply gets more of it than maintenance', () => {
  assert.deepEqual(new EventLoop('committed').turns(3), [TURN_BUDGET_MS]);
  const all = new EventLoop('committed', 'committed', 'request', 'request', 'bulk', 'maintenance');
  assert.deepEqual(all.turns(3), [2.5, 2.5, 1.25, 1.25, 1.25, 1.25]);
});

test('loops with a backlog do not shrink each other in turns that other work makes long', () => {
  const loop = new EventLoop('committed', 'committed', 'request');
  assert.deepEqual(
    loop.turns(3, () => (loop.now += 50)),
    [TURN_BUDGET_MS, TURN_BUDGET_MS, TURN_BUDGET_MS / 2],
  );
  assert.deepEqual(loop.turns(3), [4, 4, 2]);
});

test('a loop gets the time that the others leave', () => {
  const loop = new EventLoop('committed');
  const reads = new TurnBudget(loop, 'request');
  const twoReads = () => assert.ok(reads.admits() && ++loop.now > 0 && reads.admits());
  assert.deepEqual(loop.turns(3, twoReads), [TURN_BUDGET_MS - 1]);
});

test('maintenance takes long slices when idle, short ones beside requests, and a share of a busy loop', () => {
  const loop = new EventLoop('maintenance');
  const reads = new TurnBudget(loop, 'request');
  const read = (busyMs: number, idleMs: number) => () => {
    reads.admits();
    loop.now += busyMs + idleMs;
    loop.idle += idleMs;
  };
  assert.deepEqual(loop.turns(3), [TURN_BUDGET_MS / 2]);
  assert.deepEqual(loop.turns(1, read(0, 0)), [SHORT_SLICE_MS]);
  assert.deepEqual(loop.turns(10), [SHORT_SLICE_MS], 'the next request is expected');
  assert.deepEqual(loop.turns(2, read(3, 9)), [SHORT_SLICE_MS]);
  assert.deepEqual(loop.turns(2, read(9, 0)), [3]);
  assert.deepEqual(loop.turns(500), [TURN_BUDGET_MS / 2]);
});

test('a large read takes short slices even on an idle member', () => {
  assert.deepEqual(new EventLoop('bulk').turns(3), [SHORT_SLICE_MS]);
});

test('each loop gets one step however long the others take, and a limited number however short they are', () => {
  const loop = new EventLoop();
  loop.start('committed', 64);
  loop.start('maintenance', 32);
  loop.start('request', 1 / MAX_SLICE_STEPS / 2);
  assert.deepEqual(loop.turns(3), [64, 32, 1 / 2]);
});

test('the rate of new connections does not depend on the length of a turn, and sliced work keeps a share', () => {
  for (const stepMs of [STEP_MS, 4, 30]) {
    const loop = new EventLoop();
    loop.start('committed', stepMs);
    const connections = 10_000;
    loop.turns(connections, () => {
      loop.now += STEP_MS;
      schedulerOf(loop).pacer.accepted();
    });
    const share = (connections * STEP_MS) / loop.now;
    assert.ok(share > 0.6 && share < 0.8, `${share} of the time with steps of ${stepMs} ms`);
    assert.ok(loop.turns(2)[0]! >= TURN_BUDGET_MS, 'the pause ends with the backlog');
  }
});

test('endless new connections leave most of the time to sliced work, and a later crowd is favoured again', () => {
  const loop = new EventLoop();
  loop.start('committed', TURN_BUDGET_MS);
  const acceptShare = (connections: number) => {
    const startMs = loop.now;
    loop.turns(connections, () => {
      loop.now += 0.25;
      schedulerOf(loop).pacer.accepted();
    });
    return (connections * 0.25) / (loop.now - startMs);
  };
  for (const restMs of [3_600_000, 30_000]) {
    loop.turns(2);
    loop.now += restMs;
    const [crowd, , churn] = [acceptShare(10_000), acceptShare(10_000), acceptShare(2000)];
    assert.ok(crowd > 0.7 && churn > 0.1 && churn < 0.15, `${crowd}, ${churn}`);
  }
});

test('single connections pause nothing, and an idle scheduler lets the event loop sleep', () => {
  const loop = new EventLoop('committed');
  for (let turn = 0; turn < 10; turn++)
    assert.deepEqual(
      loop.turns(1, () => turn % 2 === 0 && schedulerOf(loop).pacer.accepted()),
      [TURN_BUDGET_MS],
    );
  const idle = new EventLoop();
  schedulerOf(idle).pacer.accepted();
  new TurnBudget(idle).admits();
  idle.turns(2);
  assert.deepEqual([idle.deferred.length, schedulerOf(idle).open.size], [0, 0]);
});

test('steps wait in order and for a later turn, also after one has thrown', () => {
  const loop = new EventLoop();
  const budget = new TurnBudget(loop);
  let order = '';
  budget.wait(() => assert.fail('a fault'));
  budget.wait(() => {
    order += 'a';
    budget.wait(() => (order += 'c'));
  });
  budget.wait(() => (order += 'b'));
  assert.throws(() => loop.turns(1), /a fault/);
  loop.turns(2, () => (order += ' '));
  assert.equal(order, ' ab c');
});

test('a stall of the event loop causes no longer pause than a long turn', () => {
  const pausedTurns = (stepMs: number) => {
    const loop = new EventLoop();
    loop.start('committed', stepMs);
    const accept = () => {
      loop.now++;
      schedulerOf(loop).pacer.accepted();
    };
    loop.turns(2, accept);
    let turns = 0;
    while (loop.turns(1, accept)[0] === 0) turns++;
    return turns;
  };
  assert.deepEqual([50, 5000].map(pausedTurns), [100, 100]);
});

test('a pause expires if its deferred call is lost, as under fake timers', () => {
  for (const jumpMs of [1000, -1000]) {
    const loop = new EventLoop('committed');
    loop.turns(2, () => schedulerOf(loop).pacer.accepted());
    loop.deferred.length = 0;
    assert.equal(new TurnBudget(loop).admits(), false);
    loop.now += jumpMs;
    assert.equal(new TurnBudget(loop).admits(), true);
  }
});
