import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as settle } from 'node:timers/promises';
import { FakeClock } from '@quorate/base/testing';
import { parseEndpoint } from '@quorate/client';
import { EndpointPool } from '../endpoint-pool.ts';
import { HEALTH_INTERVAL_MS } from '../limits.ts';
import { PoolHealth } from './pool-health.ts';
import type { Health } from './probe.ts';

const [a, b] = [parseEndpoint('a'), parseEndpoint('b')];

/** Each endpoint gives its results in order, and then repeats the last. */
function monitored(results: Record<string, Health[]>) {
  const pool = new EndpointPool(600_000, { info: () => {}, warn: () => {} });
  pool.set([a, b]);
  const log: string[] = [];
  const clock = new FakeClock();
  const monitor = new PoolHealth({
    pool,
    probe: async ({ text }) => {
      log.push(text);
      const queue = results[text] ?? [];
      return (queue.length > 1 ? queue.shift() : queue[0]) ?? 'healthy';
    },
    clock,
  });
  /** @returns the probes and evictions of one interval */
  const tick = async (): Promise<string> => {
    clock.advance(HEALTH_INTERVAL_MS);
    await settle();
    return log.splice(0).join(' ');
  };
  return { pool, monitor, tick, use: () => monitor.use(a, () => log.push('evicted')) };
}

test('an endpoint is checked only while it is in use', async () => {
  const { tick, use } = monitored({});
  assert.equal(await tick(), '');
  use()();
  assert.deepEqual([await tick(), await tick()], ['a', '']);
});

test('an unhealthy member is left, and avoided until it passes a check', async () => {
  const results: Record<string, Health[]> = { a: ['unhealthy'] };
  const { pool, tick, use } = monitored(results);
  pool.markFailed(b, new Error('refused'));
  const release = use();
  assert.equal(await tick(), 'a b a evicted');
  release();
  await tick();
  assert.deepEqual([pool.pick([]), pool.pick([]), pool.pickCurrent([])], [b, b, b]);
  results['a'] = ['healthy'];
  assert.deepEqual([await tick(), pool.isHealthy(a), pool.pickCurrent([])], ['a', true, b]);
});

for (const [name, results, probes] of [
  ['during an election', { a: ['unhealthy', 'healthy'] }, 'a b a'],
  ['without a quorum', { a: ['unhealthy'], b: ['unhealthy'] }, 'a b'],
  ['when the other member is down', { a: ['unhealthy'], b: ['unknown'] }, 'a b'],
  ['from a member that is draining its connections', { a: ['unknown'] }, 'a'],
] satisfies [string, Record<string, Health[]>, string][]) {
  test(`nobody is evicted ${name}`, async () => {
    const { pool, tick, use } = monitored(results);
    use();
    assert.deepEqual([await tick(), pool.isHealthy(a)], [probes, true]);
  });
}

test('a member that failed while the proxy was idle is found before it is used', async () => {
  const { pool, monitor, tick } = monitored({ a: ['unhealthy', 'unhealthy', 'healthy'] });
  await monitor.refresh(a);
  assert.equal(pool.pick([]), b);
  assert.deepEqual([await tick(), await tick(), await tick(), pool.isHealthy(a)], ['a a', 'a', '', true]);
});

test('a closed proxy checks nothing, even with connections left', async () => {
  const { monitor, tick, use } = monitored({ a: ['unhealthy'] });
  use();
  monitor.close();
  assert.equal(await tick(), '');
});
