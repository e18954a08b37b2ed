import assert from 'node:assert/strict';
import { it } from 'node:test';
import { type ClientOptions, type Job, ValidationError } from '@quorate/client';
import { connectGrpc } from '@quorate/wire';
import { losingResponses, onEveryServer, QUICK_MEMBER, take, until } from './servers.ts';

const onError = (): void => {};

onEveryServer(
  { ...QUICK_MEMBER, args: [...QUICK_MEMBER.args, '--max-request-bytes=4096'] },
  ({ connect }) => {
    it('runs as many jobs as its concurrency allows, and finishes them when it drains', async (t) => {
      const queue = connect(t).json<number>().queue('drained');
      for (let value = 0; value < 5; value++) await queue.push(value);
      const running: { readonly value: number; readonly signal: AbortSignal; readonly finish: () => void }[] =
        [];
      const consumer = queue.consume(
        ({ value }, signal) =>
          new Promise<void>((finish, fail) => {
            running.push({ value, signal, finish });
            signal.addEventListener('abort', () => fail(signal.reason));
          }),
        { concurrency: 3 },
      );
      await until('three jobs', () => running.length === 3);
      const drained = consumer.stop({ drain: true });
      running[0]?.finish();
      running[1]?.finish();
      await until('two acknowledgements', async () => (await queue.size()) === 3);
      assert.deepEqual(running.map(({ value }) => value).sort(), [0, 1, 2]);
      assert.equal(running[2]?.signal.aborted, false);
      await Promise.all([consumer.stop(), drained]);
      await using again = await queue.take();
      assert.deepEqual([again.value, again.deliveries], [running[2]?.value, 2]);
    });

    it('runs a job whose claim is in flight when the drain begins', async (t) => {
      const dial: ClientOptions['dial'] = (target, options) => {
        const channel = connectGrpc(target, options);
        const unary = channel.unary.bind(channel);
        channel.unary = async (path, request, settings) => {
          const response = await unary(path, request, settings);
          if (Buffer.concat([request].flat()).includes('/deliveries/')) void consumer.stop({ drain: true });
          return response;
        };
        return channel;
      };
      const queue = connect(t, { dial }).queue('in-flight');
      for (const value of ['first', 'second']) await queue.push(value);
      const handled: string[] = [];
      const consumer = queue.consume(({ value }) => handled.push(value), { maxDeliveries: 1 });
      await consumer.done;
      assert.deepEqual(handled, ['first']);
      await using next = await queue.take();
      assert.deepEqual([next.value, next.deliveries], ['second', 1]);
    });

    it('lets a handler acknowledge or release its job, and reports a lost claim as such', async (t) => {
      const etcd = connect(t);
      const queue = etcd.queue('by-hand');
      for (const value of ['ack', 'release', 'lose']) await queue.push(value);
      const errors: unknown[] = [];
      const consumer = queue.consume(
        async (job) => {
          if (job.value === 'ack') await job.ack();
          else if (job.deliveries > 1) return;
          else if (job.value === 'release') await job.release();
          else await Promise.all([etcd.lease.revoke(job.claim.lease), job.claim.ended]);
        },
        { onError: (error) => errors.push(error) },
      );
      await until('an empty queue', async () => (await queue.size()) === 0);
      await consumer.stop({ drain: true });
      assert.match(errors.join('\n'), /^ClaimLostError: [^\n]*$/);
    });

    it('leaves the jobs of a nested queue alone', async (t) => {
      const etcd = connect(t);
      for (const name of ['outer/jobs', 'outer/dead']) await etcd.queue(name).push('nested');
      const queue = etcd.queue('outer');
      await queue.push('own');
      await using job = await queue.take();
      assert.equal(job.value, 'own');
      await assert.rejects(queue.take({ timeoutMs: 200 }), { name: 'TimeoutError' });
      assert.deepEqual(await take(queue.deadLetters.list()), []);
    });

    it('puts a failed job behind those that are waiting', async (t) => {
      const queue = connect(t, { dial: losingResponses }).queue('fair');
      for (const value of ['bad1', 'bad2', 'good1', 'good2']) await queue.push(value);
      const order: string[] = [];
      await using _ = queue.consume(
        ({ value }) => {
          order.push(value);
          if (value.startsWith('bad')) throw new Error('fails');
        },
        { retryDelayMs: 0, onError },
      );
      await until('the retries', () => order.length >= 6);
      assert.deepEqual(order.slice(0, 6), ['bad1', 'bad2', 'good1', 'good2', 'bad1', 'bad2']);
    });

    it('backs off, gives up after maxDeliveries, and retries or discards a dead letter', async (t) => {
      const etcd = connect(t);
      const queue = etcd.json<number>().queue('dead');
      const [id, invalid] = [await queue.push(7), await etcd.queue('dead').push('not JSON')];
      const timesMs: number[] = [];
      const consumer = queue.consume(
        ({ value }) => {
          timesMs.push(Date.now());
          throw new Error(`no ${value}\nat all`);
        },
        { retryDelayMs: 100, maxRetryDelayMs: 1000, maxDeliveries: 3, onError },
      );
      await until('two dead letters', async () => (await queue.deadLetters.size()) === 2);
      await consumer.stop();
      const [first = 0, second = 0, third = 0, ...more] = timesMs;
      assert.ok(second - first >= 100 && third - second >= 200 && more.length === 0, String(timesMs));
      const [letter, other] = await take(queue.deadLetters.list());
      assert.deepEqual(
        [letter?.id, letter?.value, letter?.deliveries, letter?.error],
        [id, 7, 3, 'Error: no 7\nat all'],
      );
      assert.throws(() => other?.value, ValidationError);
      assert.equal(await queue.size(), 0);

      const { deadLetters } = queue;
      assert.deepEqual((await Promise.all([deadLetters.retry(id), deadLetters.retry(id)])).sort(), [
        false,
        true,
      ]);
      assert.deepEqual(
        [await deadLetters.discard(invalid), await deadLetters.discard(invalid)],
        [true, false],
      );
      const job = await queue.take();
      assert.deepEqual([job.id, job.value, job.deliveries], [id, 7, 1]);
      await job.ack();
      await until(
        'no other keys',
        async () => (await etcd.count('dead/')) === (await etcd.count('dead/pushed/')),
      );
    });

    it('gives up on a job whose consumers crash, and on one that exceeds its timeout', async (t) => {
      const etcd = connect(t);
      const queue = etcd.queue('stuck');
      await queue.push('crashes');
      await etcd.lease.revoke((await queue.take()).claim.lease);
      await queue.push('hangs');
      const runs: { readonly job: Job<string>; readonly signal: AbortSignal }[] = [];
      const consumer = queue.consume((job, signal) => new Promise(() => runs.push({ job, signal })), {
        maxDeliveries: 1,
        jobTimeoutMs: 50,
        onError,
      });
      await until('two dead letters', async () => (await queue.deadLetters.size()) === 2);
      await consumer.stop();
      assert.deepEqual(
        runs.map(({ job, signal }) => [job.value, job.held, signal.reason.name]),
        [['hangs', false, 'TimeoutError']],
      );
      const [crashed, hung] = await take(queue.deadLetters.list());
      assert.match(crashed?.error ?? '', /not acknowledged in 1 deliveries/);
      assert.match(hung?.error ?? '', /^TimeoutError: .* within 50 ms/);
    });

    it('keeps a failed job that is too large to move, and goes on', async (t) => {
      const etcd = connect(t);
      const queue = etcd.queue('large');
      // Releases up to 0.10 accepted such a job.
      await etcd.put('large/jobs/01700000000000000-0123456789abcdef', 'x'.repeat(3900));
      await queue.push('small');
      const errors: unknown[] = [];
      await using _ = queue.consume(({ value }) => assert.equal(value, 'small', 'y'.repeat(1000)), {
        maxDeliveries: 1,
        onError: (error) => errors.push(error),
      });
      await until('the small job', async () => (await queue.size()) === 1 && errors.length > 1);
      assert.match(String(errors[1]), /too large/);
    });

    it('delays a job, and pushes one only if its transaction succeeds', async (t) => {
      const etcd = connect(t);
      const queue = etcd.namespace('outbox/').json<string>().queue('mail');
      const waiting = queue.take();
      await queue.push('tomorrow', { delayMs: 86_400_000 });
      const order = etcd.txn().ifAbsent('order').put('order', '1').push(queue, 'soon', { delayMs: 300 });
      const startMs = Date.now();
      assert.deepEqual([(await order.commit()).succeeded, (await order.commit()).succeeded], [true, false]);
      const job = await waiting;
      assert.ok(Date.now() - startMs >= 300);
      assert.deepEqual([job.value, await queue.size()], ['soon', 2]);
      await job.ack();
      await assert.rejects(queue.take({ timeoutMs: 100 }), { name: 'TimeoutError' });
      await assert.rejects(queue.push('never', { delayMs: Date.now() }), RangeError);
      assert.throws(() => connect(t).txn().push(queue, 'foreign'), TypeError);
      for (const options of [
        { concurrency: 0 },
        { maxDeliveries: 1.5 },
        { jobTimeoutMs: 2 ** 31 },
        { maxRetryDelayMs: 1 },
        { retryDelayMs: Number.NaN },
      ])
        assert.throws(() => queue.consume(() => {}, options), RangeError);
    });

    it('delivers a job although the consumers that waited longest are dead', async (t) => {
      const etcd = connect(t);
      const lease = (await etcd.lease.grant(600)).ID;
      for (const key of ['a', 'b']) await etcd.put(`standby/idle/${key}`, 'permits=3', { lease });
      const waiting = etcd.queue('standby').take();
      await until('the third place', async () => (await etcd.count('standby/idle/')) === 3);
      await etcd.queue('standby').push('job');
      await (await waiting).ack();
    });

    it('delivers a job to the newest consumer although all others are dead', async (t) => {
      const etcd = connect(t);
      const lease = (await etcd.lease.grant(600)).ID;
      for (const key of 'abcde') await etcd.put(`newest/idle/${key}`, 'permits=3', { lease });
      const waiting = etcd.queue('newest').take({ timeoutMs: 60_000 });
      await until('the last place', async () => (await etcd.count('newest/idle/')) === 6);
      await etcd.queue('newest').push('job');
      await (await waiting).ack();
    });

    it('revokes the place of an idle consumer when its client closes', async (t) => {
      const [etcd, closing] = [connect(t), connect(t)];
      closing.queue('closed').consume(() => {});
      await until('the place', async () => (await etcd.count('closed/idle/')) === 1);
      const [place] = await take(etcd.list('closed/idle/'));
      // Renewed, so that only a revocation can end it.
      await using _ = etcd.lease.keepAlive(place?.lease ?? 0n, { onLost() {} });
      closing.close();
      await until('no place', async () => (await etcd.count('closed/idle/')) === 0);
    });

    it('finds the free job after many claimed ones', async (t) => {
      const queue = connect(t).json<number>().queue('deep');
      await Promise.all(Array.from({ length: 71 }, (_, value) => queue.push(value)));
      const jobs = await Promise.all(Array.from({ length: 70 }, () => queue.take()));
      assert.equal(new Set(jobs.map(({ id }) => id)).size, 70);
      assert.equal((await connect(t).json().queue('deep').take()).value, 70);
    });
  },
);
