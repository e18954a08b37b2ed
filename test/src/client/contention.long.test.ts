// What a job, a permit, a lock and an update cost must not depend on how many others are waiting.
// The limits are the same for 10 and for 500 waiters. They allow for standby consumers that step in on a slow machine.
import assert from 'node:assert/strict';
import { subscribe } from 'node:diagnostics_channel';
import { it } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import type { Claim, EtcdClient, RequestTrace } from '@quorate/client';
import { onEveryServer, QUICK_MEMBER, until } from './servers.ts';

let started = 0;
let ended = 0;
// A client also asks for the server's version once, some time after its first watch.
const counts = (trace: unknown): boolean => !(trace as RequestTrace).method.endsWith('/Status');
subscribe('tracing:quorate.client.request:start', (trace) => counts(trace) && started++);
subscribe('tracing:quorate.client.request:asyncEnd', (trace) => counts(trace) && ended++);

/** Waits until no request has been open for longer than a standby consumer hesitates. */
async function quiet(): Promise<void> {
  for (let seen = -1; seen !== started || ended < started; await delay(300)) seen = started;
}

/** The requests of all clients in this process, and the Raft entries, for each of `units`. */
async function assertCost(
  etcd: EtcdClient,
  units: number,
  limits: { requests: number; entries: number },
  work: () => Promise<unknown>,
): Promise<string> {
  const index = async (): Promise<number> =>
    Number((await etcd.maintenance.status(etcd.endpoints[0] ?? '')).raftIndex);
  await quiet();
  const [firstIndex, before] = [await index(), started];
  await work();
  await quiet();
  const [requests, entries] = [(started - before) / units, ((await index()) - firstIndex) / units];
  const text = `${requests} requests and ${entries} entries each`;
  assert.ok(requests <= limits.requests && entries <= limits.entries, text);
  return text;
}

onEveryServer(QUICK_MEMBER, ({ connect, isQuorate }) => {
  for (const waiters of isQuorate ? [10, 500] : [10]) {
    it(`delivers a job to one of ${waiters} consumers of a client at a fixed cost`, async (t) => {
      const etcd = connect(t);
      const name = `local-${waiters}`;
      let handled = 0;
      const consumers = Array.from({ length: waiters }, () => etcd.queue(name).consume(() => handled++));
      const queue = etcd.queue(name);
      t.diagnostic(
        await assertCost(etcd, 5, { requests: 12, entries: 7 }, async () => {
          for (let count = 1; count <= 5; count++) {
            await queue.push('job');
            await until('the job', () => handled === count);
          }
        }),
      );
      await Promise.all(consumers.map((consumer) => consumer.stop()));
      assert.equal(await etcd.count(`${name}/idle/`), 0);
    });

    it(`serves ${waiters} clients at a fixed cost for each job, permit and lock`, async (t) => {
      const etcd = connect(t);
      const clients = Array.from({ length: waiters }, () =>
        connect(t, { healthCheckIntervalMs: 0 }).namespace(`${waiters}/`),
      );
      const space = etcd.namespace(`${waiters}/`);
      const queue = space.queue('jobs');
      let handled = 0;
      const consumers = clients.map((client) => client.queue('jobs').consume(() => handled++));
      await until('idle consumers', async () => (await space.count('jobs/idle/')) === waiters);
      t.diagnostic(
        `job: ${await assertCost(etcd, 3, { requests: 40, entries: 20 }, async () => {
          for (let count = 1; count <= 3; count++) {
            await queue.push('job');
            await until('the job', () => handled === count);
            await quiet();
          }
        })}`,
      );
      t.diagnostic(
        `burst: ${await assertCost(etcd, 30, { requests: 40, entries: 20 }, async () => {
          await Promise.all(Array.from({ length: 30 }, () => queue.push('job')));
          await until('the burst', () => handled === 33);
        })}`,
      );
      await Promise.all(consumers.map((consumer) => consumer.stop()));

      for (const permits of [1, 3]) {
        const name = `permits-${permits}`;
        const held: Claim[] = [];
        // The clients are closed with the test, which ends the remaining waits.
        for (const client of clients)
          client
            .semaphore(name, permits)
            .acquire({ ttlSeconds: 600 })
            .then(
              (claim) => held.push(claim),
              () => {},
            );
        await until(
          'the waiters',
          async () => held.length === permits && (await space.count(`${name}/`)) === waiters,
        );
        t.diagnostic(
          `${name}: ${await assertCost(etcd, 5, { requests: 7, entries: 3 }, async () => {
            for (let count = 0; count < 5; count++) {
              // The newest holder, so that the older ones stay.
              await held.pop()?.release();
              await until('the next holder', () => held.length === permits);
            }
          })}`,
        );
        assert.equal(held.length, permits);
      }
    });

    it(`applies ${waiters} concurrent updates of one key with two requests each`, async (t) => {
      const etcd = connect(t);
      const key = `counter-${waiters}`;
      await assertCost(etcd, waiters, { requests: 3, entries: 1.5 }, () =>
        Promise.all(
          Array.from({ length: waiters }, () => etcd.json<number>().update(key, (count = 0) => count + 1)),
        ),
      );
      assert.equal(await etcd.get(key), String(waiters));
    });
  }

  it('lets the callback of an update wait for another update of its key', async (t) => {
    const numbers = connect(t).json<number>();
    const result = await numbers.update('nested', async (value) => {
      if (value === undefined) await numbers.update('nested', () => 1);
      return (value ?? 0) + 1;
    });
    assert.equal(result, 2);
  });
});
