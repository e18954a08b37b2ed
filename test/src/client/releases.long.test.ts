// Clients of the last release beside this one, and the records that they leave behind.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { it } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import type { Claim, EtcdClient } from '@quorate/client';
import { LAST_RELEASE } from '../harness/tools.ts';
import { connectReleased, onEveryServer, QUICK_MEMBER, take, until, withRelease } from './servers.ts';

const onError = (): void => {};

onEveryServer(QUICK_MEMBER, ({ connect }) => {
  it(
    `shares a semaphore with ${LAST_RELEASE} clients, and with callers that allow more permits`,
    withRelease,
    async (t) => {
      const etcd = connect(t);
      const clients = [etcd, await connectReleased(t, etcd)];
      const held: Claim[] = [];
      for (const [count, which] of [0, 1, 0, 0, 1, 0, 1, 1, 0, 0].entries()) {
        void clients[which]
          ?.semaphore('mixed', 2)
          .acquire()
          .then((claim) => held.push(claim));
        await until('the waiter', async () => (await etcd.count('mixed/')) === count + 1);
      }
      const generous = etcd.semaphore('mixed', 9).acquire();
      await until('the last waiter', async () => (await etcd.count('mixed/')) === 11);
      for (let count = 0; count < 8; count++) {
        await held.pop()?.release();
        await until('the next holder', () => held.length >= 2);
        assert.equal(held.length, 2);
        if (count === 1) await (await generous).release();
      }
    },
  );

  it(`shares a queue with ${LAST_RELEASE} clients`, withRelease, async (t) => {
    const etcd = connect(t);
    const [current, previous] = [etcd.queue('shared'), (await connectReleased(t, etcd)).queue('shared')];
    const handled: string[] = [];
    const consumers = [current, previous].map((queue) =>
      queue.consume(async ({ value }) => handled.push(await delay(5, value))),
    );
    const values = Array.from({ length: 20 }, (_, value) => String(value + 10));
    await Promise.all(values.map((value, index) => (index % 2 === 0 ? current : previous).push(value)));
    await until('an empty queue', async () => (await current.size()) === 0);
    await Promise.all(consumers.map((consumer) => consumer.stop()));
    assert.deepEqual(handled.sort(), values);

    await current.push('later', { delayMs: 600_000 });
    const id = await previous.push('fails');
    const failed = new EventTarget();
    const consumer = current.consume(() => assert.fail(), {
      onError: () => failed.dispatchEvent(new Event('failed')),
    });
    await once(failed, 'failed');
    await consumer.stop();
    const job = await previous.take();
    assert.deepEqual([job.id, job.deliveries], [id, 2]);
    await assert.rejects(previous.take({ timeoutMs: 100 }), { name: 'TimeoutError' });
  });

  it(`lists and retries a dead letter of ${LAST_RELEASE}, with its causes`, withRelease, async (t) => {
    const etcd = connect(t);
    const name = 'dead';
    const [current, previous] = [etcd.queue(name), (await connectReleased(t, etcd)).queue(name)];
    const cause = Object.assign(new Error('refused'), { code: 'ECONNREFUSED' });
    await previous.push('job');
    const consumer = previous.consume(() => Promise.reject(new Error('failed', { cause })), {
      maxDeliveries: 1,
      onError,
    });
    await until('a dead letter', async () => (await current.deadLetters.size()) === 1);
    await consumer.stop();
    const [letter] = await take(current.deadLetters.list());
    assert.deepEqual(letter?.causes, [{ error: 'Error: refused', code: 'ECONNREFUSED' }]);
    assert.deepEqual([letter], await take(previous.deadLetters.list()));
    assert.ok(await current.deadLetters.retry(letter.id));
    assert.equal((await current.take()).value, 'job');
  });

  it(`continues a schedule of ${LAST_RELEASE}, and keeps its gap`, withRelease, async (t) => {
    const etcd = connect(t);
    const name = 'schedule';
    const ticks: number[] = [];
    const firstGapAfterTick = async (client: EtcdClient): Promise<string | undefined> => {
      const before = ticks.length;
      await using _ = client.schedule(
        name,
        '* * * * * *',
        ({ scheduledAt }) => ticks.push(scheduledAt.getTime()),
        { tickTimeoutMs: 60_000, onError },
      );
      await until('a tick', () => ticks.length > before);
      return (await etcd.get(`${name}/last`))?.split(' ')[2];
    };
    const longAgo = new Date('2020-01-01T00:00:00Z');
    await etcd.put(`${name}/last`, longAgo.toISOString());
    const gap = await firstGapAfterTick(await connectReleased(t, etcd));
    assert.match(gap ?? '', new RegExp(`^${longAgo.getTime()}-\\d+$`));
    assert.equal(await firstGapAfterTick(etcd), gap);
    assert.deepEqual(ticks, [...new Set(ticks)].sort());
  });
});
