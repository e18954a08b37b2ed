import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keepAliveTimers, sleep } from '@quorate/base';
import { combinations } from '@quorate/base/testing';
import { aborted } from '../common/abort.ts';
import { AWAITER_CHECK_MS, SLOW_HANDLER_MS } from '../common/limits.ts';
import { Keyspace } from '../keyspace.ts';
import { refusal, setUp } from '../testing/memory-cluster.ts';
import type { DrainableTask } from './background-task.ts';

type Start = (etcd: Keyspace<string>, handler: () => unknown) => DrainableTask;

/** Each calls its handler within a second. */
const TASKS: Readonly<Record<string, Start>> = {
  lead: (etcd, handler) => etcd.lead('task', '', handler),
  schedule: (etcd, handler) => etcd.schedule('task', '* * * * * *', handler),
  consume(etcd, handler) {
    void etcd.queue('task').push('job');
    return etcd.queue('task').consume(handler, { concurrency: 2 });
  },
};

const STOPS: Readonly<Record<string, (task: DrainableTask) => unknown>> = {
  returned: (task) => task.stop(),
  drained: async (task) => void (await task.stop({ drain: true })),
  disposed: async (task) => void (await task[Symbol.asyncDispose]()),
  withOthers: (task) => Promise.all([task.stop(), task.stop()]),
  async awaitedLater(task) {
    const stopped = task.stop();
    await sleep(keepAliveTimers, 1.5 * AWAITER_CHECK_MS);
    await stopped;
  },
};

test('a handler that awaits the stop of its own task gets a warning, and the task ends', async (t) => {
  const { cluster, scope } = setUp(t);
  for (const { recipe, how } of combinations({ recipe: Object.keys(TASKS), how: Object.keys(STOPS) })) {
    let isDone = false;
    const task: DrainableTask = TASKS[recipe]!(new Keyspace(scope), () => STOPS[how]!(task));
    void task.done.then(() => (isDone = true));
    await cluster.pass(1000 + 2 * AWAITER_CHECK_MS);
    const warnings = cluster.warnings.splice(0).filter((text) => !text.includes('TicksSkippedError'));
    assert.match(
      warnings.join('\n'),
      /^.*the handler awaits stop\(\) of its own task.*$/,
      `${recipe} ${how}`,
    );
    assert.deepEqual([isDone, cluster.keepers.size, cluster.values('task/jobs/')], [true, 0, []]);
  }
  await cluster.expectIdle();
});

test('a stop that its handler does not await still waits for the handler', async (t) => {
  const { cluster, scope } = setUp(t);
  for (const [recipe, start] of Object.entries(TASKS)) {
    const events: string[] = [];
    const task: DrainableTask = start(new Keyspace(scope), async () => {
      void task.stop().then(() => events.push('stopped inside'));
      await sleep(keepAliveTimers, 5000);
      events.push('returned');
    });
    await cluster.pass(1000);
    const other = new Keyspace(scope).lead('other', '', () => task.stop().then(() => events.push('stopped')));
    await cluster.pass(5000);
    await other.stop();
    assert.deepEqual(events, ['returned', 'stopped inside', 'stopped'], recipe);
  }
  assert.doesNotMatch(cluster.warnings.join(), /stop\(\)/);
  await cluster.expectIdle();
});

test('a handler that has timed out can await a drain, which waits for the other jobs', async (t) => {
  const { cluster, scope, onError } = setUp(t);
  const queue = new Keyspace(scope).queue('q');
  const events: string[] = [];
  const task: DrainableTask = queue.consume(
    async ({ value }, signal) => {
      if (value === 'stuck') {
        await aborted(signal);
        await task.stop({ drain: true });
      } else await sleep(keepAliveTimers, 9000);
      events.push(value);
    },
    { concurrency: 2, jobTimeoutMs: 10_000, onError },
  );
  await queue.push('stuck');
  await cluster.pass(5000);
  await queue.push('sound');
  await cluster.pass(10_000);
  assert.deepEqual([events, cluster.warnings], [['sound', 'stuck'], []]);
  await cluster.expectIdle();
});

test('a stop gives up on the handlers that await one, and waits until the other jobs are acknowledged', async (t) => {
  const { cluster, scope } = setUp(t);
  const queue = new Keyspace(scope).queue('q');
  const stops = {
    ...STOPS,
    limited: (task: DrainableTask) =>
      Promise.race([task.stop({ drain: true }), sleep(keepAliveTimers, 9000)]),
  };
  for (const [how, stop] of Object.entries(stops)) {
    for (const value of ['stops', 'stops', 'works']) await queue.push(value);
    const unfinished: string[][] = [];
    const task: DrainableTask = queue.consume(
      async ({ value }) => {
        await sleep(keepAliveTimers, value === 'works' ? 5000 : 100);
        if (value === 'works') return cluster.fail(/txn/, refusal('noLeader'), 6);
        await stop(task);
        unfinished.push(cluster.values('q/jobs/').filter((job) => job === 'works'));
      },
      { concurrency: 4, onError() {} },
    );
    await cluster.pass(9000);
    assert.deepEqual([unfinished, await queue.size()], [[[], []], 0], how);
  }
  await cluster.expectIdle();
});

test('handlers that share the promise of a stop wait for the other jobs, and other code for the whole task', async (t) => {
  const { cluster, scope } = setUp(t);
  const queue = new Keyspace(scope).queue('q');
  for (const { drain, joinMs } of combinations({ drain: [true, false], joinMs: [200, 2500] })) {
    for (const ms of [100, joinMs, joinMs, 8000]) await queue.push(String(ms));
    const events: string[] = [];
    let shared: Promise<void> | undefined;
    const stop = (): Promise<void> => (shared ??= task.stop({ drain }));
    const task: DrainableTask = queue.consume(
      async ({ value }) => {
        await sleep(keepAliveTimers, Number(value));
        if (value === '8000') return events.push('worked');
        await stop();
        await sleep(keepAliveTimers, 100);
        return events.push('inside');
      },
      { concurrency: 4 },
    );
    await cluster.pass(4000);
    void stop().then(() => events.push('outside'));
    await cluster.pass(7000);
    assert.deepEqual([events, await queue.size()], [['worked', 'inside', 'inside', 'inside', 'outside'], 0]);
  }
  await cluster.expectIdle();
});

test('a stop returns if other code joins a function in which a handler awaits it', async (t) => {
  const { cluster, scope } = setUp(t);
  const queue = new Keyspace(scope).queue('q');
  for (const drains of [[true], [true, false], [true, false, false]]) {
    for (const ms of [100, 3500, 3500]) await queue.push(String(ms));
    let shared: Promise<void> | undefined;
    const shutDown = async (): Promise<void> => {
      for (const drain of drains) await Promise.race([task.stop({ drain }), new Promise(() => {})]);
    };
    const task: DrainableTask = queue.consume(
      async ({ value }) => {
        await sleep(keepAliveTimers, Number(value));
        shared ??= shutDown();
        await shared;
      },
      { concurrency: 3 },
    );
    await cluster.pass(3500 + (drains.length + 1) * AWAITER_CHECK_MS);
    assert.equal(await queue.size(), 0, `${drains.length} stops`);
  }
  await cluster.expectIdle();
});

test('a stop waits for a handler that no longer awaits its own call', async (t) => {
  const { cluster, scope } = setUp(t);
  const queue = new Keyspace(scope).queue('q');
  const events: string[] = [];
  for (const value of ['impatient', 'patient']) await queue.push(value);
  const task: DrainableTask = queue.consume(
    async ({ value }) => {
      if (value === 'impatient') {
        await Promise.race([task.stop({ drain: true }), sleep(keepAliveTimers, 1500)]);
        await sleep(keepAliveTimers, 8000);
      } else {
        await sleep(keepAliveTimers, 3000);
        await task.stop({ drain: true });
      }
      events.push(value);
    },
    { concurrency: 2 },
  );
  await cluster.pass(2500);
  void task.stop({ drain: true }).then(() => events.push('outside'));
  await cluster.pass(9500);
  assert.deepEqual(events, ['impatient', 'patient', 'outside']);
  await cluster.expectIdle();
});

test('equal errors of a handler have equal stack traces, also after a check for a circular wait', async (t) => {
  const { cluster, scope } = setUp(t);
  const etcd = new Keyspace(scope);
  const starts: ((...args: Parameters<Start>) => DrainableTask | undefined)[] = [
    ...Object.values(TASKS),
    (_etcd, handler) => void etcd.withLock('l', () => etcd.semaphore('s', 1).withPermit(handler)),
  ];
  for (const start of starts) {
    const traces: unknown[] = [];
    const handler = async (): Promise<void> => {
      await sleep(keepAliveTimers, 3 * AWAITER_CHECK_MS);
      traces.push(new Error('failed').stack);
    };
    for (const count of [1, 2]) {
      const tasks = Array.from({ length: count }, () => start(etcd, handler));
      await cluster.pass(1000);
      await Promise.all([...tasks.map((task) => task?.stop()), cluster.pass(10_000)]);
    }
    assert.deepEqual([traces.length > 1, new Set(traces).size], [true, 1]);
  }
});

test('a long drain does not warn', async (t) => {
  const { cluster, scope } = setUp(t);
  const queue = new Keyspace(scope).queue('q');
  const longMs = 3 * SLOW_HANDLER_MS;
  const task = queue.consume(() => sleep(keepAliveTimers, longMs), { jobTimeoutMs: 2 * longMs });
  await queue.push('job');
  await cluster.pass(1000);
  await Promise.all([task.stop({ drain: true }), cluster.pass(longMs)]);
  assert.deepEqual([cluster.values('q/jobs/'), cluster.warnings], [[], []]);
});

test('a circular wait that is not in the stack trace is reported as a slow handler', async (t) => {
  const { cluster, scope } = setUp(t);
  for (const [recipe, start] of Object.entries(TASKS)) {
    const task: DrainableTask = start(new Keyspace(scope).namespace(recipe), () => {
      void task.stop();
      return task.done;
    });
    await cluster.pass(SLOW_HANDLER_MS + 2000);
    assert.match(cluster.warnings.splice(0).join('\n'), new RegExp(`^${recipe}.* has not returned for`, 'm'));
  }
});

test('a claim that is requested inside itself warns once, and keeps waiting', async (t) => {
  const { cluster } = setUp(t);
  const timeoutMs = 2 * SLOW_HANDLER_MS;
  const nested: ((etcd: Keyspace<string>) => Promise<unknown>)[] = [
    (etcd) => etcd.withLock('a/l', () => etcd.namespace('a/').withLock('l', () => {}, { timeoutMs })),
    (etcd) => etcd.withLeadership('a/l', '', () => etcd.campaign('a/l', '', { timeoutMs })),
    (etcd) => etcd.semaphore('a/l', 1).withPermit(() => etcd.semaphore('a/l', 1).acquire({ timeoutMs })),
  ];
  for (const request of nested) {
    const etcd = new Keyspace(cluster.connect());
    for (let count = 0; count < 2; count++) {
      const outcome = assert.rejects(request(etcd), { name: 'TimeoutError' });
      await cluster.pass(AWAITER_CHECK_MS);
      assert.equal(cluster.warnings.length, 1);
      await Promise.all([outcome, cluster.pass(timeoutMs)]);
    }
    assert.match(cluster.warnings.splice(0).join('\n'), /^"a\/l" is requested inside itself.*$/);
  }
  await cluster.expectIdle();
});

test('a lock that waits for its own client warns only if one holder without a body keeps it for long', async (t) => {
  const { cluster, scope } = setUp(t);
  const etcd = new Keyspace(scope);
  const hold = async (): Promise<void> => {
    await using _lock = await etcd.lock('l');
    await sleep(keepAliveTimers, SLOW_HANDLER_MS - 1);
  };
  let next: Promise<unknown> | undefined;
  const first = etcd.withLock('l', () => {
    next = Promise.all([hold(), hold()]);
    return sleep(keepAliveTimers, 2 * SLOW_HANDLER_MS);
  });
  const leadership = await etcd.campaign('e', '');
  const standby = etcd.campaign('e', '');
  await cluster.pass(4 * SLOW_HANDLER_MS);
  await Promise.all([first, next, leadership.release(), (await standby).release()]);
  assert.deepEqual(cluster.warnings, []);

  for (const lock of [await etcd.lock('m'), await etcd.tryLock('n')]) {
    const again = etcd.lock(String(lock!.key).slice(0, 1));
    await cluster.pass(2 * SLOW_HANDLER_MS);
    assert.match(cluster.warnings.splice(0).join('\n'), /^.*has waited 30 s .* not reentrant.*$/);
    await lock!.release();
    await (await again).release();
  }
  await cluster.expectIdle();
});

test('a check takes one stack trace for any number of holders, and restores the settings of Error', async (t) => {
  const { cluster, scope } = setUp(t);
  const semaphore = new Keyspace(scope).semaphore('s', 5);
  const hold = (): Promise<void> => semaphore.withPermit(() => sleep(keepAliveTimers, 5000));
  const holders = Array.from({ length: 5 }, hold);
  await cluster.pass();
  holders.push(hold());
  const { prepareStackTrace, stackTraceLimit } = Error;
  const set = t.mock.method(Reflect, 'set');
  await cluster.pass(AWAITER_CHECK_MS);
  const limits = set.mock.calls.filter((call) => call.arguments[1] === 'stackTraceLimit');
  assert.deepEqual(
    limits.map((call) => call.arguments[2]),
    [Number.POSITIVE_INFINITY, stackTraceLimit],
  );
  assert.equal(Error.prepareStackTrace, prepareStackTrace);
  await Promise.all([...holders, cluster.pass(10_000)]);
});

test('a waiter looks at the holders rarely, and still notices a request that is awaited late', async (t) => {
  const { cluster, scope } = setUp(t);
  const etcd = new Keyspace(scope);
  const set = t.mock.method(Reflect, 'set');
  const outcome = assert.rejects(
    etcd.withLock('l', async () => {
      const inner = etcd.lock('l', { timeoutMs: 2 * SLOW_HANDLER_MS });
      await sleep(keepAliveTimers, SLOW_HANDLER_MS / 2);
      await inner;
    }),
    { name: 'TimeoutError' },
  );
  await cluster.pass(SLOW_HANDLER_MS);
  assert.match(cluster.warnings.splice(0).join('\n'), /^"l" is requested inside itself.*$/);
  const traces = set.mock.calls.filter(({ arguments: [, , limit] }) => limit === Number.POSITIVE_INFINITY);
  assert.equal(traces.length, 2);
  await Promise.all([outcome, cluster.pass(SLOW_HANDLER_MS)]);
});
