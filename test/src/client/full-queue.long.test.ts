import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EtcdClient } from '@quorate/client';
import { TestCluster } from '../harness/cluster.ts';
import { QUICK_MEMBER, take, until } from './servers.ts';

test('a queue at its prefix quota refuses the producer and drains, through retries and dead letters', async (t) => {
  const cluster = await TestCluster.start({
    kinds: ['ours'],
    args: [...QUICK_MEMBER.args, '--prefix-quota=keys/=20keys,bytes/=1KiB'],
  });
  t.after(() => cluster.dispose());
  await using etcd = new EtcdClient({ endpoints: cluster.members.map(({ clientURL }) => clientURL) });
  for (const name of ['keys', 'bytes']) {
    const queue = etcd.json<number>().queue(name);
    let pushed = 0;
    await assert.rejects(
      async () => {
        for (; pushed < 100; pushed++) await etcd.txn().push(queue, pushed).commit();
      },
      { reason: 'prefixQuotaExceeded' },
    );
    await assert.rejects(queue.push(0, { delayMs: 1 }), { reason: 'prefixQuotaExceeded' });
    const failure = Object.assign(new Error('fails', { cause: 'why' }), { code: 'EFAIL' });
    const errors = new Set<unknown>();
    await using _ = queue.consume(
      ({ value, deliveries }) => {
        if (deliveries === 1 || value < 10) throw failure;
      },
      { concurrency: 4, maxDeliveries: 2, retryDelayMs: 300, onError: (error) => errors.add(error) },
    );
    await until('an empty queue', async () => (await queue.size()) === 0);
    assert.deepEqual([...errors], [failure]);
    assert.deepEqual(
      (await take(queue.deadLetters.list())).map(({ code, causes }) => [code, causes]),
      Array(10).fill(['EFAIL', [{ error: 'why' }]]),
    );
  }
});
