import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { keepAliveTimers, sleep } from '@quorate/base';
import { abortable, aborted } from '../../common/abort.ts';
import { CLAIM_CHECK_MS, SLOW_HANDLER_MS } from '../../common/limits.ts';
import { refusal, setUp } from '../../testing/memory-cluster.ts';
import type { ConsumeOptions } from './consumer.ts';
import { WorkQueue } from './work-queue.ts';

/** A job's value is its name, a colon and its duration in milliseconds. The job `bad` fails. */
function workers(t: TestContext) {
  const { cluster, scope, onError, reports } = setUp(t);
  const queue = new WorkQueue(scope, 'q');
  const started: string[] = [];
  return {
    cluster,
    queue,
    onError,
    reports,
    /** Pushes a job, as consumers leave it that have crashed during that many deliveries. */
    async push(value: string, crashes = 0): Promise<void> {
      const id = await queue.push(value);
      for (let count = 0; count < crashes; count++) cluster.write(`q/deliveries/${id}`, '');
    },
    consume: (options: ConsumeOptions = {}) =>
      queue.consume(
        async ({ value }, signal) => {
          const [name, durationMs] = value.split(':');
          started.push(`${name}@${cluster.clock.nowMs()}`);
          await abortable(signal, sleep(keepAliveTimers, Number(durationMs)));
          assert.notEqual(name, 'bad');
        },
        { concurrency: 4, maxDeliveries: 3, onError, ...options },
      ),
    async startedIn(ms: number): Promise<string> {
      await cluster.pass(ms);
      return started.splice(0).join(' ');
    },
  };
}

test('after a crash, each last delivery runs alone, and then the jobs run together again', async (t) => {
  const { cluster, push, consume, startedIn, reports } = workers(t);
  cluster.resends = true;
  for (const name of 'abc') await push(`${name}:100`, 2);
  const task = consume();
  assert.equal(await startedIn(250), 'a@0 b@100 c@200');
  for (const name of 'wxyz') await push(`${name}:100`, 1);
  assert.equal(await startedIn(49), '');
  assert.deepEqual(cluster.values('q/claims/'), [''], 'a crash now would count for one job');
  assert.equal(await startedIn(1000), 'w@300 x@300 y@300 z@300');
  await task.stop();
  assert.deepEqual([cluster.values('q/de'), reports()], [[], '']);
  await cluster.expectIdle();
});

test('a last delivery is not claimed before the running jobs have finished', async (t) => {
  const { cluster, push, consume, startedIn } = workers(t);
  await push('a:500');
  await push('last:100', 2);
  await using _task = consume();
  assert.equal(await startedIn(100), 'a@0');
  await push('b:100');
  assert.deepEqual([await startedIn(300), cluster.values('q/claims/')], ['', ['']]);
  assert.equal(await startedIn(1000), 'last@500 b@600');
});

test('a consumer stops waiting to run a job alone when that job is claimed, finished or deleted elsewhere', async (t) => {
  const { cluster, queue, push, consume, startedIn, reports } = workers(t);
  for (const removal of ['claimed', 'finished', 'deleted']) {
    await push('long:600000');
    await using _task = consume({ jobTimeoutMs: 3_600_000 });
    await cluster.pass();
    await push('last:100', 2);
    await cluster.pass();
    cluster.fail(/^a txn$/, refusal('noLeader'), 3);
    assert.match(await startedIn(5000), /^long@\d+$/);
    if (removal === 'deleted') cluster.write(String(cluster.entries('q/jobs/').at(-1)?.key));
    const job = removal === 'deleted' ? undefined : await new WorkQueue(cluster.connect('b'), 'q').take();
    if (removal === 'finished') await job?.ack();
    for (const name of 'xyz') await push(`${name}:100`);
    assert.match(await startedIn(CLAIM_CHECK_MS), /^x@(\d+) y@\1 z@\1$/, removal);
    await cluster.pass(600_000);
    await job?.ack();
  }
  assert.deepEqual([await queue.size(), cluster.warnings, reports()], [0, [], '']);
  await cluster.expectIdle();
});

test('a consumer warns while it leaves its slots free for long, but not while it drains', async (t) => {
  const { cluster, push, consume } = workers(t);
  await push('long:600000');
  await push('last:100', 2);
  const task = consume({ jobTimeoutMs: 3_600_000 });
  await cluster.pass(SLOW_HANDLER_MS + 1000);
  await Promise.all([task.stop({ drain: true }), cluster.pass(600_000)]);
  assert.match(cluster.warnings.join('\n'), /^.*must run alone, and job \S+ has not returned for 30 s$/);
  await cluster.expectIdle();
});

test('failed jobs that a stopping consumer of 0.10 has made ready again run together', async (t) => {
  const { cluster, consume, startedIn } = workers(t);
  for (const id of 'ab') {
    cluster.write(`q/deliveries/${id}`, '');
    cluster.write(`q/jobs/${id}`, 'bad:100');
  }
  await using _task = consume({ maxDeliveries: 2 });
  assert.equal(await startedIn(500), 'bad@0 bad@0');
});

test('first deliveries and the retries of failed jobs run together, even if they are the last', async (t) => {
  const { push, consume, startedIn } = workers(t);
  for (const [maxDeliveries, expected] of [
    [1, 'bad@0 bad@0'],
    [2, 'bad@1000 bad@1000 bad@1200 bad@1200'],
  ] as const) {
    for (let count = 0; count < 2; count++) await push('bad:100');
    await using _task = consume({ maxDeliveries, retryDelayMs: 100 });
    assert.equal(await startedIn(1000), expected);
  }
});

test('a job holds up the others for a limited time', async (t) => {
  const { cluster, push, consume, startedIn } = workers(t);
  const longMs = 3 * SLOW_HANDLER_MS;
  for (const [jobTimeoutMs, waitMs] of [
    [undefined, SLOW_HANDLER_MS],
    [2 * longMs, longMs],
    [1.5 * longMs, 0.75 * longMs],
  ] as const) {
    const startMs = cluster.clock.nowMs();
    await push(`a:${longMs}`);
    await push(`last:${longMs}`, 2);
    await using _task = consume({ jobTimeoutMs });
    await cluster.pass();
    await push('b:1');
    assert.equal(
      await startedIn(3 * longMs),
      `a@${startMs} last@${startMs + waitMs} b@${startMs + 2 * waitMs}`,
    );
  }
});

test('a drain does not start the last delivery that it was waiting for', async (t) => {
  const { cluster, queue, push, consume, startedIn, reports } = workers(t);
  await push('a:500');
  await push('last:100', 2);
  const task = consume();
  await cluster.pass(100);
  const [started] = await Promise.all([startedIn(400), task.stop({ drain: true }), task.done]);
  await cluster.expectIdle();
  await using job = await queue.take();
  assert.deepEqual([started, job.deliveries, reports()], ['a@0', 3, '']);
});

test('the idle rounds of a consumer do not each try to claim a last delivery', async (t) => {
  const { cluster, queue, push, consume, startedIn } = workers(t);
  await push('last:100', 1);
  const interrupted = await queue.take();
  await using _task = consume({ concurrency: 50 });
  await cluster.pass(1000);
  cluster.requests.length = 0;
  await interrupted.release();
  assert.equal(await startedIn(1000), 'last@1000');
  const claims = cluster.requests.filter((request) => request.includes('claims/')).length;
  assert.ok(claims <= 3, `${claims} attempts`);
});

test('a last delivery that waits for another job of its queue does not time out', async (t) => {
  const { cluster, queue, push, reports, onError } = workers(t);
  await push('parent', 1);
  const child = new AbortController();
  await using _task = queue.consume(
    async ({ value }) => {
      if (value === 'child') return child.abort();
      await queue.push('child');
      await aborted(child.signal);
    },
    { concurrency: 2, maxDeliveries: 2, jobTimeoutMs: 3000, onError },
  );
  await cluster.pass(4000);
  assert.deepEqual([cluster.values('q/jobs/'), cluster.values('q/dead/'), reports()], [[], [], '']);
});

test("the limit on a job's turn keeps the process alive until the consumer stops", async (t) => {
  const { cluster, queue, push, consume, startedIn, onError } = workers(t);
  const start = setTimeout;
  const unrefs: { callCount(): number }[] = [];
  // `setUp` restores the function.
  Reflect.set(globalThis, 'setTimeout', (fire: () => void, ms: number) => {
    const timer = start(fire, ms);
    if (ms === SLOW_HANDLER_MS) unrefs.push(t.mock.method(timer, 'unref').mock);
    return timer;
  });
  const unrefCounts = () => unrefs.map((unref) => unref.callCount());
  await push('last', 1);
  // After the acknowledgement there is no lease to renew, and the other round waits without a watch.
  const task = queue.consume((job) => job.ack().then(() => new Promise(() => {})), {
    concurrency: 2,
    maxDeliveries: 2,
    onError,
  });
  await cluster.pass(100);
  assert.deepEqual([cluster.watches.size, cluster.keepers.size, unrefCounts()], [0, 0, [0]]);
  void task.stop({ drain: true });
  assert.deepEqual(unrefCounts(), [1]);
  void task.stop();
  assert.deepEqual(unrefCounts(), [1]);

  await push('a:10');
  const next = consume();
  assert.equal(await startedIn(100), 'a@100');
  await next.stop();
  assert.deepEqual(unrefCounts(), [1, 0], 'a finished job leaves no abort listener');
});
