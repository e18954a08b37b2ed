// Looking jobs up, cancelling them and giving up on them, under a small request size and few operations for each txn.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { PermanentJobError } from '@quorate/client';
import {
  connectReleased,
  losingResponses,
  onEveryServer,
  QUICK_MEMBER,
  take,
  until,
  withRelease,
} from './servers.ts';

const onError = (): void => {};
const MAX_REQUEST_BYTES = 16_384;
const args = [...QUICK_MEMBER.args, `--max-request-bytes=${MAX_REQUEST_BYTES}`, '--max-txn-ops=12'];

onEveryServer({ ...QUICK_MEMBER, args }, ({ connect }) => {
  it("enqueues a job with the caller's ID once for as long as it exists, by every route", async (t) => {
    const etcd = connect(t, { dial: losingResponses });
    const queue = etcd.queue('named');
    const id = 'order/7 100% é';
    await queue.push('copy', { id: await queue.push('earlier') });
    assert.deepEqual(await Promise.all([queue.push('first', { id }), queue.push('twin', { id })]), [id, id]);
    const plain = connect(t);
    const same = plain.queue('named');
    await plain.txn().push(same, 'txn', { id }).push(same, 'other', { id: 'a' }).commit();
    await plain.stm((tx) => {
      tx.push(same, 'stm', { id, delayMs: 1 });
      tx.push(same, 'another', { id: 'b' });
    });
    const jobs = [await queue.take(), await queue.take(), await queue.take(), await queue.take()];
    assert.ok(jobs[1]?.claim.held);
    assert.deepEqual(
      jobs.slice(1).map((job) => job.id),
      [id, 'a', 'b'],
    );
    await queue.push('running', { id });
    assert.equal(await queue.size(), 4);
    await Promise.all(jobs.map((job) => job.ack()));
    assert.equal(await etcd.count('named/'), await etcd.count('named/pushed/'));
    await queue.push('again', { id });
    assert.equal((await queue.get(id))?.value, 'again');
    for (const invalid of ['', 'x'.repeat(257), '\ud800'])
      await assert.rejects(queue.push('', { id: invalid }), RangeError);
  });

  for (const ids of ['generated', 'own']) {
    it(`finds, counts and cancels jobs in each state, with ${ids} IDs`, async (t) => {
      const etcd = connect(t);
      const queue = etcd.queue(`states-${ids}`);
      const push = (value: string, delayMs = 0) =>
        queue.push(value, { delayMs, id: ids === 'own' ? value : undefined });
      const [dead, failed] = [await push('dead'), await push('failed')];
      const consumer = queue.consume(
        ({ value }) =>
          Promise.reject(value === 'dead' ? new PermanentJobError('no such user') : new Error('later')),
        { retryDelayMs: 600_000, onError },
      );
      await until('the failures', async () => (await queue.counts()).delayed === 1);
      await consumer.stop({ drain: true });
      const running = await push('running');
      await using _job = await queue.take();
      const [waiting, due, delayed] = [
        await push('waiting'),
        await push('due', 1),
        await push('delayed', 600_000),
      ];
      await until('the due job', async () => (await queue.counts()).waiting === 2);
      assert.deepEqual(await queue.counts(), { delayed: 2, waiting: 2, running: 1, dead: 1 });

      const seen = [];
      for (const id of [dead, failed, running, waiting, due, delayed]) {
        const job = await queue.get(id);
        assert.equal(job?.id, id);
        seen.push([
          job.value,
          job.state,
          job.deliveries,
          'dueAt' in job,
          await queue.cancel(id),
          await queue.cancel(id),
        ]);
      }
      assert.deepEqual(seen, [
        ['dead', 'dead', 1, false, false, false],
        ['failed', 'delayed', 1, true, true, false],
        ['running', 'running', 1, false, false, false],
        ['waiting', 'waiting', 0, false, true, false],
        ['due', 'waiting', 0, false, true, false],
        ['delayed', 'delayed', 0, true, true, false],
      ]);
      assert.deepEqual([await queue.get(delayed), await queue.get('unknown')], [undefined, undefined]);
      assert.deepEqual(
        (await take(queue.deadLetters.list())).map(({ id, error }) => [id, error]),
        [[dead, 'PermanentJobError: no such user']],
      );
      assert.deepEqual(await take(queue.deadLetters.list({ startAfter: dead })), []);
      assert.ok(await queue.deadLetters.retry(dead));
      assert.ok(await queue.cancel(dead));
      await _job.ack();
      assert.equal(await etcd.count(`states-${ids}/`), await etcd.count(`states-${ids}/pushed/`));
    });
  }

  it('gives up at once on a value that fails its schema, and keeps its ID until it is discarded', async (t) => {
    const etcd = connect(t);
    const queue = etcd.json().queue('invalid');
    await etcd.queue('invalid').push('not JSON', { id: 'a' });
    await using _ = queue.consume(({ value }) => value, { onError });
    await until('a dead letter', async () => (await queue.counts()).dead === 1);
    await queue.push(1, { id: 'a' });
    assert.deepEqual([(await queue.get('a'))?.deliveries, await queue.size()], [1, 0]);
    assert.ok(await queue.deadLetters.discard('a'));
    assert.equal(await etcd.count('invalid/ids/'), 0);
  });

  it('pushes and runs many jobs although a batch of them exceeds the limits', async (t) => {
    const queue = connect(t).queue('many');
    const values = Array.from({ length: 200 }, (_, at) => `${at}`.padEnd(at % 10 === 0 ? 9000 : 5));
    await Promise.all(values.map((value, at) => queue.push(value, { delayMs: at % 3 })));
    const [handled, errors]: [string[], unknown[]] = [[], []];
    await using _ = queue.consume(({ value }) => handled.push(value), {
      concurrency: 50,
      onError: (error) => errors.push(error),
    });
    await until('an empty queue', async () => (await queue.size()) === 0);
    assert.deepEqual([handled.sort(), errors], [values.sort(), []]);
  });

  it('pushes jobs that fill a transaction, in number and in size', async (t) => {
    const etcd = connect(t);
    const queue = etcd.queue('full');
    const values = Array<string>(12).fill('x'.repeat(1030));
    let txn = etcd.txn();
    for (const value of values) txn = txn.push(queue, value);
    await txn.commit();
    await etcd.stm((tx) => {
      for (const value of values) tx.push(queue, value);
    });
    assert.equal(await queue.size(), 24);
  });

  for (const route of ['push', 'txn']) {
    it(`can delay, retry and bury the largest job that ${route} accepts`, async (t) => {
      const etcd = connect(t);
      const id = route === 'push' ? undefined : 'x'.repeat(256);
      const accepts = (name: string, bytes: number): Promise<boolean> => {
        const [queue, value] = [etcd.queue(name), 'x'.repeat(bytes)];
        const pushed =
          route === 'push'
            ? queue.push(value, { delayMs: 1 })
            : etcd.txn().push(queue, value, { id }).commit();
        return pushed.then(
          () => true,
          (error) => assert.match(String(error), /too large/) ?? false,
        );
      };
      let [low, high] = [0, MAX_REQUEST_BYTES];
      while (high - low > 1) {
        const bytes = (low + high) >> 1;
        if (await accepts(`${route}-probe`, bytes)) low = bytes;
        else high = bytes;
      }
      // A request's ID and a lease's ID vary in length.
      assert.ok(await accepts(`${route}-large`, low - 8));
      const queue = etcd.queue(`${route}-large`);
      const [failure, errors] = [new Error('\0'.repeat(1000)), new Set()];
      await using _ = queue.consume(() => Promise.reject(failure), {
        maxDeliveries: 2,
        retryDelayMs: 1,
        onError: (error) => errors.add(error),
      });
      await until('a dead letter', async () => (await queue.counts()).dead === 1 || errors.size > 1);
      assert.deepEqual([...errors], [failure]);
    });
  }

  it('reports a stored job that is too large to claim, and runs the others', async (t) => {
    const etcd = connect(t);
    const id = '01700000000000000-0123456789abcdef';
    await etcd.put(`stored/delayed/001700000000001/${id}`, 'x'.repeat(MAX_REQUEST_BYTES - 200));
    const queue = etcd.queue('stored');
    await queue.push('small');
    const errors: unknown[] = [];
    await using _ = queue.consume(() => {}, { onError: (error) => errors.push(error) });
    await until('the small job', async () => (await queue.size()) === 1);
    assert.match(String(errors), new RegExp(`job ${id} is too large to be claimed`));
    assert.ok(await queue.cancel(id));
  });

  it("frees a caller's ID after a consumer of the last release has run its job", withRelease, async (t) => {
    const etcd = connect(t);
    const [queue, previous] = [etcd.queue('mixed'), (await connectReleased(t, etcd)).queue('mixed')];
    for (const value of ['first', 'second']) {
      await queue.push(value, { id: 'a' });
      const job = await previous.take();
      await job.ack();
      assert.deepEqual([job.value, await queue.get('a')], [value, undefined]);
    }
    assert.ok(await queue.cancel(await previous.push('later', { delayMs: 600_000 })));
  });
});
