import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { GrpcCode, sleep, systemClock } from '@quorate/base';
import { combinations } from '@quorate/base/testing';
import { GrpcError } from '@quorate/wire';
import { abortable, aborted } from '../../common/abort.ts';
import {
  CLEANUP_WAIT_MS,
  JOB_CANDIDATES,
  PUSH_MARKER_TTL_SECONDS,
  QUEUE_STANDBY_MS,
  REFUSED_PAUSE_MS,
  RELEASE_TIMEOUT_MS,
  SLOW_HANDLER_MS,
} from '../../common/limits.ts';
import { Background } from '../../connection/background.ts';
import { NotAppliedError, OutcomeUnknownError } from '../../connection/request-error.ts';
import { refusal, setUp } from '../../testing/memory-cluster.ts';
import type { ConsumeOptions, JobHandler } from './consumer.ts';
import { WorkQueue } from './work-queue.ts';

function queues(t: TestContext) {
  const world = setUp(t);
  const { cluster, scope, onError } = world;
  const handled: string[] = [];
  return {
    ...world,
    queue: new WorkQueue(scope, 'q'),
    consume: (name: string, options: ConsumeOptions = {}, work: JobHandler<string> = () => {}) =>
      new WorkQueue(cluster.connect(name), 'q').consume(
        (job, signal) => {
          handled.push(`${name}:${job.value}@${cluster.clock.nowMs()}`);
          return work(job, signal);
        },
        { onError, ...options },
      ),
    async handledIn(ms: number): Promise<string> {
      await cluster.pass(ms);
      return handled.splice(0).join(' ');
    },
    /** The clients that have looked for jobs since the last call. */
    surveyors: (): string =>
      [...new Set(cluster.requests.splice(0).filter((request) => request.endsWith('txn')))]
        .map(([name]) => name)
        .sort()
        .join(''),
  };
}

const fail = (): never => assert.fail('broken');
const hang: JobHandler<string> = (_job, signal) => abortable(signal, new Promise(() => {}));

test('jobs are delivered once, in order and when due, also if every request is resent', async (t) => {
  const { cluster, queue, consume, handledIn, reports } = queues(t);
  cluster.resends = true;
  cluster.write('q/jobs/jobs/nested', 'nested');
  for (const [value, delayMs] of [0, 10, 0, 7000].entries()) await queue.push(`${value}`, { delayMs });
  await cluster.pass(10);
  const task = consume('a');
  assert.equal(await handledIn(1000), 'a:0@10 a:1@10 a:2@10');
  await queue.push('4', { delayMs: 90 });
  assert.equal(await handledIn(9000), 'a:4@1100 a:3@7000');
  await task.stop();
  assert.deepEqual(
    [cluster.values('q/de'), cluster.values('q/idle'), cluster.leases.size, reports(), cluster.warnings],
    [[], [], 1, '', []],
  );
  await cluster.expectIdle();
});

test('pushes share a lease for half of its time, and repeat only what was certainly not applied', async (t) => {
  const { cluster, queue } = queues(t);
  for (const ms of [0, PUSH_MARKER_TTL_SECONDS * 500, 1]) {
    await cluster.pass(ms);
    await queue.push('');
    assert.equal(cluster.leases.size, ms === 1 ? 2 : 1);
  }
  cluster.revoke(2n);
  await queue.push('');
  for (const error of [
    refusal('noLeader'),
    new OutcomeUnknownError(refusal('leaseNotFound') as GrpcError),
    refusal('leaseNotFound'),
  ]) {
    cluster.fail(/txn/, error, 1);
    await assert.rejects(queue.push(''), error);
  }
  assert.equal(await queue.size(), 4);
});

test('a failing job waits ever longer and becomes a dead letter, as does one that nobody acknowledges', async (t) => {
  const { cluster, queue, consume, handledIn, reports } = queues(t);
  cluster.resends = true;
  await queue.push('crashes');
  for (let count = 0; count < 4; count++) await (await queue.take()).release();
  await queue.push('x');
  await using _task = consume(
    'a',
    { retryDelayMs: 100, maxRetryDelayMs: 300, maxDeliveries: 4, jobTimeoutMs: 1 },
    hang,
  );
  assert.equal(await handledIn(5000), 'a:x@0 a:x@101 a:x@302 a:x@603');
  assert.match(reports(), /^.*not acknowledged in 4 deliveries(\nTimeoutError.*){4}$/);
  cluster.write('q/dead/jobs/nested', '');
  const dead: string[] = [];
  for await (const { value, deliveries } of queue.deadLetters.list()) dead.push(`${value} ${deliveries}`);
  assert.deepEqual([dead, await queue.size()], [['crashes 4', 'x 4'], 0]);
  const first = await queue.deadLetters.list().next();
  const second = await queue.deadLetters.list({ startAfter: first.value?.id }).next();
  assert.equal(second.value?.value, 'x');
  for (const options of [{ maxRetryDelayMs: 1 }, { maxDeliveries: 0 }, { jobTimeoutMs: 2 ** 31 }])
    assert.throws(() => consume('a', options), RangeError);
  assert.throws(() => queue.consume('handler' as never), TypeError);
});

test('a failed job that cannot be moved stays claimed for a while, and a lost one is neither moved nor deleted', async (t) => {
  const { cluster, queue, consume, handledIn, reports } = queues(t);
  await queue.push('x');
  cluster.fail(/delayed/, refusal('noSpace'), 1);
  await using _task = consume('a', { retryDelayMs: 10 }, async (job) => {
    if (job.deliveries === 2 || job.deliveries === 3) cluster.revoke(job.claim.lease);
    if (job.deliveries === 4) await job.release();
    if (job.deliveries === 5) await job.ack();
    if (job.deliveries < 3) fail();
  });
  assert.equal(await handledIn(5000), 'a:x@0 a:x@1000 a:x@1000 a:x@1000 a:x@1000');
  assert.match(reports(), /^.*broken\n.*space exceeded\n.*broken\nClaimLostError.*$/);
  assert.deepEqual([await queue.size(), cluster.leases.size], [0, 2]);
});

test("a job's outcome is stored after an outage, and an acknowledgment also during a stop", async (t) => {
  const { cluster, queue, consume, handledIn } = queues(t);
  for (const { value, drain, failures } of [
    { value: 'good', failures: 20 },
    { value: 'bad', failures: 20 },
    { value: 'good', drain: true, failures: 20 },
    { value: 'good', drain: false, failures: 12 },
  ]) {
    await queue.push(value);
    await using task = consume('a', { maxDeliveries: 1 }, () => {
      cluster.fail(/txn/, refusal('noLeader'), failures);
      if (value === 'bad') fail();
    });
    await cluster.pass();
    if (drain !== undefined) void task.stop({ drain });
    assert.match(await handledIn(6000), /^\S+$/);
    assert.equal(await queue.size(), 0);
  }
  assert.deepEqual(
    cluster.values('q/dead/').map((letter) => letter.includes('broken')),
    [true],
  );
  await cluster.expectIdle();
});

test('a drain repeats an acknowledgment after every kind of passing refusal', async (t) => {
  const { cluster, queue, consume } = queues(t);
  const shed = new NotAppliedError(new GrpcError(GrpcCode.Unavailable, 'there is no connection available'));
  for (const error of [shed, refusal('tooManyRequests'), refusal('timeout')]) {
    await queue.push('x');
    const task = consume('a', {}, () => cluster.fail(/txn/, error, 20));
    await cluster.pass();
    await Promise.all([task.stop({ drain: true }), cluster.pass(6000)]);
    assert.equal(await queue.size(), 0, error.message);
  }
  await cluster.expectIdle();
});

test('a stop during an outage leaves a failed job in the queue, and reports both errors', async (t) => {
  const { cluster, queue, consume, reports } = queues(t);
  await queue.push('x');
  for (const drain of [true, false]) {
    const task = consume('a', {}, () => {
      cluster.fail(/delayed/, refusal('noLeader'));
      fail();
    });
    await cluster.pass();
    await Promise.all([task.stop({ drain }), cluster.pass(CLEANUP_WAIT_MS)]);
    assert.match(reports(), /broken\n.*no leader$/);
    assert.deepEqual([cluster.values('q/jobs/'), cluster.values('q/claims/')], [['x'], []]);
  }
  await cluster.expectIdle();
});

test('refused acknowledgments are repeated until the claim is lost, or the consumer is stopped', async (t) => {
  const { cluster, queue, consume, handledIn, reports } = queues(t);
  await queue.push('x');
  const task = consume('a', {}, () => cluster.fail(/txn/, refusal('tooManyRequests')));
  assert.equal(await handledIn(60_000), 'a:x@0');
  cluster.intercept = (_request, apply) => apply();
  for (const [id, { onLost }] of cluster.keepers) {
    onLost();
    cluster.revoke(id);
  }
  assert.match(await handledIn(1000), /^a:x@\d+$/);
  assert.match(reports(), /ClaimLostError/);
  await Promise.all([task.stop(), cluster.pass(1000)]);
  assert.deepEqual([cluster.values('q/jobs/'), cluster.values('q/claims/')], [['x'], []]);
  await cluster.expectIdle();
});

test('no stop waits for a refusal that an operator must resolve', async (t) => {
  const { cluster, queue, consume } = queues(t);
  await queue.push('x');
  for (const { reason, drain, body, afterMs } of combinations({
    reason: ['corrupt', 'noSpace', 'prefixQuotaExceeded'] as const,
    drain: [true, false],
    body: [() => {}, fail],
    afterMs: [0, 20_000],
  })) {
    const task = consume('a', {}, () => {
      cluster.fail(/txn/, refusal(reason));
      body();
    });
    task.done.catch(() => {});
    await cluster.pass(afterMs);
    let hasReturned = false;
    void task.stop({ drain }).then(() => (hasReturned = true));
    await cluster.pass(REFUSED_PAUSE_MS);
    assert.ok(hasReturned, `${reason}, drain ${drain}, after ${afterMs} ms`);
    await Promise.all([task.stop(), cluster.pass(REFUSED_PAUSE_MS)]);
    cluster.intercept = (_request, apply) => apply();
    assert.deepEqual([cluster.values('q/jobs/'), cluster.values('q/claims/')], [['x'], []]);
  }
  await cluster.expectIdle();
});

test('a drain waits for one TTL if writes time out while the claim is renewed', async (t) => {
  const { cluster, queue, consume } = queues(t);
  await queue.push('x');
  const task = consume('a', { ttlSeconds: 30 }, () => cluster.fail(/txn/, refusal('timeout')));
  await cluster.pass();
  let hasReturned = false;
  void task.stop({ drain: true }).then(() => (hasReturned = true));
  await cluster.pass(29_000);
  assert.equal(hasReturned, false);
  await cluster.pass(2000);
  assert.equal(hasReturned, true);
  await cluster.expectIdle();
});

test('in an outage, a stop waits for no more than the first attempt and the release of a finished job', async (t) => {
  const attemptMs = 3000;
  for (const { value, stopMs } of combinations({ value: ['good', 'bad'], stopMs: [0, 4000, 20_000] })) {
    await t.test(`${value}, stopped after ${stopMs} ms`, async (t) => {
      const { cluster, queue, consume } = queues(t);
      await queue.push(value);
      const task = consume('a', { ttlSeconds: 60 }, () => {
        cluster.intercept = async (request) => {
          await sleep(systemClock, request.includes('txn') ? attemptMs : RELEASE_TIMEOUT_MS);
          throw refusal('noLeader');
        };
        if (value === 'bad') fail();
      });
      await cluster.pass();
      let hasReturned = false;
      void task.stop({ drain: true });
      await cluster.pass(stopMs);
      void task.stop().then(() => (hasReturned = true));
      const endMs = attemptMs + (value === 'good' ? RELEASE_TIMEOUT_MS : 0);
      // A timer of 0 ms takes 1 ms.
      await cluster.pass(Math.max(endMs - stopMs, CLEANUP_WAIT_MS + 1));
      assert.ok(hasReturned);
    });
  }
});

test('a stop returns a running job, and a drain finishes even one that is just being claimed', async (t) => {
  const { cluster, queue, consume, handledIn, reports } = queues(t);
  for (const value of 'xy') await queue.push(value);
  const stopped = consume('a', { concurrency: 2, maxDeliveries: 1 }, (job, signal) =>
    job.value === 'x' ? hang(job, signal) : aborted(signal).then(fail),
  );
  cluster.wallOffsetMs -= 20_000;
  assert.equal(await handledIn(SLOW_HANDLER_MS), 'a:x@0 a:y@0');
  assert.match(cluster.warnings.join('\n'), /^.*set back by 20 s.*\n.*has no jobTimeoutMs.*$/);
  await stopped.stop();
  assert.match(reports(), /^.*broken$/);
  cluster.delay(/claims/, 100);
  for (const drain of [false, true]) {
    const task = consume('b');
    await cluster.pass();
    void task.stop({ drain });
    assert.equal(await handledIn(100), drain ? 'b:x@30200' : '');
  }
  assert.deepEqual([cluster.values('q/jobs/'), cluster.values('q/claims/')], [['y'], []]);
  await cluster.expectIdle();
});

test('only the first idle clients and the newest look at the queue, and they stand in for those that froze', async (t) => {
  const { cluster, queue, consume, handledIn, surveyors } = queues(t);
  const tasks = [...'abcde'].map((name) => consume(name));
  await cluster.pass();
  surveyors();
  assert.deepEqual([await handledIn(1000), surveyors()], ['', 'e']);
  tasks.push(consume('f'));
  await cluster.pass(1000);
  surveyors();
  assert.deepEqual([await handledIn(8000), surveyors()], ['', '']);
  await queue.push('x');
  assert.deepEqual([await handledIn(0), surveyors().replace('d', '')], ['a:x@10000', 'abcf']);
  await cluster.pass(1000);
  cluster.delay(/^[bcd] txn$/, 1000);
  await queue.push('y');
  assert.equal(await handledIn(2000), `a:y@${11_000 + QUEUE_STANDBY_MS}`);
  await Promise.all(tasks.map((task) => task.stop({ drain: true })));
  await cluster.expectIdle();
});

test('a waiting client takes over when the one before it leaves, and looks again only if a job may be free', async (t) => {
  const { cluster, queue, consume, handledIn, surveyors } = queues(t);
  for (const value of 'xy') await queue.push(value);
  const [x, y] = [await queue.take(), await queue.take()];
  cluster.write('q/idle/frozen', '');
  await using _task = consume('b');
  await cluster.pass(1000);
  surveyors();
  await x.ack();
  assert.deepEqual([await handledIn(0), surveyors()], ['', 'a']);
  await y.release();
  await cluster.pass(100);
  const again = await queue.take();
  await cluster.pass(900);
  await again.release();
  assert.equal(await handledIn(100), '');
  cluster.write('q/idle/frozen');
  assert.equal(await handledIn(0), 'b:y@2100');
});

test('a wait outlasts outages, a lost place and a compaction, and ends with a permanent error', async (t) => {
  const { cluster, scope, queue, consume, handledIn, reports } = queues(t);
  const failWatch = (name: 'compacted' | 'permissionDenied'): void =>
    [...cluster.watches].find(({ range }) => range.rangeEnd)!.fail(refusal(name));
  const task = consume('b', { concurrency: 2 });
  for (const happen of [
    () => failWatch('compacted'),
    () => cluster.revoke([...cluster.keepers.keys()][0]!),
    () => cluster.fail(/claims/, refusal('noLeader'), 3),
  ]) {
    await cluster.pass();
    happen();
    await queue.push('x');
    assert.match(await handledIn(1000), /^b:x@\d+$/);
  }
  assert.equal(reports(), String(refusal('noLeader')));
  failWatch('permissionDenied');
  await assert.rejects(task.done, { reason: 'permissionDenied' });
  assert.equal(reports(), String(refusal('permissionDenied')));

  const { revokedOnClose } = Background.of(scope.client);
  const [refused, served] = [assert.rejects(queue.take(), { reason: 'leaseTtlTooLarge' }), queue.take()];
  await cluster.pass();
  assert.equal(revokedOnClose.size, 1);
  cluster.fail(/grant/, refusal('leaseTtlTooLarge'), 1);
  await queue.push('x');
  await Promise.all([refused, (await served).ack()]);
  cluster.fail(/idle/, refusal('permissionDenied'));
  await assert.rejects(queue.take(), { reason: 'permissionDenied' });
  await cluster.expectIdle();
  assert.equal(revokedOnClose.size, 0);
});

test('a free job is found after any number of claimed ones, and competitors each get their own', async (t) => {
  const { cluster, queue } = queues(t);
  for (let count = 0; count < JOB_CANDIDATES; count++)
    cluster.write(`q/claims/${await queue.push('claimed')}`, '');
  for (const value of 'wxyz') await queue.push(value);
  const jobs = await Promise.all([...'abcd'].map((name) => new WorkQueue(cluster.connect(name), 'q').take()));
  assert.equal(jobs.map(({ value }) => value).join(''), 'wxyz');
  assert.equal(cluster.requests.filter((request) => request.includes('idle')).length, 1);
});
