// Jobs share requests and leases, and each still ends as it would have alone.
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { GrpcError } from '@quorate/wire';
import { aborted } from '../../common/abort.ts';
import { WATCH_JOB_AFTER_MS } from '../../common/limits.ts';
import { OutcomeUnknownError } from '../../connection/request-error.ts';
import { Transaction } from '../../keyspace/transaction.ts';
import { refusal, setUp } from '../../testing/memory-cluster.ts';
import type { Claim } from '../claim.ts';
import { WorkQueue } from './work-queue.ts';

function queues(t: TestContext) {
  const world = setUp(t);
  const queue = new WorkQueue(world.scope, 'q');
  return {
    ...world,
    queue,
    push: (values: Iterable<unknown>) => Promise.all([...values].map((value) => queue.push(`${value}`))),
    writes: () => world.cluster.requests.splice(0).filter((request) => /grant|revoke|txn q/.test(request)),
  };
}

const lostResponse = (): Error => new OutcomeUnknownError(refusal('timeout') as GrpcError);

test('a backlog takes few requests, and no job is claimed without a free slot', async (t) => {
  const { cluster, queue, push, writes, onError, reports } = queues(t);
  cluster.resends = true;
  await push(Array(600).keys());
  assert.ok(writes().length < 50);
  let mostClaims = 0;
  cluster.intercept = (_request, apply) => {
    const response = apply();
    mostClaims = Math.max(mostClaims, cluster.entries('q/claims/').length);
    return response;
  };
  const handled: number[] = [];
  const task = queue.consume(({ value }) => handled.push(Number(value)), { concurrency: 10, onError });
  await cluster.pass(10);
  await task.stop();
  assert.deepEqual(handled, [...Array(600).keys()]);
  assert.deepEqual([mostClaims, await queue.size(), cluster.values('q/de'), reports()], [10, 0, [], '']);
  assert.ok(writes().length < 120);
  await cluster.expectIdle();
});

test('clients that share a backlog run each job once', async (t) => {
  const { cluster, queue, push } = queues(t);
  await push(Array(500).keys());
  const handled = new Map<string, string>();
  const tasks = [...'bcd'].map((name) =>
    new WorkQueue(cluster.connect(name), 'q').consume(
      ({ value }) => handled.set(value, (handled.get(value) ?? '') + name),
      { concurrency: 4 },
    ),
  );
  await cluster.pass(1000);
  await Promise.all(tasks.map((task) => task.stop()));
  assert.deepEqual([handled.size, await queue.size()], [500, 0]);
  assert.deepEqual(new Set(handled.values()), new Set('bcd'));
  await cluster.expectIdle();
});

test('a refused push fails alone', async (t) => {
  const { cluster, queue } = queues(t);
  cluster.fail(/bad/, refusal('requestTooLarge'));
  const results = await Promise.allSettled(['a', 'bad', 'b', 'c'].map((id) => queue.push(id, { id })));
  assert.deepEqual(
    results.map(({ status }) => status === 'fulfilled'),
    [true, false, true, true],
  );
  assert.deepEqual(cluster.values('q/jobs/'), ['a', 'b', 'c']);
});

test('ifHeld fails once a delivery has ended, although its consumer has the job again beside an older one', async (t) => {
  const { cluster, scope, queue, push } = queues(t);
  await push(['long', 'again']);
  const claims: Claim[] = [];
  const task = queue.consume(
    async (job, signal) => {
      if (job.value === 'again') claims.push(job.claim);
      if (job.value === 'again' && job.deliveries === 1) return job.release();
      await aborted(signal);
      signal.throwIfAborted();
    },
    { concurrency: 2 },
  );
  await cluster.pass(1000);
  const isHeld = async (claim: Claim) => (await new Transaction(scope).ifHeld(claim).commit()).succeeded;
  assert.deepEqual(await Promise.all(claims.map(isHeld)), [false, true]);
  await task.stop();
  assert.deepEqual([cluster.values('q/claims/'), await queue.size()], [[], 2]);
  await cluster.expectIdle();
});

test('a claim whose outcome is unknown does not leave its job claimed beside a long one', async (t) => {
  for (const when of ['before', 'after', 'after the job has ended']) {
    await t.test(`it is applied ${when}`, async (t) => {
      const { cluster, queue, push, onError } = queues(t);
      await push(['long', 'quick', 'doubtful']);
      const [, , id] = cluster.entries('q/jobs/').map(({ key }) => String(key).split('/').at(-1));
      let late: (() => unknown) | undefined;
      cluster.intercept = (request, apply) => {
        if (late !== undefined || !request.includes(`claims/${id}`)) return apply();
        late = apply;
        if (when === 'before') apply();
        return Promise.reject(lostResponse());
      };
      const runs: string[] = [];
      const task = queue.consume(
        async (job, signal) => {
          runs.push(`${job.value}#${job.deliveries}`);
          if (job.value === 'long') await aborted(signal);
          if (job.value !== 'doubtful' || job.deliveries > 1) return;
          await job.release();
          if (when !== 'before' && when !== 'after') late?.();
        },
        { concurrency: 2, onError },
      );
      await cluster.pass();
      if (when === 'after') late?.();
      await cluster.pass(2000);
      assert.deepEqual(runs, ['long#1', 'quick#1', 'doubtful#1', 'doubtful#2']);
      await task.stop();
      await cluster.expectIdle();
    });
  }
});

test('a job whose key is deleted loses its claim, and the job beside it does not', async (t) => {
  const { cluster, queue, push, onError, reports } = queues(t);
  await push('ab');
  const signals: AbortSignal[] = [];
  const task = queue.consume((_job, signal) => aborted(signals[signals.push(signal) - 1]!), {
    concurrency: 2,
    onError,
  });
  await cluster.pass();
  cluster.write(String(cluster.entries('q/claims/')[0]?.key));
  await cluster.pass(WATCH_JOB_AFTER_MS);
  assert.deepEqual(
    signals.slice(0, 2).map(({ reason }) => reason?.name),
    ['ClaimLostError', undefined],
  );
  assert.match(reports(), /^ClaimLostError/);
  await task.stop();
  await cluster.expectIdle();
});

test('an acknowledgment that comes too late fails, also if another consumer has finished the job', async (t) => {
  const { cluster, queue, push } = queues(t);
  await push('a');
  const late = await queue.take();
  cluster.revoke(cluster.entries('q/claims/')[0]!.lease);
  await (await queue.take()).ack();
  await assert.rejects(late.ack(), { name: 'ClaimLostError' });
  await cluster.expectIdle();
});

test('a resent acknowledgment leaves the ID to the next job that has taken it', async (t) => {
  const { cluster, queue } = queues(t);
  await queue.push('first', { id: 'a' });
  const job = await queue.take();
  await cluster.pass(WATCH_JOB_AFTER_MS);
  cluster.intercept = async (_request, apply) => {
    cluster.intercept = (_next, applyNext) => applyNext();
    apply();
    await queue.push('second', { id: 'a' });
    return apply();
  };
  await job.ack();
  await queue.push('third', { id: 'a' });
  assert.deepEqual([cluster.values('q/jobs/'), (await queue.get('a'))?.value], [['second'], 'second']);
  await cluster.expectIdle();
});

test('a repeated acknowledgment succeeds although the claim was asked for in between', async (t) => {
  const { cluster, queue, push } = queues(t);
  await push('a');
  const job = await queue.take();
  cluster.intercept = (_request, apply) => {
    cluster.intercept = (_next, applyNext) => applyNext();
    apply();
    return Promise.reject(lostResponse());
  };
  await assert.rejects(job.ack(), OutcomeUnknownError);
  void job.claim;
  await cluster.pass();
  await job.ack();
  await cluster.expectIdle();
});

test('a full store does not fail an acknowledgment because it shares a request with a claim', async (t) => {
  const { cluster, queue, push } = queues(t);
  await push('abc');
  const outcomes: unknown[] = [];
  const task = queue.consume(
    async (job) => {
      // Go etcd applies the write that raises the alarm, so this error leaves the outcome unknown.
      cluster.fail(/claims/, new OutcomeUnknownError(refusal('noSpace') as GrpcError));
      if (job.value === 'a') return;
      outcomes.push(await job.ack().then(() => 'acknowledged', String));
    },
    { concurrency: 2 },
  );
  await cluster.pass(10);
  assert.deepEqual([outcomes, cluster.values('q/jobs/')], [['acknowledged'], ['c']]);
  await Promise.all([task.stop(), cluster.pass(2000)]);
  await cluster.expectIdle();
});

test('a generated ID is taken too', async (t) => {
  const { cluster, scope, queue } = queues(t);
  const id = await queue.push('first');
  assert.equal(await queue.push('second', { id }), id);
  await new Transaction(scope).push(queue, 'third', { id }).commit();
  assert.deepEqual(cluster.values('q/jobs/'), ['first']);
  assert.ok(await queue.cancel(id));
  await queue.push('fourth', { id });
  assert.equal((await queue.get(id))?.value, 'fourth');
});

test('a consumer claims at most one more job for a slot whose acknowledgment is outstanding', async (t) => {
  const { cluster, queue, push } = queues(t);
  await push(Array(20).keys());
  let runs = 0;
  const task = queue.consume((job) => {
    runs++;
    const ack = job.ack.bind(job);
    job.ack = () => new Promise((resolve) => setTimeout(resolve, 50)).then(() => ack());
  });
  await cluster.pass(10);
  assert.equal(runs, 2);
  await Promise.all([task.stop(), cluster.pass(100)]);
  await cluster.expectIdle();
});

test('a release that fails beside a long job is repeated', async (t) => {
  const { cluster, queue, push } = queues(t);
  await push(['long', 'released']);
  const runs: string[] = [];
  const task = queue.consume(
    async (job, signal) => {
      runs.push(`${job.value}#${job.deliveries}`);
      if (job.value === 'long') return aborted(signal);
      if (job.deliveries > 1) return;
      cluster.fail(/txn$/, refusal('noLeader'), 1);
      await job.release();
    },
    { concurrency: 2 },
  );
  await cluster.pass(2000);
  assert.deepEqual(runs, ['long#1', 'released#1', 'released#2']);
  await task.stop();
  await cluster.expectIdle();
});

test('a batch of pushes whose outcome is unknown is not sent again in halves', async (t) => {
  const { cluster, queue } = queues(t);
  cluster.intercept = (request, apply) => {
    const response = apply();
    return request.includes('txn') ? Promise.reject(lostResponse()) : response;
  };
  await Promise.allSettled([queue.push('a'), queue.push('b')]);
  assert.equal(cluster.requests.filter((request) => request.includes('txn')).length, 1);
});
